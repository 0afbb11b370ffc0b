// Formats a service like `docker service inspect --pretty`.

import { formatBytes } from '../../shared/format-bytes.ts';
import { getAtPath, isObject, type Json } from '../../shared/json.ts';
import { formatDuration } from '../../stack-file/string-formats.ts';
import { formatGoValue } from '../go-format.ts';
import { formatTimeAgo } from '../print.ts';

type Line = string | false | undefined | null;

const toList = (value: unknown): Json[] => (Array.isArray(value) ? value : []);
const hasContent = (value: unknown): boolean =>
  Boolean(value) && (typeof value !== 'object' || Object.keys(value as object).length > 0);

/** Returns no line if there is no value. */
const row = (title: string, value: unknown, format: (value: never) => string = formatGoValue): Line =>
  hasContent(value) && `${`${title}: `.padEnd(16)}${format(value as never)}`;

/** Returns the heading and its lines, or nothing if there are no lines. */
const section = (title: string, lines: readonly Line[]): Line[] =>
  lines.some(Boolean) ? [`${title}:`, ...lines] : [];

const formatPairs = (map: unknown, separator: string): Line[] =>
  Object.entries(Object(map))
    .sort()
    .map(([key, value]) => ` ${key}${value ? `${separator}${value}` : ''}`);

const formatPolicy = (title: string, order: string, config: unknown): Line[] =>
  isObject(config)
    ? [
        `${title}:`,
        ` Parallelism:   ${config.Parallelism ?? 0}`,
        row(' Delay', config.Delay, formatDuration),
        ` On failure:    ${config.FailureAction ?? ''}`,
        row(' Monitoring Period', config.Monitor, formatDuration),
        ` Max failure ratio: ${config.MaxFailureRatio ?? 0}`,
        row(` ${order} order`, config.Order),
      ]
    : [];

const formatMode = (config: unknown): Line[] => {
  const [name = '', settings] = Object.entries(Object(config))[0] ?? [];
  return [
    `Service Mode:   ${name.replace('Job', ' Job')}`,
    row(' Replicas', getAtPath(settings, 'Replicas')),
    row(' Max Concurrent', getAtPath(settings, 'MaxConcurrent')),
    row(' Total Completions', getAtPath(settings, 'TotalCompletions')),
  ];
};

const formatResources = (title: string, config: unknown): Line[] =>
  section(` ${title}`, [
    row('  CPU', getAtPath(config, 'NanoCPUs'), (cpus: number) => String(cpus / 1e9)),
    row('  Memory', getAtPath(config, 'MemoryBytes'), (bytes: number) => formatBytes(bytes).replace(' ', '')),
    row('  PIDs', getAtPath(config, 'Pids')),
  ]);

const formatFiles = (title: string, kind: string, list: unknown): Line[] =>
  section(
    title,
    toList(list).flatMap((file) => [
      ` Target:        ${getAtPath(file, 'File.Name') ?? ''}`,
      `  Source:       ${file[`${kind}Name`]}`,
    ]),
  );

