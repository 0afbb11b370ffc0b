// `skep cluster`: manages the swarms that a server knows.
import type { Command } from 'commander';
import { escapeLineBreaks } from '../../shared/printable.ts';
import { sh } from '../../shared/shell-quote.ts';
import { notFoundError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  ClusterDetailsDocument,
  type ClusterDetailsQuery,
  ClustersDocument,
  DataProtectionDocument,
  DissolveClusterDocument,
  ForgetClusterDocument,
  ProtectionDocument,
  type ProtectionLevel,
  RenameClusterDocument,
} from '../generated/documents.ts';
import { translateLegacyText } from '../legacy-wording.ts';
import { findUnknownCoordinate } from '../older-server.ts';
import { clusterColumns, formatClusterState } from '../output/cluster-columns.ts';
import { capitalize, formatTimeAgo, printList } from '../output/print.ts';
import { noClusterHint, resolveCluster } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import type { Session } from '../session.ts';
import { addClusterAdopt } from './cluster-adopt.ts';
import { addClusterRebuild } from './cluster-rebuild.ts';
import { addClusterRecovery } from './cluster-recovery.ts';
import { addRebalance } from './rebalance.ts';
import { addWhatIf } from './what-if.ts';

type ClusterDetails = NonNullable<ClusterDetailsQuery['cluster']>;

const formatToken = (token: ClusterDetails['joinTokens'][number]): string => {
  const formatAction = (verb: string, at: string | null, actor: typeof token.rotatedBy): string | null => {
    if (at === null) return null;
    const by = !actor ? '' : actor.kind === 'EXTERNAL' ? ' with docker' : ` by ${actor.name}`;
    return `${verb} ${formatTimeAgo(at)}${by}`;
  };
  const rotated = formatAction('rotated', token.rotatedAt, token.rotatedBy) ?? 'no rotation seen';
  const revealed = formatAction('revealed', token.revealedAt, token.revealedBy) ?? 'never revealed';
  const fingerprint = token.fingerprint ? `, fingerprint ${token.fingerprint}` : '';
  return `${capitalize(token.role)} token:\t\t${rotated}, ${revealed}${fingerprint}`;
};

const fetchDataProtection = async (session: Session, id: string): Promise<boolean> => {
  try {
    return (await session.request(DataProtectionDocument, { id })).cluster?.protectData ?? false;
  } catch (error) {
    if (findUnknownCoordinate(error) === 'Cluster.protectData') return false;
    throw error;
  }
};

const fetchProtection = async (session: Session, id: string): Promise<ProtectionLevel> => {
  try {
    return (await session.request(ProtectionDocument, { id })).cluster?.protection ?? 'NONE';
  } catch (error) {
    if (findUnknownCoordinate(error) !== 'Cluster.protection') throw error;
    return (await fetchDataProtection(session, id)) ? 'DATA' : 'NONE';
  }
};

const formatReachability = ({ state, quorum: { reachable, tolerates } }: ClusterDetails): string => {
  if (state === 'UNREACHABLE') return 'state unknown';
  if (state === 'NO_LEADER') return 'no leader';
  return `${reachable} reachable, ${tolerates < 0 ? 'quorum lost' : `${tolerates} can fail`}`;
};

