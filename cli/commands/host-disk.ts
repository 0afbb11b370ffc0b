// `skep host df` and `skep host prune`: the disks of hosts, as `docker system` has them.
import type { Command } from 'commander';
import { performAction, reportResult } from '../act.ts';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { usageError } from '../complaint.ts';
import { confirm } from '../confirm.ts';
import { resolveHost, resolveHosts } from '../find.ts';
import { HostDiskDocument, PruneHostsDocument, type PruneHostsMutation } from '../generated/documents.ts';
import { formatBytes, formatTable, printList } from '../print.ts';

type HostPrune = PruneHostsMutation['pruneHosts']['hosts'][number];

const counted = (count: number, one: string): string => `${count} ${one}${count === 1 ? '' : 's'}`;
const listed = (what: string, names: readonly string[], qualifier = ''): string[] =>
  names.length === 0 ? [] : [`  ${counted(names.length, what)}${qualifier}: ${names.join(', ')}`];

const isNothing = ({ containers, images, volumes, buildCacheBytes }: HostPrune): boolean =>
  containers.length + images.length + volumes.length === 0 && buildCacheBytes === 0;

/** What goes, and what could go as well. */
const linesOf = (host: HostPrune, name: string): string[] => {
  const images = host.images.map((image) => `${image.name} (${formatBytes(image.bytes)})`);
  const { buildCacheBytes: cache, unusedVolumes: unused } = host;
  const known = host.images.reduce((sum, { bytes }) => sum + bytes, 0) + (cache ?? 0);
  const qualifier = host.images.some(({ includesSharedLayers }) => includesSharedLayers)
    ? 'at most'
    : 'about';
  const going = [
    ...listed('stopped container', host.containers),
    ...listed('image', images),
    ...listed('volume', host.volumes, host.volumes.length === 1 ? ' with its data' : ' with their data'),
    ...(cache === 0 ? [] : [`  build cache${cache === null ? '' : `: up to ${formatBytes(cache)}`}`]),
  ];
  return [
    `${name}: ${going.length === 0 ? 'nothing to remove' : `frees ${qualifier} ${formatBytes(known)}`}`,
    ...going,
    ...(unused.length === 0
      ? []
      : [`  Unused volumes stay: ${unused.join(', ')}. To remove some: --volumes NAME,…`]),
  ];
};

export const addHostDisk = (setting: CliRuntime, host: Command): void => {
  addSubcommand(
    setting,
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
      if (!disk) throw usageError(`Host ${name} cannot tell what is on its disk.`);
      if (session.format === 'json') {
        session.out(JSON.stringify(disk, null, 2));
        return 'succeeded';
      }
      const parts = [
        ['Images', disk.images],
        ['Containers', disk.containers],
        ['Local Volumes', disk.volumes],
        ['Build Cache', disk.buildCache],
      ] as const;
      printList(session, parts, [
        ['TYPE', ([type]) => type],
        ['TOTAL', ([, part]) => String(part.total)],
        ['ACTIVE', ([, part]) => String(part.active)],
        ['SIZE', ([, part]) => formatBytes(part.bytes)],
        ['RECLAIMABLE', ([, part]) => formatBytes(part.reclaimableBytes)],
      ]);
      if (disk.allVolumes.length > 0 && !session.quiet)
        session.out(
          `\n${formatTable(
            ['VOLUME', 'SIZE', 'IN USE'],
            disk.allVolumes.map((one) => [
              one.name,
              one.bytes === null ? '-' : formatBytes(one.bytes),
              one.inUse ? 'yes' : 'no',
            ]),
          )}`,
        );
      return 'succeeded';
    },
  );

  addSubcommand<{ all?: boolean; volumes?: string[]; force?: boolean }>(
    setting,
    host,
    'prune <host...>',
    {
      summary: 'Remove stopped containers, unused images and build cache from hosts',
      isAction: true,
      examples: [
        'host prune cloud02 --dry-run',
        'host prune cloud02 cloud03 --all',
        'host prune cloud02 --volumes old-db,cache --force',
      ],
    },
    (command) =>
      command
        .option('-a, --all', 'also remove unused images that have a tag')
        .option(
          '--volumes <name,…>',
          'unused volumes to remove, with their data; others stay',
          (text: string, earlier: string[] = []) => [...earlier, ...text.split(',').filter(Boolean)],
        )
        .option('-f, --force', 'do not ask for confirmation'),
    async (session, refs, { all, volumes, force, ...options }) => {
      const hosts = await resolveHosts(session, refs);
      const nameOf = (id: string): string => hosts.find((one) => one.id === id)?.name ?? id;
      const asked = { hosts: hosts.map(({ id }) => id), allImages: all, volumes };
      const preview = await performAction(session, PruneHostsDocument, asked, { ...options, dryRun: true });
      const isRefused = preview.operation.state !== 'SUCCEEDED';
      if (isRefused || (options.dryRun && session.format === 'json')) return reportResult(session, preview);
      const found = 'hosts' in preview.payload ? preview.payload.hosts : [];
      if (!force || options.dryRun)
        for (const one of found) for (const line of linesOf(one, nameOf(one.host))) session.err(line);
      if (options.dryRun) return reportResult(session, preview);
      if (found.every(isNothing)) return 'succeeded';
      const sure =
        force || (await confirm('Remove this?', 'Look with --dry-run, then add --force', session.signal));
      if (!sure) {
        session.err('Nothing was removed.');
        return 'succeeded';
      }
      const done = await performAction(session, PruneHostsDocument, asked, options);
      return reportResult(session, done, ({ targets }) => targets.map(({ name }) => name));
    },
  );
};