/** @param service the object from Docker's API, with network ids replaced by names */
export const formatPrettyService = (service: Json): string => {
  const getField = (path: string): unknown => getAtPath(service, path);
  const getTaskField = (path: string): unknown => getField(`Spec.TaskTemplate.${path}`);
  const getContainerField = (path: string): unknown => getTaskField(`ContainerSpec.${path}`);
  const joinWords = (value: unknown): string => toList(value).join(' ');
  const status = getField('UpdateStatus');
  const lines: Line[] = [
    '',
    row('ID', getField('ID')),
    row('Name', getField('Spec.Name')),
    ...section('Labels', formatPairs(getField('Spec.Labels'), '=')),
    ...formatMode(getField('Spec.Mode')),
    ...section('UpdateStatus', [
      row(' State', getAtPath(status, 'State')),
      row(' Started', getAtPath(status, 'StartedAt'), formatTimeAgo),
      row(' Completed', getAtPath(status, 'CompletedAt'), formatTimeAgo),
      row(' Message', getAtPath(status, 'Message')),
    ]),
    'Placement:',
    row(' Constraints', getTaskField('Placement.Constraints')),
    row(
      ' Preferences',
      toList(getTaskField('Placement.Preferences')).map((preference) =>
        getAtPath(preference, 'Spread.SpreadDescriptor'),
      ),
    ),
    row(' Max Replicas Per Node', getTaskField('Placement.MaxReplicas')),
    ...formatPolicy('UpdateConfig', 'Update', getField('Spec.UpdateConfig')),
    ...formatPolicy('RollbackConfig', 'Rollback', getField('Spec.RollbackConfig')),
    'ContainerSpec:',
    row(' Image', getContainerField('Image')),
    row(' Args', getContainerField('Args'), joinWords),
    row(' Env', getContainerField('Env'), joinWords),
    row(' Dir', getContainerField('Dir')),
    getContainerField('Init') !== undefined && ` Init:          ${getContainerField('Init')}`,
    row(' User', getContainerField('User')),
    ...section('Capabilities', [
      row(' Add', getContainerField('CapabilityAdd'), (list: string[]) => list.join(', ')),
      row(' Drop', getContainerField('CapabilityDrop'), (list: string[]) => list.join(', ')),
    ]),
    ...section('SysCtls', formatPairs(getContainerField('Sysctls'), ': ')),
    ...section(
      'Ulimits',
      toList(getContainerField('Ulimits')).map(({ Name, Soft = 0, Hard = 0 }) => ` ${Name}: ${Soft}:${Hard}`),
    ),
    ...section(
      'Mounts',
      toList(getContainerField('Mounts')).flatMap(({ Target, Source, ReadOnly, Type }) => [
        ` Target:        ${Target}`,
        `  Source:       ${Source ?? ''}`,
        `  ReadOnly:     ${ReadOnly ?? false}`,
        `  Type:         ${Type}`,
      ]),
    ),
    ...formatFiles('Configs', 'Config', getContainerField('Configs')),
    ...formatFiles('Secrets', 'Secret', getContainerField('Secrets')),
    ...section('Log Driver', [
      row(' Name', getTaskField('LogDriver.Name')),
      ...section(
        ' LogOpts',
        formatPairs(getTaskField('LogDriver.Options'), ': ').map((line) => ` ${line}`),
      ),
    ]),
    ...section('Resources', [
      ...formatResources('Reservations', getTaskField('Resources.Reservations')),
      ...formatResources('Limits', getTaskField('Resources.Limits')),
    ]),
    row(
      'Networks',
      toList(getTaskField('Networks')).map(({ Target }) => Target),
      joinWords,
    ),
    row('Endpoint Mode', getField('Endpoint.Spec.Mode') ?? getField('Spec.EndpointSpec.Mode')),
    ...section(
      'Ports',
      toList(getField('Endpoint.Ports') ?? getField('Spec.EndpointSpec.Ports')).flatMap((port) => [
        ` PublishedPort = ${port.PublishedPort ?? 0}`,
        `  Protocol = ${port.Protocol}`,
        `  TargetPort = ${port.TargetPort}`,
        `  PublishMode = ${port.PublishMode}`,
      ]),
    ),
    ...section(' Healthcheck', [
      row('  Interval', getContainerField('Healthcheck.Interval'), formatDuration),
      row('  Retries', getContainerField('Healthcheck.Retries')),
      row('  StartPeriod', getContainerField('Healthcheck.StartPeriod'), formatDuration),
      row('  Timeout', getContainerField('Healthcheck.Timeout'), formatDuration),
      ...section(
        '  Tests',
        toList(getContainerField('Healthcheck.Test')).map((text) => `   Test = ${text}`),
      ),
    ]),
  ];
  return lines.filter((line) => typeof line === 'string').join('\n');
};
