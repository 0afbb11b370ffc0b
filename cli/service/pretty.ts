// A service as `docker service inspect --pretty` lays it out.

import { getAtPath, isObject, type Json } from '../../shared/json.ts';
import { durationText } from '../../stack-file/form.ts';
import { formatGoValue } from '../go-text.ts';
import { formatBytes, formatTimeAgo } from '../print.ts';

type Line = string | false | undefined | null;

const listOf = (value: unknown): Json[] => (Array.isArray(value) ? value : []);
const has = (value: unknown): boolean =>
  Boolean(value) && (typeof value !== 'object' || Object.keys(value as object).length > 0);

/** Nothing, where there is no value. */
const row = (title: string, value: unknown, text: (value: never) => string = formatGoValue): Line =>
  has(value) && `${`${title}: `.padEnd(16)}${text(value as never)}`;

/** The heading with what stands below it, if there is anything. */
const part = (title: string, lines: readonly Line[]): Line[] =>
  lines.some(Boolean) ? [`${title}:`, ...lines] : [];

const pairs = (map: unknown, between: string): Line[] =>
  Object.entries(Object(map))
    .sort()
    .map(([key, value]) => ` ${key}${value ? `${between}${value}` : ''}`);

const policy = (title: string, order: string, found: unknown): Line[] =>
  isObject(found)
    ? [
        `${title}:`,
        ` Parallelism:   ${found.Parallelism ?? 0}`,
        row(' Delay', found.Delay, durationText),
        ` On failure:    ${found.FailureAction ?? ''}`,
        row(' Monitoring Period', found.Monitor, durationText),
        ` Max failure ratio: ${found.MaxFailureRatio ?? 0}`,
        row(` ${order} order`, found.Order),
      ]
    : [];

const mode = (found: unknown): Line[] => {
  const [name = '', settings] = Object.entries(Object(found))[0] ?? [];
  return [
    `Service Mode:   ${name.replace('Job', ' Job')}`,
    row(' Replicas', getAtPath(settings, 'Replicas')),
    row(' Max Concurrent', getAtPath(settings, 'MaxConcurrent')),
    row(' Total Completions', getAtPath(settings, 'TotalCompletions')),
  ];
};

const amounts = (title: string, found: unknown): Line[] =>
  part(` ${title}`, [
    row('  CPU', getAtPath(found, 'NanoCPUs'), (cpus: number) => String(cpus / 1e9)),
    row('  Memory', getAtPath(found, 'MemoryBytes'), (bytes: number) => formatBytes(bytes).replace(' ', '')),
    row('  PIDs', getAtPath(found, 'Pids')),
  ]);

const files = (title: string, kind: string, list: unknown): Line[] =>
  part(
    title,
    listOf(list).flatMap((file) => [
      ` Target:        ${getAtPath(file, 'File.Name') ?? ''}`,
      `  Source:       ${file[`${kind}Name`]}`,
    ]),
  );

/** @param service as Docker's API has it, with the names of its networks in the place of their ids */
export const prettyService = (service: Json): string => {
  const at = (path: string): unknown => getAtPath(service, path);
  const task = (path: string): unknown => at(`Spec.TaskTemplate.${path}`);
  const container = (path: string): unknown => task(`ContainerSpec.${path}`);
  const words = (value: unknown): string => listOf(value).join(' ');
  const status = at('UpdateStatus');
  const lines: Line[] = [
    '',
    row('ID', at('ID')),
    row('Name', at('Spec.Name')),
    ...part('Labels', pairs(at('Spec.Labels'), '=')),
    ...mode(at('Spec.Mode')),
    ...part('UpdateStatus', [
      row(' State', getAtPath(status, 'State')),
      row(' Started', getAtPath(status, 'StartedAt'), formatTimeAgo),
      row(' Completed', getAtPath(status, 'CompletedAt'), formatTimeAgo),
      row(' Message', getAtPath(status, 'Message')),
    ]),
    'Placement:',
    row(' Constraints', task('Placement.Constraints')),
    row(
      ' Preferences',
      listOf(task('Placement.Preferences')).map((one) => getAtPath(one, 'Spread.SpreadDescriptor')),
    ),
    row(' Max Replicas Per Node', task('Placement.MaxReplicas')),
    ...policy('UpdateConfig', 'Update', at('Spec.UpdateConfig')),
    ...policy('RollbackConfig', 'Rollback', at('Spec.RollbackConfig')),
    'ContainerSpec:',
    row(' Image', container('Image')),
    row(' Args', container('Args'), words),
    row(' Env', container('Env'), words),
    row(' Dir', container('Dir')),
    container('Init') !== undefined && ` Init:          ${container('Init')}`,
    row(' User', container('User')),
    ...part('Capabilities', [
      row(' Add', container('CapabilityAdd'), (list: string[]) => list.join(', ')),
      row(' Drop', container('CapabilityDrop'), (list: string[]) => list.join(', ')),
    ]),
    ...part('SysCtls', pairs(container('Sysctls'), ': ')),
    ...part(
      'Ulimits',
      listOf(container('Ulimits')).map(({ Name, Soft = 0, Hard = 0 }) => ` ${Name}: ${Soft}:${Hard}`),
    ),
    ...part(
      'Mounts',
      listOf(container('Mounts')).flatMap(({ Target, Source, ReadOnly, Type }) => [
        ` Target:        ${Target}`,
        `  Source:       ${Source ?? ''}`,
        `  ReadOnly:     ${ReadOnly ?? false}`,
        `  Type:         ${Type}`,
      ]),
    ),
    ...files('Configs', 'Config', container('Configs')),
    ...files('Secrets', 'Secret', container('Secrets')),
    ...part('Log Driver', [
      row(' Name', task('LogDriver.Name')),
      ...part(
        ' LogOpts',
        pairs(task('LogDriver.Options'), ': ').map((line) => ` ${line}`),
      ),
    ]),
    ...part('Resources', [
      ...amounts('Reservations', task('Resources.Reservations')),
      ...amounts('Limits', task('Resources.Limits')),
    ]),
    row(
      'Networks',
      listOf(task('Networks')).map(({ Target }) => Target),
      words,
    ),
    row('Endpoint Mode', at('Endpoint.Spec.Mode') ?? at('Spec.EndpointSpec.Mode')),
    ...part(
      'Ports',
      listOf(at('Endpoint.Ports') ?? at('Spec.EndpointSpec.Ports')).flatMap((port) => [
        ` PublishedPort = ${port.PublishedPort ?? 0}`,
        `  Protocol = ${port.Protocol}`,
        `  TargetPort = ${port.TargetPort}`,
        `  PublishMode = ${port.PublishMode}`,
      ]),
    ),
    ...part(' Healthcheck', [
      row('  Interval', container('Healthcheck.Interval'), durationText),
      row('  Retries', container('Healthcheck.Retries')),
      row('  StartPeriod', container('Healthcheck.StartPeriod'), durationText),
      row('  Timeout', container('Healthcheck.Timeout'), durationText),
      ...part(
        '  Tests',
        listOf(container('Healthcheck.Test')).map((text) => `   Test = ${text}`),
      ),
    ]),
  ];
  return lines.filter((line) => typeof line === 'string').join('\n');
};
