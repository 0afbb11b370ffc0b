// Formats a service like `docker service inspect --pretty`.

import { formatBytes } from '../../shared/format-bytes.ts';
import { escapeLineBreaks } from '../../shared/printable.ts';
import type {
  FileReference,
  InspectedService,
  ModeSpec,
  ResourceAmounts,
  UpdateConfig,
} from '../../shared/service-spec.ts';
import { formatGoDuration } from '../../stack-file/string-formats.ts';
import { formatGoValue } from '../output/go-format.ts';
import { formatTimeAgo } from '../output/print.ts';

type Line = string | false | undefined | null;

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

const formatPolicy = (title: string, order: string, config?: UpdateConfig | null): Line[] =>
  config
    ? [
        `${title}:`,
        ` Parallelism:   ${config.Parallelism ?? 0}`,
        row(' Delay', config.Delay, formatGoDuration),
        ` On failure:    ${config.FailureAction ?? ''}`,
        row(' Monitoring Period', config.Monitor, formatGoDuration),
        ` Max failure ratio: ${config.MaxFailureRatio ?? 0}`,
        row(` ${order} order`, config.Order),
      ]
    : [];

const formatMode = (mode?: ModeSpec | null): Line[] => {
  const [name = ''] = Object.keys(mode ?? {});
  return [
    `Service Mode:   ${name.replace('Job', ' Job')}`,
    row(' Replicas', mode?.Replicated?.Replicas),
    row(' Max Concurrent', mode?.ReplicatedJob?.MaxConcurrent),
    row(' Total Completions', mode?.ReplicatedJob?.TotalCompletions),
  ];
};

const formatResources = (title: string, config?: ResourceAmounts | null): Line[] =>
  section(` ${title}`, [
    row('  CPU', config?.NanoCPUs, (cpus: number) => String(cpus / 1e9)),
    row('  Memory', config?.MemoryBytes, (bytes: number) => formatBytes(bytes).replace(' ', '')),
    row('  PIDs', config?.Pids),
  ]);

const formatFiles = (
  title: string,
  kind: 'Secret' | 'Config',
  list?: readonly FileReference[] | null,
): Line[] =>
  section(
    title,
    (list ?? []).flatMap((file) => [
      ` Target:        ${file.File?.Name ?? ''}`,
      `  Source:       ${file[`${kind}Name`]}`,
    ]),
  );

/** @param service the object from Docker's API, with network ids replaced by names */
export const formatPrettyService = (
  service: InspectedService,
  kind: string | undefined,
  pinnedHosts?: string,
): string => {
  const task = service.Spec?.TaskTemplate;
  const container = task?.ContainerSpec;
  const joinWords = (words: string[]): string => words.join(' ');
  const status = service.UpdateStatus;
  const lines: Line[] = [
    '',
    row('ID', service.ID),
    row('Name', service.Spec?.Name),
    ...section('Labels', formatPairs(service.Spec?.Labels, '=')),
    ...formatMode(service.Spec?.Mode),
    row('Kind', kind),
    ...section('UpdateStatus', [
      row(' State', status?.State),
      row(' Started', status?.StartedAt, formatTimeAgo),
      row(' Completed', status?.CompletedAt, formatTimeAgo),
      row(' Message', status?.Message),
    ]),
    'Placement:',
    row(' Pinned to', pinnedHosts),
    row(' Constraints', task?.Placement?.Constraints),
    row(
      ' Preferences',
      (task?.Placement?.Preferences ?? []).map((preference) => preference.Spread?.SpreadDescriptor),
    ),
    row(' Max Replicas Per Node', task?.Placement?.MaxReplicas),
    ...formatPolicy('UpdateConfig', 'Update', service.Spec?.UpdateConfig),
    ...formatPolicy('RollbackConfig', 'Rollback', service.Spec?.RollbackConfig),
    'ContainerSpec:',
    row(' Image', container?.Image),
    row(' Args', container?.Args, joinWords),
    row(' Env', container?.Env, joinWords),
    row(' Dir', container?.Dir),
    container?.Init !== undefined && ` Init:          ${container?.Init}`,
    row(' User', container?.User),
    ...section('Capabilities', [
      row(' Add', container?.CapabilityAdd, (list: string[]) => list.join(', ')),
      row(' Drop', container?.CapabilityDrop, (list: string[]) => list.join(', ')),
    ]),
    ...section('SysCtls', formatPairs(container?.Sysctls, ': ')),
    ...section(
      'Ulimits',
      (container?.Ulimits ?? []).map(({ Name, Soft = 0, Hard = 0 }) => ` ${Name}: ${Soft}:${Hard}`),
    ),
    ...section(
      'Mounts',
      (container?.Mounts ?? []).flatMap(({ Target, Source, ReadOnly, Type }) => [
        ` Target:        ${Target}`,
        `  Source:       ${Source ?? ''}`,
        `  ReadOnly:     ${ReadOnly ?? false}`,
        `  Type:         ${Type}`,
      ]),
    ),
    ...formatFiles('Configs', 'Config', container?.Configs),
    ...formatFiles('Secrets', 'Secret', container?.Secrets),
    ...section('Log Driver', [
      row(' Name', task?.LogDriver?.Name),
      ...section(
        ' LogOpts',
        formatPairs(task?.LogDriver?.Options, ': ').map((line) => ` ${line}`),
      ),
    ]),
    ...section('Resources', [
      ...formatResources('Reservations', task?.Resources?.Reservations),
      ...formatResources('Limits', task?.Resources?.Limits),
    ]),
    row(
      'Networks',
      (task?.Networks ?? []).map(({ Target }) => Target),
      joinWords,
    ),
    row('Endpoint Mode', service.Endpoint?.Spec?.Mode ?? service.Spec?.EndpointSpec?.Mode),
    ...section(
      'Ports',
      (service.Endpoint?.Ports ?? service.Spec?.EndpointSpec?.Ports ?? []).flatMap((port) => [
        ` PublishedPort = ${port.PublishedPort ?? 0}`,
        `  Protocol = ${port.Protocol}`,
        `  TargetPort = ${port.TargetPort}`,
        `  PublishMode = ${port.PublishMode}`,
      ]),
    ),
    ...section(' Healthcheck', [
      row('  Interval', container?.Healthcheck?.Interval, formatGoDuration),
      row('  Retries', container?.Healthcheck?.Retries),
      row('  StartPeriod', container?.Healthcheck?.StartPeriod, formatGoDuration),
      row('  Timeout', container?.Healthcheck?.Timeout, formatGoDuration),
      ...section(
        '  Tests',
        (container?.Healthcheck?.Test ?? []).map((text) => `   Test = ${text}`),
      ),
    ]),
  ];
  return lines
    .filter((line) => typeof line === 'string')
    .map(escapeLineBreaks)
    .join('\n');
};
