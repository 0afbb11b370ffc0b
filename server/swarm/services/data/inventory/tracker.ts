// Keeps the inventory of data current, and answers questions about it.
import type { AgentConnections } from '../../../../hosts/agents/agent-connections.ts';
import { createConcurrencyLimit } from '../../../../platform/concurrency-limit.ts';
import { ignoreFailure } from '../../../../platform/failure.ts';
import { createLoop } from '../../../../platform/loop.ts';
import type { Platform } from '../../../../platform/platform.ts';
import { startInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { protectsData } from '../../../clusters/cluster.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import type { Clusters } from '../../../clusters/registry.ts';
import type { ResourceDeps } from '../../../nodes/impact/read-resources.ts';
import { hasNotEnded, type Task } from '../../../tasks/tasks.ts';
import type { SwarmState } from '../../state.ts';
import { followHosts, hasService } from './follow-hosts.ts';
import { createServiceFollower, recheckMs } from './follow-services.ts';
import { type InventoryChange, type JointWrite, loadInventory } from './inventory.ts';
import { type DataRecord, holdsLocalData } from './record.ts';
import { createHostScanner, type RecordFilter } from './scan-hosts.ts';
import {
  type CompletedMove,
  findStaleCopy,
  isRescuedBy,
  isStaleCopy,
  type StaleCopy,
  toMoveChange,
} from './stale-copies.ts';

export type DataTracker = Awaited<ReturnType<typeof createDataTracker>>;

const minIntervalMs = 200;
const minScanIntervalMs = 1_000;
/** After this time, a preview uses the records as they are, and the scan continues in the background. */
const refreshTimeoutMs = 3_000;
/** A protected cluster refuses to drop an anonymous volume that may have been filled, so it waits this much longer. */
const measurementTimeoutMs = 20_000;

export const createDataTracker = async (
  options: ResourceDeps &
    Pick<Platform, 'db' | 'clock' | 'log'> & {
      clusters: Clusters;
      state: SwarmState;
      agentConnections: AgentConnections;
    },
) => {
  const { hosts, clusters, state, db, clock, log } = options;
  const inventory = await loadInventory(db);
  const onError = (err: unknown): void => log.error({ err }, 'the inventory of data was not updated');
  const followLoop = createLoop({ intervalMs: recheckMs, minIntervalMs, onError, clock });
  const scanLoop = createLoop({ intervalMs: recheckMs, minIntervalMs: minScanIntervalMs, onError, clock });
  const limit = createConcurrencyLimit(1);
  const exclusively = <Result>(work: () => Promise<Result>): Promise<Result | undefined> =>
    limit(async () => (followLoop.signal.aborted ? undefined : work()));
  const update = (compute: () => InventoryChange) => exclusively(() => inventory.apply(compute()));
  const deps = { ...options, inventory, update };
  const [follower, scanner] = [createServiceFollower(deps), createHostScanner(deps)];
  const { wake } = followLoop;
  const unsubscribe = state.onChange(wake);
  clusters.onForgotten(wake);
  hosts.onChange((host, before) => host.memberships !== before?.memberships && wake());

  const listReadableClusters = (): Cluster[] =>
    clusters.list().filter(({ id, readError }) => !readError && state.readAt(id).tasks !== null);
  let dataTaskIds = new Set<string>();
  /**
   * Only a scan records the volumes of a global service, and tells a volume from a later one of its name. The node may
   * fail, or the volume be deleted, before the next regular scan.
   */
  const scanNewDataTasks = (): void => {
    const ids = listReadableClusters().flatMap((cluster) => {
      const homes = inventory.listHomes(cluster.id);
      return state
        .services(cluster.id)
        .filter(
          ({ id, mode, mounts }) =>
            homes.has(id) || (mode === 'GLOBAL' && mounts.length > 0 && protectsData(cluster)),
        )
        .flatMap((service) => state.tasks(cluster.id, service.id))
        .flatMap((task) => (task.state === 'RUNNING' ? task.id : []));
    });
    if (ids.some((id) => !dataTaskIds.has(id))) scanLoop.wake();
    dataTaskIds = new Set(ids);
  };
  const followChanges = async (): Promise<void> => {
    await followHosts(deps);
    for (const cluster of listReadableClusters()) await follower.examineCluster(cluster);
    scanNewDataTasks();
  };

  /** The anonymous volumes that were empty, and whose new measurement is overdue, by record id with their scan. */
  const unmeasured = new Map<string, Promise<void>>();
  const endsWithin = (work: Promise<void>, ms: number): Promise<boolean> => {
    const finished = new AbortController();
    const timeout = clock.delay(clock.workTimeoutMs(ms), finished.signal).then(() => false);
    return Promise.race([work.then(() => true), timeout]).finally(() => finished.abort());
  };

  /** Reads the volumes of these nodes now. */
  const refresh = async (
    clusterId: string,
    nodes: readonly NodeObservation[],
    shouldMeasure: RecordFilter,
  ): Promise<void> => {
    if (nodes.length === 0) return;
    const pendingIds = new Set(nodes.map(({ id }) => id));
    const scan = async (): Promise<void> => {
      // A host that has just joined brings its records with it. Nodes without a host need not wait for that.
      if (nodes.some(({ id }) => !scanner.knowsNode(id) && hosts.findByMember(id)))
        await exclusively(() => followHosts(deps)).catch(ignoreFailure);
      await startInSlices(nodes, async (node) => {
        await scanner.scanNode(clusterId, node, shouldMeasure);
        pendingIds.delete(node.id);
      });
    };
    const scanning = scan();
    if (await endsWithin(scanning, refreshTimeoutMs)) return;
    const listUnconfirmed = (): DataRecord[] =>
      [...pendingIds]
        .flatMap((id) => inventory.listOnNode(id))
        .filter((record) => record.taskId !== null && record.isEmpty === true && shouldMeasure(record));
    const waitsLonger = protectsData(clusters.find(clusterId)) && listUnconfirmed().length > 0;
    if (waitsLonger && (await endsWithin(scanning, measurementTimeoutMs))) return;
    const ids = listUnconfirmed().map(({ id }) => id);
    for (const id of ids) unmeasured.set(id, scanning);
    const forget = (): void => {
      for (const id of ids) if (unmeasured.get(id) === scanning) unmeasured.delete(id);
    };
    scanning.then(forget, forget);
  };

  /** Returns one record for each volume or folder: that of the last service that used it. */
  const listOnNode = (nodeId: string): DataRecord[] => {
    const getRank = (record: DataRecord): number =>
      Number(record.serviceId !== null) +
      Number(hasService(state, record)) +
      Number(record.move !== null) +
      3 * Number(isStaleCopy(record));
    const ranked = inventory.listOnNode(nodeId).sort((a, b) => getRank(a) - getRank(b));
    return [...new Map(ranked.map((record) => [record.source, record])).values()];
  };

  /** Returns the anonymous volumes of running tasks by service id, without the empty ones. */
  const listAnonymousData = (clusterId: string): Map<string, DataRecord[]> => {
    const byService = new Map<string, DataRecord[]>();
    for (const stored of inventory.listInCluster(clusterId)) {
      const record = stored.isEmpty && unmeasured.has(stored.id) ? { ...stored, isEmpty: null } : stored;
      const { serviceId, taskId, isEmpty } = record;
      if (serviceId === null || taskId === null || isEmpty) continue;
      const task = state.tasks(clusterId, serviceId).find(({ id }) => id === taskId);
      if (!task || hasNotEnded(task)) byService.set(serviceId, [...(byService.get(serviceId) ?? []), record]);
    }
    return byService;
  };

  return {
    listHomes: inventory.listHomes,
    listInCluster: inventory.listInCluster,
    listOfService: inventory.listOfService,
    listVanished: inventory.listVanished,
    listOnNode,
    /** Returns the data that only this node has, that of services first. */
    listStoredData: (nodeId: string): DataRecord[] =>
      listOnNode(nodeId)
        .filter(holdsLocalData)
        .sort((a, b) => Number(!a.serviceId) - Number(!b.serviceId) || (a.source < b.source ? -1 : 1)),
    listAnonymousData,
    /** Like `listAnonymousData`, after reading these nodes. */
    readAnonymousData: async (clusterId: string, nodes: readonly NodeObservation[]) => {
      await refresh(clusterId, nodes, ({ taskId, isExempt }) => taskId !== null && !isExempt);
      return listAnonymousData(clusterId);
    },
    /** Like `listInCluster`, after measuring the data of these mounts on these nodes. */
    readDataRecords: async (
      clusterId: string,
      nodes: readonly NodeObservation[],
      mounts: readonly { source: string }[],
    ): Promise<readonly DataRecord[]> => {
      const prefixes = mounts.map(({ source }) => source.split('{{')[0] ?? '');
      await refresh(clusterId, nodes, ({ source }) => prefixes.some((prefix) => source.startsWith(prefix)));
      return inventory.listInCluster(clusterId);
    },
    refresh,
    /** Records the places of the cached tasks now, instead of a moment after they have changed. */
    followServices: (): Promise<void> => exclusively(followChanges),
    /** Reads the volumes of a node that has just joined, without the time limit of `refresh`. @throws Failure */
    scanNewNode: async (clusterId: string, node: NodeObservation): Promise<void> => {
      await exclusively(() => followHosts(deps)).catch(ignoreFailure);
      await scanner.scanNewNode(clusterId, node);
    },
    isScanned: scanner.isScanned,
    isScanFailing: scanner.isFailing,
    /** Reads only the nodes on which these tasks may have anonymous data that the inventory lacks. */
    refreshTasks: (cluster: Cluster, tasks: readonly Task[]): Promise<void> => {
      const running = tasks.filter((task) => task.state === 'RUNNING');
      const taskIds = new Set<string | null>(running.map(({ id }) => id));
      const mayBeEmpty: RecordFilter = ({ taskId, isEmpty }) => taskIds.has(taskId) && isEmpty !== false;
      const outdated = [
        ...running.filter((task) => !scanner.isScanned(task)),
        ...inventory.listInCluster(cluster.id).filter(mayBeEmpty),
      ];
      const nodes = new Set(outdated.flatMap(({ nodeId }) => cluster.nodes.get(nodeId ?? '') ?? []));
      return refresh(cluster.id, [...nodes], mayBeEmpty);
    },
    listLostData: follower.listLostData,
    acceptMove: (cluster: Cluster, serviceId: string): Promise<void> =>
      limit(() => follower.acceptMove(cluster, serviceId)).then(wake),
    giveUpMissingData: (clusterId: string, serviceName: string): Promise<void> =>
      limit(() => follower.giveUpMissingData(clusterId, serviceName)),
    /**
     * Makes the target the home of the data, and its source a stale copy.
     * @param joint is written in the same transaction. If this rejects, neither was stored.
     */
    recordMove: (move: CompletedMove, joint?: JointWrite): Promise<void> =>
      limit(() => {
        const { saved = [], removed = [] } = toMoveChange(
          inventory.listInCluster(move.clusterId),
          move,
          clock.now(),
        );
        const rescued = inventory.listVanished(move.clusterId).filter((record) => isRescuedBy(move, record));
        return inventory.apply({ saved, removed: [...removed, ...rescued] }, joint);
      }).then(wake),
    /** The record outlasts its volume until the next scan, which `refresh` starts. */
    findStaleCopy: (nodeId: string, source: string): StaleCopy | undefined =>
      findStaleCopy(inventory.listOnNode(nodeId), { nodeId, source }),
    /** Gives up the volumes that Skep itself has deleted. follow-services.ts drops a home that its replica has left. */
    forgetVolumes: (hostId: string, names: readonly string[]): Promise<void> =>
      update(() => ({
        removed: inventory
          .listAll()
          .filter(
            (record) => record.hostId === hostId && record.move === null && names.includes(record.source),
          ),
      })),
    /**
     * Gives up the data that these services have on a node, so that the places where they run next become their homes.
     * @returns the names of the services that had data there.
     */
    giveUpData: (nodeId: string, serviceNames: readonly string[]): Promise<string[]> =>
      exclusively(() => follower.giveUpData(nodeId, serviceNames))
        .then((names) => names ?? [])
        .finally(wake),
    onChange: inventory.onChange,
    start: (): void => {
      followLoop.start(() => exclusively(followChanges));
      scanLoop.start(() => scanner.scanDueNodes(listReadableClusters()));
    },
    /** Waits for the write in progress, but not for the responses to a scan. */
    stop: async (): Promise<void> => {
      unsubscribe();
      void scanLoop.stop();
      await Promise.all([followLoop.stop(), limit(async () => undefined)]);
    },
  };
};
