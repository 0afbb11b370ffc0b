// Wires up the swarm subsystem: the cached state of all clusters, and the services that read and change them.

import type { AuditBackfill } from '../audit/backfill.ts';
import { createReconnects } from '../hosts/agents/reconnects.ts';
import type { Host } from '../hosts/host.ts';
import { createIsOwnHost } from '../hosts/own-host.ts';
import { createDataPathChecker } from '../hosts/preflight/check-data-paths.ts';
import type { DataPathFaults } from '../hosts/preflight/data-path-faults.ts';
import type { Operation } from '../operations/operation.ts';
import type { Seal } from '../platform/seal.ts';
import { createApprovalStore } from './approvals/store.ts';
import { createGapRecovery } from './clusters/changes/gap-recovery.ts';
import { startMembershipBackfill } from './clusters/changes/past-joins.ts';
import { createPinWrites } from './clusters/changes/pin-writes.ts';
import { createClusterPublisher } from './clusters/changes/publish.ts';
import type { ClusterDeps } from './clusters/deps.ts';
import { createLeaderlessGuard } from './clusters/health/leaderless.ts';
import { trackLockedManagers } from './clusters/health/locked-managers.ts';
import { createRecordReadError, trackLeaderlessReports } from './clusters/health/read-errors.ts';
import { createSplitWatcher } from './clusters/health/split-brain.ts';
import { createManagers } from './clusters/managers/managers.ts';
import { createConfirmedRead } from './clusters/observe/confirmed-read.ts';
import { createClusterDiscovery } from './clusters/observe/discover.ts';
import { trackMemberships } from './clusters/observe/host-membership.ts';
import { createClusterReader } from './clusters/observe/read.ts';
import { createListCluster } from './clusters/observe/read-from-host.ts';
import { type ClusterWatcher, createClusterWatcher } from './clusters/observe/watch.ts';
import { createClusters } from './clusters/registry.ts';
import { createStoredUnlockKeys } from './clusters/stored-unlock-keys.ts';
import { createLastKnown } from './last-known/last-known.ts';
import { loadTimedTasks } from './last-known/rows.ts';
import { createNodeUpdater } from './nodes/change.ts';
import { createNodeChangeHistory } from './nodes/change-history.ts';
import { createDrainGuards } from './nodes/drain-guards.ts';
import { createNodeHistory } from './nodes/history.ts';
import { createReadJoinAddresses } from './nodes/join-addresses.ts';
import { createFindLabelLoss } from './nodes/label-history.ts';
import { createSortedNodes } from './nodes/list.ts';
import { createFindNodes } from './nodes/reference.ts';
import { createRoleSettler } from './nodes/settle.ts';
import { createWorkloadReader } from './nodes/workload.ts';
import { createPublishObjects } from './objects/publish.ts';
import { createReadObjects } from './objects/read.ts';
import { createObjectWatcher } from './objects/watch.ts';
import { openOutages } from './outages/open.ts';
import type { ClusterWatchDeps } from './overlay/cluster-watch.ts';
import { createNetworkWatcher } from './overlay/watch.ts';
import { createRegistries } from './registries/saved.ts';
import { createBoundVolumeStore } from './services/bound-volumes.ts';
import { createDataTracker } from './services/data/inventory/tracker.ts';
import { createOldTaskReader } from './services/data/old-task-reader.ts';
import { findPinHosts } from './services/data/pins/offer.ts';
import { createPinStore } from './services/data/pins/store.ts';
import { checkNodeChange } from './services/data/warnings/empty-start-warnings.ts';
import { checkHold } from './services/data/warnings/replacement-hold.ts';
import { getCachedImpactState } from './services/impact-state.ts';
import { startVersionPruning } from './services/prune-versions.ts';
import { createReadServices } from './services/read.ts';
import { createReadChanges, type OnServiceRead } from './services/read-changes.ts';
import { createReadJobTasks, createReadReplicaTasks } from './services/read-unlisted-tasks.ts';
import { createSwarmState, type SwarmState } from './services/state.ts';
import { createTaskExplainer } from './services/task-explainer.ts';
import { createExplainKills, createKillCache } from './tasks/out-of-memory.ts';
import { createVersionStore } from './versions/store.ts';

export type Swarm = Awaited<ReturnType<typeof openSwarm>>;

