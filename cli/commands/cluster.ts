// `skep cluster`: the swarms that a server knows.
import type { Command } from 'commander';
import { act } from '../act.ts';
import { group, leaf, plain, type Setting } from '../command.ts';
import { notFound } from '../complaint.ts';
import { noClusterHint, theCluster } from '../find.ts';
import {
  AdoptClusterDocument,
  ClusterDetailsDocument,
  type ClusterDetailsQuery,
  type ClusterFieldsFragment,
  ClustersDocument,
  DissolveClusterDocument,
  ForgetClusterDocument,
  RenameClusterDocument,
} from '../generated/documents.ts';
import { inOwnWords } from '../own-words.ts';
import { ago, type Column, capitalised, printList } from '../print.ts';
import { addClusterRecovery } from './cluster-recovery.ts';

/** Few managers are a choice; services without tasks are not. `skep problems` says more. */
const stateOf = ({ state, isHealthy }: Pick<ClusterFieldsFragment, 'state' | 'isHealthy'>): string =>
  state !== 'HEALTHY' && state !== 'AT_RISK' ? capitalised(state) : isHealthy ? 'Healthy' : 'Has problems';

const columns: Column<ClusterFieldsFragment>[] = [
  ['ID', ({ id }) => id],
  ['NAME', ({ name }) => name],
  ['STATE', stateOf],
  ['NODES', ({ counts }) => `${counts.ready}/${counts.nodes}`],
  ['MANAGERS', ({ quorum }) => `${quorum.reachable}/${quorum.managers}`],
  ['CAN LOSE', ({ quorum }) => (quorum.tolerates < 0 ? 'quorum lost' : String(quorum.tolerates))],
  ['ADOPTED', ({ adoptedAt }) => (adoptedAt === null ? 'no' : ago(adoptedAt))],
];

type Full = NonNullable<ClusterDetailsQuery['cluster']>;

const page = (cluster: Full): string =>
  [
    `ID:\t\t\t${cluster.id}`,
    `Name:\t\t\t${cluster.name}`,
    `State:\t\t\t${stateOf(cluster)}`,
    `Nodes:\t\t\t${cluster.counts.nodes}, ${cluster.counts.ready} ready, ${cluster.counts.active} active`,
    `Managers:\t\t${cluster.quorum.managers}, ${cluster.quorum.reachable} reachable, ${cluster.quorum.tolerates < 0 ? 'quorum lost' : `${cluster.quorum.tolerates} can fail`}`,
    ...(cluster.quorum.advice ? [`Advice:\t\t\t${inOwnWords(cluster.quorum.advice)}`] : []),
    `Root CA:\t\t${cluster.caDigest ?? 'unknown'}${cluster.rootRotationInProgress ? ' (rotation in progress)' : ''}`,
    `Autolock:\t\t${cluster.settings?.autolock ? 'on' : 'off'}`,
    ...(cluster.watcher.stale ? [`Out of date:\t\t${cluster.watcher.trouble}`] : []),
    ...cluster.reminders.map(
      ({ code, message, hint }) => `Reminder:\t\t${message}; ${inOwnWords(hint)} (${code})`,
    ),
    ...cluster.cleanup.map(
      ({ kind, advice, node, mutation }) =>
        `Clean up:\t\t${node?.hostname ?? 'host'}: ${inOwnWords(advice)} (${kind})${node && mutation ? `; skep decommission ${node.id}` : ''}`,
    ),
  ].join('\n');

export const addCluster = (setting: Setting, program: Command): void => {
  const cluster = group(program, 'cluster', 'Manage clusters');

  leaf(
    setting,
    cluster,
    'ls',
    { summary: 'List clusters', aliases: ['list'], examples: ['cluster ls', 'cluster ls -q'] },
    plain,
    async (session) => {
      const { clusters } = await session.ask(ClustersDocument, {});
      printList(session, clusters, columns);
      if (clusters.length === 0) session.hint(noClusterHint);
      return 'succeeded';
    },
  );

  leaf(
    setting,
    cluster,
    'show [cluster]',
    {
      summary: 'Show a cluster with its quorum, reminders and cleanup tasks',
      aliases: ['inspect'],
      examples: ['cluster show', 'cluster show shop --format json'],
    },
    plain,
    async (session, [name]) => {
      const { id } = await theCluster(session, name);
      const { cluster: found } = await session.ask(ClusterDetailsDocument, { id });
      if (!found) throw notFound(`There is no cluster ${name ?? id}.`);
      session.out(session.format === 'json' ? JSON.stringify(found, null, 2) : page(found));
      return 'succeeded';
    },
  );

  leaf<{ name?: string; caDigest?: string }>(
    setting,
    cluster,
    'adopt [cluster]',
    {
      summary: 'Allow Skep to manage an existing cluster; default: the only cluster',
      acts: true,
      examples: ['cluster adopt --name shop', 'cluster adopt ou2j1kz7yt0lw7i9x5f3hnq8v --name shop'],
    },
    (command) =>
      command
        .option('--name <name>', 'new name')
        .option('--ca-digest <digest>', 'expected SHA-256 digest (hex) of the root certificate'),
    async (session, [ref], options) => {
      const { id, name } = await theCluster(session, ref);
      const { caDigest } = options;
      return act(
        session,
        AdoptClusterDocument,
        { cluster: id, name: options.name, caDigest },
        options,
        () => [options.name ?? name],
      );
    },
  );

  leaf(
    setting,
    cluster,
    'rename <cluster> <name>',
    { summary: 'Rename a cluster', acts: true, examples: ['cluster rename shop shop-eu'] },
    plain,
    async (session, [ref, name = ''], options) => {
      const { id } = await theCluster(session, ref);
      return act(session, RenameClusterDocument, { cluster: id, name }, options, () => [name]);
    },
  );

  leaf(
    setting,
    cluster,
    'forget <cluster>',
    { summary: 'Remove a cluster from the list', acts: true, examples: ['cluster forget shop'] },
    plain,
    async (session, [ref], options) => {
      const { id, name } = await theCluster(session, ref);
      return act(session, ForgetClusterDocument, { cluster: id }, options, () => [name]);
    },
  );

  leaf<{ confirm?: string }>(
    setting,
    cluster,
    'dissolve <cluster>',
    {
      summary: 'Delete a cluster: all hosts leave the swarm',
      acts: true,
      examples: ["cluster dissolve shop --confirm shop --reason 'it has moved'"],
    },
    (command) => command.requiredOption('--confirm <name>', 'repeat the cluster name to confirm'),
    async (session, [ref], options) => {
      const { id, name } = await theCluster(session, ref);
      const input = { cluster: id, confirm: options.confirm ?? '' };
      return act(session, DissolveClusterDocument, input, options, () => [name]);
    },
  );

  addClusterRecovery(setting, cluster);
};
