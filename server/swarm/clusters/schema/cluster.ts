// The Cluster and ClusterCounts types.
import { builder } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { projectionFields } from '../../../graphql/projection.ts';
import {
  type Cluster,
  getReportedClusterState,
  getStaleSince,
  type ObservedNode,
  protectsData,
  tokenRoles,
} from '../cluster.ts';
import { requireCluster } from '../find.ts';
import { getClusterAdvice, getObservedQuorum } from '../health/advice.ts';
import { isNodeUp } from '../health/node-presence.ts';
import { getReminders } from '../health/reminders.ts';
import { parseSwarmSettings } from '../settings.ts';
import { ClusterStateEnum, ProtectionLevelEnum } from './enums.ts';
import { JoinTokenRef } from './join-token.ts';
import { QuorumRef } from './quorum.ts';
import { ReminderRef } from './reminder.ts';
import { SettingsRef } from './settings.ts';
import { UnlockKeyRef } from './unlock-key.ts';
import { WatcherRef } from './watcher.ts';

const listUpNodes = (cluster: Cluster): ObservedNode[] =>
  [...cluster.nodes.values()].filter((node) => isNodeUp(cluster, node));

const CountsRef = builder.objectRef<Cluster>('ClusterCounts').implement({
  description: 'Numbers of a cluster’s nodes, by role and state.',
  ...projectionFields({ itself: ['nodes', 'ready', 'managers', 'active'] }),
  fields: (t) => ({
    nodes: t.int({ resolve: ({ nodes }) => nodes.size }),
    ready: t.int({
      description: 'Ready nodes. While the cluster cannot be read, only those that their agents confirm.',
      resolve: (cluster) => listUpNodes(cluster).length,
    }),
    managers: t.int({
      resolve: ({ nodes }) => [...nodes.values()].filter(({ role }) => role === 'MANAGER').length,
    }),
    active: t.int({
      description: 'Ready and ACTIVE nodes, which can start tasks.',
      resolve: (cluster) =>
        listUpNodes(cluster).filter(({ availability }) => availability === 'ACTIVE').length,
    }),
  }),
});

export const ClusterRef = builder.objectRef<Cluster>('Cluster').implement({
  // Excludes fields that depend on time (reminders), hosts (quorum) or freshness (watcher).
  ...projectionFields({
    itself: [
      'id',
      'name',
      'state',
      'createdAt',
      'adoptedAt',
      'caDigest',
      'protectData',
      'protection',
      'counts',
      'spec',
      'settings',
      'rootRotationInProgress',
    ],
  }),
  description: 'One Docker Swarm.',
  fields: (t) => ({
    id: t.exposeID('id'),
    name: t.exposeString('name', { description: 'Unique name in Skep. Docker’s swarms have no names.' }),
    state: t.field({
      type: ClusterStateEnum,
      resolve: (cluster) => getReportedClusterState(cluster),
    }),
    createdAt: t.expose('createdAt', { type: 'DateTime', description: 'When Skep first saw the cluster.' }),
    adoptedAt: t.expose('adoptedAt', {
      type: 'DateTime',
      nullable: true,
      description: 'Null if the cluster is read-only.',
    }),
    caDigest: t.string({
      nullable: true,
      description: 'SHA-256 of the current root certificate, in hex.',
      resolve: ({ swarm }) => swarm?.caDigest ?? null,
    }),
    protectData: t.boolean({
      description:
        'Whether a change that puts the data of a service at risk fails the safety check PROTECTED_DATA.',
      resolve: protectsData,
    }),
    protection: t.expose('protection', { type: ProtectionLevelEnum }),
    counts: t.field({ type: CountsRef, resolve: (cluster) => cluster }),
    quorum: t.field({
      type: QuorumRef,
      resolve: (cluster, _, { hosts }) => ({
        clusterId: cluster.id,
        quorum: getObservedQuorum(cluster, hosts),
        advice: getClusterAdvice(cluster, hosts),
      }),
    }),
    joinTokens: t.field({
      type: [JoinTokenRef],
      resolve: (cluster) => tokenRoles.map((role) => ({ cluster, role })),
    }),
    spec: t.field({
      type: 'JSON',
      nullable: true,
      description: 'Docker’s swarm spec, as in `GET /swarm`. Null if never read.',
      resolve: ({ swarm }) => swarm?.spec ?? null,
    }),
    settings: t.field({
      type: SettingsRef,
      nullable: true,
      description: 'The settings that updateCluster changes. Null if never read.',
      resolve: ({ swarm }) => swarm && parseSwarmSettings(swarm.spec),
    }),
    unlockKey: t.field({ type: UnlockKeyRef, resolve: (cluster) => cluster }),
    reminders: t.field({
      type: [ReminderRef],
      description:
        'Things to take care of: join tokens older than six months, a root certificate near its end, an unsaved unlock key, locked managers, or a number of managers that tolerates no failure.',
      resolve: (cluster, _, { hosts, clock }) => getReminders(cluster, hosts, clock.now()),
    }),
    rootRotationInProgress: t.boolean({ resolve: ({ swarm }) => swarm?.rootRotationInProgress ?? false }),
    staleSince: t.field({
      type: 'DateTime',
      nullable: true,
      description:
        'While the cluster cannot be read or recorded: the time of the last known state of its nodes and services. Otherwise null.',
      resolve: getStaleSince,
    }),
    isUnrecorded: t.boolean({
      description:
        'The server cannot write to its database. Until it can, a working cluster is UNREACHABLE, and the health of its nodes is UNKNOWN.',
      resolve: ({ unrecordedSince }) => Boolean(unrecordedSince),
    }),
    watcher: t.field({ type: WatcherRef, resolve: (cluster) => cluster }),
  }),
});

/** Options for the `cluster` field of an object that belongs to a cluster. */
export const clusterField = {
  type: ClusterRef,
  resolve: ({ clusterId }: { clusterId: string }, _: unknown, { clusters }: Context): Cluster =>
    requireCluster(clusters, clusterId),
};