type SwarmDeps = Omit<ClusterDeps, 'clusters' | 'managers'> & {
  config: {
    dataDir: string;
    watchIntervalMs: number;
    objectsIntervalMs: number;
    ownHost: string;
    maxVersions: number;
  } & ClusterWatchDeps['config'];
  dataPathFaults: DataPathFaults;
  /** Computes the keyed digests of environment variables. */
  digest: (values: readonly string[]) => string;
  /** Encrypts registry credentials. */
  seal: Seal;
  /** Encrypts versions and the last known services. */
  versionSeal: Seal;
  /** Encrypts stored unlock keys. */
  unlockKeySeal: Seal;
  /** Returns all unfinished operations in order of arrival. */
  openOperations: () => readonly Operation[];
  /** Whether the named action declares that. */
  isDecommission: (action: string) => boolean;
  /** Whether this server was a standby before it became active. */
  isTakeover: boolean;
  backfill: AuditBackfill;
};

export const openSwarm = async ({ digest, seal, versionSeal, unlockKeySeal, ...base }: SwarmDeps) => {
  const { config, hosts, agentConnections, commands, backfill, db, events, audit, clock, log } = base;
  const clusters = await createClusters(base);
  // This comes before the watcher and the operations, so that it covers only the records of earlier versions.
  const membershipBackfill = await startMembershipBackfill({ db, clock, log });
  const reconnects = createReconnects(base);
  const managers = createManagers({ hosts, agentConnections, reconnects });
  const deps = { ...base, clusters, managers };
  const listCluster = createListCluster({ commands, agentConnections });
  const gapRecovery = createGapRecovery({
    hosts,
    audit,
    onRecorded: (findings): Promise<void> => outages.noteGapFindings(findings),
    clock,
  });
  const pinWrites = createPinWrites(hosts);
  const publish = createClusterPublisher({ clusters, hosts, audit, gapRecovery, pinWrites, clock });
  const recordReadError = createRecordReadError({ clusters, hosts, clock, log });
  const read = createClusterReader({ clusters, managers, listCluster, publish, recordReadError, clock });
  trackMemberships({ hosts, clusters, log });
  trackLeaderlessReports({ hosts, clusters, managers, recordReadError, clock });
  trackLockedManagers({ hosts, clusters, log });
  const outages = await openOutages({ ...deps, reconnects, dataDir: config.dataDir });
  const discover = createClusterDiscovery({ clusters, hosts, log });
  const unlessLeaderless = createLeaderlessGuard({ clusters, hosts, clock });
  const watch = createClusterWatcher({
    ...deps,
    read,
    unlessLeaderless,
    recordReadError,
    intervalMs: config.watchIntervalMs,
  });
  const watchSplit = createSplitWatcher({ clusters, hosts, agentConnections, listCluster, read, clock, log });
  const readConfirmed = createConfirmedRead({ clusters, managers, listCluster, read, clock });
  const kills = createKillCache();
  const explainKills = createExplainKills({ hosts, agentConnections, commands, kills });
  const state = createSwarmState();
  clusters.onForgotten(state.forget);
  const registries = await createRegistries({ db, clusters, seal, log });
  const storedUnlockKeys = createStoredUnlockKeys({ db, clusters, seal: unlockKeySeal, clock, log });
  const approvals = await createApprovalStore({ db, clusters, log });
  const boundVolumes = await createBoundVolumeStore({ db, clusters, log });
  const pins = await createPinStore({ db, clusters, hosts, log });
  const { maxVersions } = config;
  const versions = await createVersionStore({ db, clusters, seal: versionSeal, maxVersions, clock, log });
  const stopVersionPruning = startVersionPruning({ db, state, clock, log });
  const withValues = versions.isEnabled;
  const lastKnown = await createLastKnown({ db, seal: versionSeal, clusters, state, withValues, clock, log });
  for (const { id } of clusters.list())
    state.restoreTaskTimes(await loadTimedTasks({ db, seal: versionSeal }, id));
  const onRead: OnServiceRead = (...read) => {
    lastKnown.noteService(...read);
    boundVolumes.noteService(...read);
  };
  const readDeps = { ...deps, explainKills, state, onRead };
  const readChanges = createReadChanges(readDeps);
  const readServices = createReadServices({ ...readDeps, changes: readChanges });
  const watchObjects = createObjectWatcher({
    ...deps,
    read: createReadObjects({
      ...deps,
      changes: readChanges,
      state,
      onNetworks: lastKnown.noteNetworks,
      digest,
    }),
    changes: readChanges,
    state,
    kills,
    publish: createPublishObjects({ clusters, db, events, audit }),
    intervalMs: config.objectsIntervalMs,
  });
  const dataTracker = await createDataTracker({
    clusters,
    hosts,
    commands,
    agentConnections: deps.agentConnections,
    state,
    db,
    clock,
    log,
  });
  const workload = createWorkloadReader({
    ...deps,
    getLastObserved: (cluster) => getCachedImpactState(state, cluster),
    readJobTasks: createReadJobTasks({ state, changes: readChanges }),
    readReplicaTasks: createReadReplicaTasks({ state, changes: readChanges }),
    readAnonymousData: dataTracker.readAnonymousData,
    findPinHosts: (clusterId, serviceId) => {
      const cluster = clusters.find(clusterId);
      return cluster ? findPinHosts({ state, dataTracker, hosts }, cluster, serviceId) : null;
    },
    checkHold: (...args) => checkHold({ hosts, clusters, state, dataTracker, pins }, ...args),
    checkWaitingTasks: (...args) => checkNodeChange({ hosts, clusters, state, dataTracker, pins }, ...args),
    explainKills,
  });
  const dataPaths = createDataPathChecker(base);
  const networkWatcher = createNetworkWatcher({ ...deps, state, dataPaths });
  const notice: ClusterWatcher['notice'] = (hostId, event) => {
    watchObjects.notice(hostId, event);
    return watch.notice(hostId, event);
  };
  return {
    clusters,
    managers,
    read,
    discover,
    outages,
    dataPaths,
    networkWatcher,
    findNodes: createFindNodes(deps),
    sortedNodes: createSortedNodes(),
    nodeChanges: createNodeChangeHistory({ db, backfill }),
    nodeHistory: createNodeHistory({ db, hosts, clusters, backfills: [backfill, membershipBackfill] }),
    change: createNodeUpdater({ clusters, managers, commands, read, readConfirmed, unlessLeaderless, clock }),
    settle: createRoleSettler({ db, clock, hosts, agentConnections, commands }),
    joinAddresses: createReadJoinAddresses({ db }),
    guards: createDrainGuards({
      open: deps.openOperations,
      hosts,
      isOwnHost: createIsOwnHost({ hosts, setting: config.ownHost }),
    }),
    workload,
    dataTracker,
    oldTasks: createOldTaskReader({ state, dataTracker }),
    registries,
    storedUnlockKeys,
    approvals,
    boundVolumes,
    pins,
    pinWrites,
    versions,
    lastKnown,
    services: readServices,
    /** The cached services and tasks. Reading them does not query an engine. */
    state: state as SwarmState,
    explainTask: createTaskExplainer({ ...deps, state, findLabelLoss: createFindLabelLoss({ db }) }),
    /**
     * Registers a listener that receives the id of a cluster whose services, networks, secrets or configs
     * changed.
     */
    onObjectsChange: watchObjects.onChange,
    /** Handles a swarm event that an agent reported. */
    notice,
    /**
     * Right after the server starts, waits briefly for the agents of the operation's targets and of a manager
     * to reconnect. That includes other hosts with a target's node, because only connected hosts count as copies.
     */
    waitForAgents: async ({ clusterId, targets }: Operation): Promise<void> => {
      const ids = new Set(
        targets.flatMap(({ id }) => (id === null ? [] : [id, hosts.find(id)?.membership?.nodeId ?? id])),
      );
      const isTarget = ({ id, membership }: Host): boolean =>
        ids.has(id) || (membership !== null && ids.has(membership.nodeId));
      await reconnects.waitFor(isTarget);
      const cluster = clusterId === null ? null : clusters.find(clusterId);
      if (cluster) await managers.whenReconnected(cluster);
    },
    stop: async (): Promise<void> => {
      reconnects.stop();
      stopVersionPruning();
      await Promise.all([
        watch.stop(),
        watchObjects.stop(),
        watchSplit.stop(),
        outages.stop(),
        networkWatcher.stop(),
        storedUnlockKeys.stop(),
        membershipBackfill.stop(),
      ]);
    },
  };
};
