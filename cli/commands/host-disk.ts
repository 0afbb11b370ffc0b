// `skep host df` and `skep host prune`: the equivalents of `docker system df` and `docker system prune` for
// hosts.

import type { Command } from 'commander';
import { formatBytes } from '../../shared/format-bytes.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { plural } from '../../shared/wording.ts';
import { usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { confirm } from '../confirm.ts';
import {
  HostDiskDocument,
  type HostDiskQuery,
  PruneHostsDocument,
  type PruneHostsMutation,
} from '../generated/documents.ts';
import { formatTable, printList } from '../output/print.ts';
import { printWarnings } from '../output/warnings.ts';
import { resolveHost, resolveHosts } from '../resolve-names.ts';
import { listTargetNames, performAction, reportResult } from '../run-action.ts';
import type { Session } from '../session.ts';

type HostPrune = PruneHostsMutation['pruneHosts']['hosts'][number];
type HostLogs = NonNullable<NonNullable<HostDiskQuery['host']>['disk']>['containerLogs'];

const formatNameList = (noun: string, names: readonly string[], qualifier = ''): string[] =>
  names.length === 0 ? [] : [`  ${plural(names.length, noun)}${qualifier}: ${names.join(', ')}`];

const hasNothingToPrune = ({ containers, images, volumes, buildCacheBytes }: HostPrune): boolean =>
  containers.length + images.length + volumes.length === 0 && buildCacheBytes === 0;

/** Returns null without images and build cache. The sizes of containers and volumes are unknown without a scan. */
const formatFreedSpace = ({ images, buildCacheBytes }: HostPrune): string | null => {
  const totalBytes = images.reduce((sum, { bytes }) => sum + bytes, 0) + (buildCacheBytes ?? 0);
  const qualifier = images.some(({ includesSharedLayers }) => includesSharedLayers) ? 'at most' : 'about';
  return totalBytes > 0 ? `${qualifier} ${formatBytes(totalBytes)}` : null;
};

/** @param hasRetained whether the engine refused to remove something, which a warning names. */
const formatPruneResult = (host: HostPrune, name: string, hasRetained: boolean): string => {
  if (hasNothingToPrune(host)) return `${name}: nothing to remove`;
  const count = ({ length }: readonly unknown[], noun: string): string[] =>
    length === 0 ? [] : [plural(length, noun)];
  const removed = [
    ...count(host.containers, 'stopped container'),
    ...count(host.images, 'image'),
    ...count(host.volumes, 'volume'),
    ...(host.buildCacheBytes === 0 ? [] : ['unused build cache']),
  ].join(', ');
  if (hasRetained) return `${name}: removed ${removed}, except what the warnings name`;
  const space = formatFreedSpace(host);
  return `${name}: removed ${removed}${space === null ? '' : ` (images and cache: ${space})`}`;
};

/** Names what the preview listed and the prune left out. */
const formatSkipped = (preview: HostPrune | undefined, result: HostPrune, name: string): string[] => {
  const listNames = ({ containers, images, volumes }: HostPrune): string[] => [
    ...containers.map((container) => `container ${container}`),
    ...images.map((image) => `image ${image.tags?.join(' and ') || image.name}`),
    ...volumes.map((volume) => `volume ${volume}`),
  ];
  const planned = new Set(listNames(result));
  const skipped = (preview ? listNames(preview) : []).filter((item) => !planned.has(item));
  return skipped.length === 0 ? [] : [`${name}: skipped ${skipped.join(', ')}`];
};

/** Lists what will be removed, and the unused volumes that could be removed too. */
const formatPrunePreview = (host: HostPrune, name: string): string[] => {
  const images = host.images.map(
    (image) => `${image.tags?.join(' and ') || image.name} (${formatBytes(image.bytes)})`,
  );
  const { buildCacheBytes: cache, unusedVolumes: unused } = host;
  const removals = [
    ...formatNameList('stopped container', host.containers),
    ...formatNameList('image', images),
    ...formatNameList(
      'volume',
      host.volumes,
      host.volumes.length === 1 ? ' with its data' : ' with their data',
    ),
    ...(cache === 0 ? [] : [`  build cache${cache === null ? '' : `: up to ${formatBytes(cache)}`}`]),
  ];
  const space = formatFreedSpace(host);
  const effect = space === null ? 'removes' : `frees ${space}`;
  return [
    `${name}: ${removals.length === 0 ? 'nothing to remove' : effect}`,
    ...removals,
    ...(unused.length === 0
      ? []
      : [`  Unused volumes stay: ${unused.join(', ')}. To remove some: --volumes NAME,…`]),
  ];
};

const printLogUsage = (session: Session, logs: HostLogs | null | undefined, host: string): void => {
  // An older server does not know this field.
  if (logs === undefined) return;
  if (logs === null) {
    session.err(
      `Warning: The agent of ${toSingleLine(host)} does not measure logs. Update it, or allow ReadLogSizes.`,
    );
    return;
  }
  const { byService, omittedContainers } = logs;
  if (byService.length === 0) return;
  const rows = byService.map((item) => [
    item.isService ? item.name : `${item.name} (container)`,
    String(item.containers),
    item.bytes === null
      ? '-'
      : `${formatBytes(item.bytes, 2)}${item.isExtrapolated ? ' (extrapolated)' : ''}`,
    formatBytes(item.reclaimableBytes, 2),
    item.isRotated ? 'yes' : 'no',
  ]);
  session.out(
    `\n${formatTable(['LOGS OF', 'CONTAINERS', 'ESTIMATED SIZE', 'RECLAIMABLE', 'ROTATED'], rows)}`,
  );
  if (omittedContainers > 0) session.err(`Warning: The logs of ${omittedContainers} containers are missing.`);
  if (byService.some(({ isService, isRotated }) => isService && !isRotated))
    session.hint(
      'Logs that are not rotated grow without limit: skep service update --log-driver json-file --log-opt max-size=10m --log-opt max-file=3 SERVICE',
    );
};

const collectNames = (text: string, previous: string[] | undefined): string[] => [
  ...(previous ?? []),
  ...text.split(',').flatMap((name) => name.trim() || []),
];

export const addHostDisk = (runtime: CliRuntime, host: Command): void => {
  addSubcommand(
    runtime,
    host,
    'df <host>',
    {
      summary: 'Show the disk space that Docker uses on a host. Takes minutes if volumes are large',
      examples: ['host df cloud02', 'host df cloud02 --format json'],
    },
    noOptions,
    async (session, [ref = '']) => {
      const { id, name } = await resolveHost(session, ref);
      const disk = (await session.request(HostDiskDocument, { id })).host?.disk;
      if (!disk) throw usageError(`Host ${toSingleLine(name)} cannot tell what is on its disk.`);
      if (session.format === 'json') {
        session.out(JSON.stringify(disk, null, 2));
        return 'succeeded';
      }
      const categories = [
        ['Images', disk.images],
        ['Containers', disk.containers],
        ['Local Volumes', disk.volumes],
        ['Build Cache', disk.buildCache],
      ] as const;
      printList(session, categories, [
        ['TYPE', ([type]) => type],
        ['TOTAL', ([, usage]) => String(usage.total)],
        ['ACTIVE', ([, usage]) => String(usage.active)],
        ['SIZE', ([, usage]) => formatBytes(usage.bytes)],
        ['RECLAIMABLE', ([, usage]) => formatBytes(usage.reclaimableBytes)],
      ]);
      if (disk.allVolumes.length > 0 && !session.quiet)
        session.out(
          `\n${formatTable(
            ['VOLUME', 'SIZE', 'IN USE'],
            disk.allVolumes.map((item) => [
              item.name,
              item.bytes === null ? '-' : formatBytes(item.bytes),
              item.inUse ? 'yes' : 'no',
            ]),
          )}`,
        );
      if (!session.quiet) printLogUsage(session, disk.containerLogs, name);
      return 'succeeded';
    },
  );

  addSubcommand<{ all?: boolean; volumes?: string[]; logs?: string[]; force?: boolean }>(
    runtime,
    host,
    'prune <host...>',
    {
      summary: 'Remove stopped containers, unused images and build cache from hosts',
      isAction: true,
      examples: [
        'host prune cloud02 --dry-run',
        'host prune cloud02 cloud03 --all',
        'host prune cloud02 --volumes old-db,cache --force',
        'host prune cloud02 --logs web',
      ],
    },
    (command) =>
      command
        .option('-a, --all', 'also remove unused images that have a tag')
        .option('--volumes <name,…>', 'unused volumes to remove, with their data; others stay', collectNames)
        .option(
          '--logs <service,…>',
          'remove only the stopped containers of these services, with their logs',
          collectNames,
        )
        .option('-f, --force', 'do not ask for confirmation'),
    async (session, refs, { all, volumes, logs, ...options }) => {
      const force = options.force || options.yes;
      // An empty list would prune everything else.
      if (logs?.length === 0) throw usageError('--logs needs the name of a service.');
      const hosts = await resolveHosts(session, refs);
      const getHostName = (id: string): string => hosts.find((item) => item.id === id)?.name ?? id;
      const input = { hosts: hosts.map(({ id }) => id), allImages: all, volumes, logs };
      const preview = await performAction(session, PruneHostsDocument, input, { ...options, dryRun: true });
      const isRefused = preview.operation.state !== 'SUCCEEDED';
      if (isRefused || (options.dryRun && session.format === 'json')) return reportResult(session, preview);
      const hostPreviews = 'hosts' in preview.payload ? preview.payload.hosts : [];
      if (!force || options.dryRun)
        for (const item of hostPreviews)
          for (const line of formatPrunePreview(item, getHostName(item.host)))
            session.err(toSingleLine(line));
      if (options.dryRun) return reportResult(session, preview);
      if (hostPreviews.every(hasNothingToPrune)) {
        if (force && !session.quiet) session.err('Nothing to remove.');
        return 'succeeded';
      }
      const reviewed = new Set<string>();
      const output = { err: (line: string) => session.err(toSingleLine(line)) };
      printWarnings(output, preview.operation.warnings, reviewed);
      const confirmed =
        force || (await confirm('Remove this?', 'Look with --dry-run, then add --force', session.signal));
      if (!confirmed) {
        session.err('Nothing was removed.');
        return 'succeeded';
      }
      // What became unused while the question was open was not confirmed.
      const onlyItems = force ? undefined : hostPreviews.flatMap(({ itemIds }) => itemIds ?? []);
      const result = await performAction(session, PruneHostsDocument, { ...input, onlyItems }, options, {
        reviewed,
      });
      const status = await reportResult(session, result, listTargetNames);
      const { operation, payload } = result;
      // Scripts read the host names from stdout, so the summary goes to stderr.
      if (
        operation.state === 'SUCCEEDED' &&
        'hosts' in payload &&
        session.format !== 'json' &&
        !session.quiet
      ) {
        const hasRetained = operation.warnings.some(({ code }) => code === 'STAYS');
        for (const item of payload.hosts) {
          const name = getHostName(item.host);
          const listed = force ? undefined : hostPreviews.find(({ host }) => host === item.host);
          session.err(toSingleLine(formatPruneResult(item, name, hasRetained)));
          for (const line of formatSkipped(listed, item, name)) session.err(toSingleLine(line));
        }
      }
      return status;
    },
  );
};