const formatCluster = (
  cluster: ClusterDetails & { protectData: boolean; protection: ProtectionLevel },
): string =>
  [
    `ID:\t\t\t${cluster.id}`,
    `Name:\t\t\t${cluster.name}`,
    `State:\t\t\t${formatClusterState(cluster)}`,
    `Nodes:\t\t\t${cluster.counts.nodes}, ${cluster.counts.ready} ready, ${cluster.counts.active} active`,
    `Managers:\t\t${cluster.quorum.managers}, ${formatReachability(cluster)}`,
    ...(cluster.quorum.advice ? [`Advice:\t\t\t${translateLegacyText(cluster.quorum.advice)}`] : []),
    `Root CA:\t\t${cluster.caDigest ?? 'unknown'}${cluster.rootRotationInProgress ? ' (rotation in progress)' : ''}`,
    ...cluster.joinTokens.map(formatToken),
    `Autolock:\t\t${cluster.settings?.autolock ? 'on' : 'off'}`,
    `Data protection:\t${cluster.protectData ? 'on' : 'off'}`,
    `Protection level:\t${cluster.protection.toLowerCase()}`,
    ...(cluster.watcher.stale ? [`Out of date:\t\t${cluster.watcher.trouble}`] : []),
    ...cluster.reminders.map(
      ({ code, message, hint }) => `Reminder:\t\t${message}; ${translateLegacyText(hint)} (${code})`,
    ),
    ...cluster.cleanup.map(
      ({ kind, advice, node, mutation }) =>
        `Clean up:\t\t${node?.hostname ?? 'host'}: ${translateLegacyText(advice)} (${kind})${node && mutation ? sh`; skep decommission ${node.id}` : ''}`,
    ),
  ]
    .map(escapeLineBreaks)
    .join('\n');

export const addCluster = (runtime: CliRuntime, program: Command): void => {
  const cluster = addGroup(program, 'cluster', 'Manage clusters');

  addSubcommand(
    runtime,
    cluster,
    'ls',
    { summary: 'List clusters', aliases: ['list'], examples: ['cluster ls', 'cluster ls -q'] },
    noOptions,
    async (session) => {
      const { clusters } = await session.request(ClustersDocument, {});
      printList(session, clusters, clusterColumns);
      if (clusters.length === 0) session.hint(noClusterHint);
      return 'succeeded';
    },
  );

  addSubcommand(
    runtime,
    cluster,
    'show [cluster]',
    {
      summary: 'Show a cluster with its quorum, reminders and cleanup tasks',
      aliases: ['inspect'],
      examples: ['cluster show', 'cluster show shop --format json'],
    },
    noOptions,
    async (session, [name]) => {
      const { id } = await resolveCluster(session, name);
      const { cluster: found } = await session.request(ClusterDetailsDocument, { id });
      if (!found) throw notFoundError(`There is no cluster ${name ?? id}.`);
      const protection = await fetchProtection(session, id);
      const details = { ...found, protectData: protection !== 'NONE', protection };
      session.out(
        session.format === 'json'
          ? JSON.stringify(details, null, 2)
          : session.nameCluster(formatCluster(details)),
      );
      return 'succeeded';
    },
  );

  addClusterAdopt(runtime, cluster);

  addSubcommand(
    runtime,
    cluster,
    'rename <cluster> <name>',
    { summary: 'Rename a cluster', isAction: true, examples: ['cluster rename shop shop-eu'] },
    noOptions,
    async (session, [ref, name = ''], options) => {
      const { id } = await resolveCluster(session, ref);
      return runAction(session, RenameClusterDocument, { cluster: id, name }, options, () => [name]);
    },
  );

  addSubcommand(
    runtime,
    cluster,
    'forget <cluster>',
    { summary: 'Remove a cluster from the list', isAction: true, examples: ['cluster forget shop'] },
    noOptions,
    async (session, [ref], options) => {
      const { id, name } = await resolveCluster(session, ref);
      return runAction(session, ForgetClusterDocument, { cluster: id }, options, () => [name]);
    },
  );

  addSubcommand<{ confirm?: string }>(
    runtime,
    cluster,
    'dissolve <cluster>',
    {
      summary: 'Delete a cluster: all hosts leave the swarm',
      isAction: true,
      examples: ["cluster dissolve shop --confirm shop --reason 'it has moved'"],
    },
    (command) => command.requiredOption('--confirm <name>', 'repeat the cluster name to confirm'),
    async (session, [ref], options) => {
      const { id, name } = await resolveCluster(session, ref);
      const input = { cluster: id, confirm: options.confirm ?? '' };
      return runAction(session, DissolveClusterDocument, input, options, () => [name]);
    },
  );

  addRebalance(runtime, cluster);
  addWhatIf(runtime, cluster);
  addClusterRecovery(runtime, cluster);
  addClusterRebuild(runtime, cluster);
};
