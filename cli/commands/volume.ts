// `skep volume`: lists the volumes on all nodes of a cluster, and removes stale copies.

import type { Command } from 'commander';
import { formatBytes } from '../../shared/format-bytes.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { notFoundError, usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime } from '../command.ts';
import { RemoveStaleVolumeDocument, VolumesDocument, type VolumesQuery } from '../generated/documents.ts';
import { addFilterOption, filterRows, type ListOptions } from '../list-filters.ts';
import { type Column, printList } from '../output/print.ts';
import { resolveCluster } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';

type Volume = NonNullable<VolumesQuery['volumes']>['items'][number];

const formatUsers = ({ services, containers, inUse, lastService, anonymousPath }: Volume): string =>
  [
    ...services.map(({ name, movedTo }) =>
      movedTo === null
        ? `${name}${anonymousPath ? ` (at ${anonymousPath})` : ''}`
        : `${name} (runs on ${movedTo} without it)`,
    ),
    ...(lastService && services.length === 0 ? [`${lastService} (removed)`] : []),
    ...containers.map((name) => `${name} (container)`),
  ].join(', ') || (inUse ? 'a container' : '-');

const formatStaleCopy = ({ lastService, currentHostname }: Volume): string =>
  `stale copy (${lastService ?? 'the data'} moved${currentHostname ? ` to ${currentHostname}` : ''})`;

const columns: Column<Volume>[] = [
  ['NAME', ({ name }) => name],
  ['NODE', ({ hostname }) => hostname],
  ['DRIVER', ({ driver, isShared }) => `${driver ?? '-'}${isShared ? ' (shared)' : ''}`],
  ['SIZE', ({ bytes }) => (bytes === null ? '-' : formatBytes(bytes))],
  ['USED BY', (volume) => (volume.staleSince ? formatStaleCopy(volume) : formatUsers(volume))],
];

const parseBoolean = (filter: string, text: string): boolean => {
  if (!/^(?:true|false|1|0)$/i.test(text))
    throw usageError(`${filter} must be true or false, not '${text}'.`);
  return /^(?:true|1)$/i.test(text);
};

/** Returns the nodes whose agents are too old to report what the filters ask for. */
const listUnfilterableNodes = (volumes: readonly Volume[], filters: readonly string[] = []): string[] =>
  filters.some((filter) => /^(?:driver|stack)=/.test(filter))
    ? [...new Set(volumes.filter(({ driver }) => driver === null).map(({ hostname }) => hostname))]
    : [];

export const addVolume = (runtime: CliRuntime, program: Command): void => {
  const group = addGroup(program, 'volume', 'List volumes, and remove the stale copies of moved ones');
  addSubcommand<ListOptions & { node?: string; size: boolean }>(
    runtime,
    group,
    'ls',
    {
      summary: 'List the volumes of all nodes. Exits with 1 if a node cannot be read',
      aliases: ['list'],
      template: true,
      examples: ['volume ls', 'volume ls --node cloud02 --no-size', 'volume ls --filter dangling=true'],
    },
    (command) =>
      addFilterOption('name, driver, service, stack, dangling=true or stale=true')(command)
        .option('--node <node>', 'only those on this node')
        .option('--no-size', 'do not measure them, which can take 30 seconds'),
    async (session, _, { filter, node, size }) => {
      const cluster = await resolveCluster(session);
      const variables = { cluster: cluster.id, node, withSizes: size && !session.quiet };
      const { volumes } = await session.request(VolumesDocument, variables);
      if (!volumes)
        throw notFoundError(`There is no cluster ${toSingleLine(cluster.name)}.`, 'See: skep cluster ls');
      const found = filterRows(
        volumes.items,
        filter,
        ({ name, driver, services, stack, inUse, staleSince }) => ({
          name: (text) => name.includes(text),
          driver: (text) => driver === text,
          service: (text) => services.some((service) => service.name === text),
          stack: (text) => stack === text,
          dangling: (text) => parseBoolean('dangling', text) !== inUse,
          stale: (text) => parseBoolean('stale', text) === Boolean(staleSince),
        }),
      );
      printList(session, found, columns);
      const { gaps, omitted } = volumes;
      for (const { hostname, isListed, failure } of gaps)
        session.err(
          toSingleLine(
            `Warning: The ${isListed ? 'sizes' : 'volumes'} on ${hostname} could not be read: ${failure.message}${failure.hint ? `; ${failure.hint}` : ''}`,
          ),
        );
      if (omitted > 0)
        session.err(`Warning: ${omitted} more volumes are not shown. Select a node with --node.`);
      const unfiltered = listUnfilterableNodes(volumes.items, filter);
      for (const hostname of unfiltered)
        session.err(
          toSingleLine(
            `Warning: The agent of ${hostname} reports no drivers and stacks, so its volumes are left out; update it, or allow ReadVolumes.`,
          ),
        );
      const isComplete = omitted === 0 && unfiltered.length === 0 && gaps.every(({ isListed }) => isListed);
      return isComplete ? 'succeeded' : 'failed';
    },
  );
  addSubcommand<{ node?: string }>(
    runtime,
    group,
    'rm <volume>',
    {
      summary: 'Remove the stale copy of a volume that was moved',
      aliases: ['remove'],
      isAction: true,
      examples: ['volume rm shop_db_data --dry-run', 'volume rm shop_db_data --node cloud02'],
    },
    (command) => command.option('--node <node>', 'the node with the copy; default: the only one'),
    async (session, [volume = ''], options) => {
      const { id: cluster } = await resolveCluster(session);
      const input = { cluster, volume, node: options.node };
      return runAction(session, RemoveStaleVolumeDocument, input, options, () => [volume]);
    },
  );
};
