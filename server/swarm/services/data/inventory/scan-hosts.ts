// Reads the volumes of hosts into the inventory, and measures which of them are empty.
import type { AgentConnection, AgentConnections } from '../../../../hosts/agents/agent-connections.ts';
import type { Host } from '../../../../hosts/host.ts';
import { createConcurrencyLimit } from '../../../../platform/concurrency-limit.ts';
import { Failure } from '../../../../platform/failure.ts';
import type { Platform } from '../../../../platform/platform.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { type ResourceDeps, readNodeResources } from '../../../nodes/impact/read-resources.ts';
import { isRunning, type Task } from '../../../tasks/tasks.ts';
import type { SwarmState } from '../../state.ts';
import { mayReachCopy } from './follow-hosts.ts';
import type { Inventory, InventoryChange } from './inventory.ts';
import { isAnonymousVolume, isMounted, mergeScan } from './merge-scan.ts';
import type { DataRecord } from './record.ts';
import { isExpectedVolume } from './vanished-volumes.ts';

type Deps = ResourceDeps &
  Pick<Platform, 'clock' | 'log'> & {
    agentConnections: AgentConnections;
    state: SwarmState;
    inventory: Inventory;
    /** Computes and stores a change while no other one runs. */
    update(compute: () => InventoryChange): Promise<void>;
  };

/** Selects the volumes for which a measurement is worth its cost: the engine walks all volumes of the host. */
export type RecordFilter = (record: DataRecord) => boolean;

const listTimeoutMs = 10_000;
const measureTimeoutMs = 900_000;
/** A host whose tasks have not changed is scanned at this interval. */
const rescanMs = 600_000;
/** A new task may need this long to write to its anonymous volume. */
const firstWriteMs = 120_000;
/** Background measurements take at most one part in this many of a host's time. */
const pauseFactor = 100;
const maxConcurrentScans = 8;
const scanTimePrecisionMs = 60_000;
/** Scans also fail while a machine goes away, until Skep notices that. This is longer. */
const maxFailingMs = 60_000;

export const createHostScanner = (deps: Deps) => {
  const { hosts, commands, state, inventory, update, clock, log } = deps;
  /** The last background scan of each node, with the tasks that ran before it. */
  const lastScans = new Map<string, { taskIds: ReadonlySet<string>; atMs: number }>();
  /** The earliest time of the next background measurement, by node id. */
  const measureAfterMs = new Map<string, number>();
  /** The end of the latest measurement, by node id. These promises never reject, and retain no result. */
  const lastMeasurements = new Map<string, Promise<unknown>>();
  /**
   * The ephemeral hosts whose last scan has failed although they were there, by node id. `connection` is that of the
   * agent since `sinceMs`, and null if the host has been away since.
   */
  const failures = new Map<string, { sinceMs: number; connection: AgentConnection | null }>();
  const limit = createConcurrencyLimit(maxConcurrentScans);

  const logUnexpected = (err: unknown): null => {
    if (!(err instanceof Failure)) log.error({ err }, 'the volumes of a host were not scanned');
    return null;
  };
  const findHost = (nodeId: string, command: string): Host | null => {
    const host = mayReachCopy(deps, nodeId) ? null : hosts.findByNode(nodeId);
    return host?.status === 'CONNECTED' && host.report?.allow.includes(command) ? host : null;
  };

  /** Skep removes an ephemeral host only if it knows its volumes, and must still know that after a restart. */
  const recordScan = async ({ id, isEphemeral, volumesReadAt }: Host): Promise<void> => {
    const now = clock.now();
    if (isEphemeral && now.getTime() - (volumesReadAt?.getTime() ?? 0) >= scanTimePrecisionMs)
      await hosts.change(id, { volumesReadAt: now });
  };

  /** Returns the running tasks of the services that have a home on this node. */
  const listTasksAtHome = (clusterId: string, nodeId: string): Task[] => {
    const homes = inventory.listOnNode(nodeId).filter(({ role }) => role === 'HOME');
    return [...new Set(homes.map(({ serviceId }) => serviceId ?? ''))]
      .flatMap((id) => state.tasks(clusterId, id))
      .filter((task) => task.nodeId === nodeId && isRunning(task));
  };

  /** @returns the records that may be empty, or null if the host cannot be read. */
  const listVolumes = async (clusterId: string, node: NodeObservation): Promise<DataRecord[] | null> => {
    const host = findHost(node.id, 'ReadVolumes');
    if (!host) return null;
    const listVanished = (): DataRecord[] =>
      inventory.listVanished(clusterId).filter(({ nodeId }) => nodeId === node.id);
    const earlier = [...inventory.listOnNode(node.id), ...listVanished()];
    const earlierTaskIds = new Set(listTasksAtHome(clusterId, node.id).map(({ id }) => id));
    const { volumes } = await commands.read(host.id, { kind: 'ReadVolumes' }, listTimeoutMs);
    if (volumes.length + earlier.length === 0) return recordScan(host).then(() => []);
    const names = volumes.map(({ name }) => name).filter((name) => !isAnonymousVolume(name));
    const paths = earlier.filter(({ kind }) => kind === 'BIND').map(({ source }) => source);
    const resources =
      names.length + paths.length > 0
        ? await readNodeResources(deps, node.id, { volumes: names, paths, images: [] })
        : null;
    const earlierIds = new Set(earlier.map(({ id }) => id));
    const expectedIds = new Set(earlier.filter(isExpectedVolume).map(({ id }) => id));
    const tasks = listTasksAtHome(clusterId, node.id).filter(({ id }) => earlierTaskIds.has(id));
    const scan = {
      clusterId,
      node,
      hostId: host.id,
      volumes,
      resources,
      earlierIds,
      expectedIds,
      tasks,
      now: clock.now(),
    };
    await update(() =>
      mergeScan(state, { records: inventory.listOnNode(node.id), vanished: listVanished() }, scan),
    );
    await recordScan(host);
    // A named volume counts as data while it is mounted, because it was declared to be written to.
    const unmounted = new Set(volumes.filter((volume) => !isMounted(volume)).map(({ name }) => name));
    return inventory
      .listOnNode(node.id)
      .filter(({ role, isEmpty, isShared }) => role !== 'STALE' && isEmpty !== false && !isShared)
      .filter(({ role, source }) => role === 'ANONYMOUS' || unmounted.has(source));
  };

  /** The volumes of an ephemeral host become unknown if its scans keep failing. Separate outages do not add up. */
  const recordFailure = async ({ id, status }: NodeObservation): Promise<void> => {
    const host = hosts.findByNode(id);
    if (!host?.isEphemeral) return;
    const earlier = failures.get(id);
    const connection = deps.agentConnections.get(host.id);
    if (!connection || host.status !== 'CONNECTED' || status.state !== 'READY') {
      if (earlier) earlier.connection = null;
      return;
    }
    const sinceMs = earlier?.connection === connection ? earlier.sinceMs : clock.monotonicMs();
    failures.set(id, { sinceMs, connection });
    if (host.volumesReadAt !== null && clock.monotonicMs() - sinceMs >= maxFailingMs)
      await hosts.change(host.id, { volumesReadAt: null });
  };

  const tryListVolumes = async (clusterId: string, node: NodeObservation): Promise<DataRecord[] | null> => {
    const records = await listVolumes(clusterId, node).catch(logUnexpected);
    if (records) failures.delete(node.id);
    else await recordFailure(node).catch(logUnexpected);
    return records;
  };

  const measure = async (nodeId: string, records: readonly DataRecord[]): Promise<void> => {
    // An agent shares a running measurement with later requests, which would miss what was written since its start.
    await lastMeasurements.get(nodeId);
    const host = findHost(nodeId, 'ReadDisk');
    if (!host) return;
    const startMs = clock.monotonicMs();
    measureAfterMs.set(nodeId, Number.POSITIVE_INFINITY);
    const measurement = commands
      .read(host.id, { kind: 'ReadDisk' }, measureTimeoutMs)
      .finally(() => measureAfterMs.set(nodeId, startMs + pauseFactor * (clock.monotonicMs() - startMs)));
    lastMeasurements.set(
      nodeId,
      measurement.then(
        () => null,
        () => null,
      ),
    );
    const { volumes } = await measurement;
    const empty = new Set(volumes.filter(({ bytes }) => bytes === 0).map(({ name }) => name));
    const listed = new Map(records.map((record) => [record.id, record]));
    // A record that has changed since the listing may be in use again, so only a result with data still applies.
    const isApplicable = (record: DataRecord): boolean =>
      empty.has(record.source) ? listed.get(record.id) === record : listed.has(record.id);
    await update(() => ({
      saved: inventory
        .listOnNode(nodeId)
        .filter(isApplicable)
        .map((record) => ({
          ...record,
          isEmpty: empty.has(record.source),
          ...(record.serviceId === null && !empty.has(record.source) && { wasFilled: true as const }),
        })),
    }));
  };

  const isScanned = ({ id, nodeId }: Task): boolean => lastScans.get(nodeId ?? '')?.taskIds.has(id) ?? false;

  /** The first scan follows a start at once, so it can precede the task's home, or its first write. */
  const hasUnsettledRecords = (clusterId: string, nodeId: string): boolean => {
    const newTaskIds = listTasksAtHome(clusterId, nodeId)
      .filter(({ updatedAt }) => clock.now().getTime() - Date.parse(updatedAt) < firstWriteMs)
      .map(({ id }) => id);
    return inventory
      .listOnNode(nodeId)
      .some((record) =>
        record.taskId === null
          ? isExpectedVolume(record) && !record.identity
          : record.isEmpty && !record.isExempt && newTaskIds.includes(record.taskId),
      );
  };

  const scanIfDue = async (
    clusterId: string,
    node: NodeObservation,
    tasks: readonly Task[],
  ): Promise<void> => {
    const [last, atMs] = [lastScans.get(node.id), clock.monotonicMs()];
    const isCurrent =
      last?.taskIds.size === tasks.length && tasks.every(isScanned) && atMs - last.atMs < rescanMs;
    if (isCurrent && !failures.has(node.id) && !hasUnsettledRecords(clusterId, node.id)) return;
    const records = await tryListVolumes(clusterId, node);
    if (!records) return;
    lastScans.set(node.id, { taskIds: new Set(tasks.map(({ id }) => id)), atMs });
    const isNeeded = records.some(
      ({ isEmpty, isExempt, taskId }) => !isExempt && (isEmpty === null || taskId),
    );
    if (isNeeded && atMs >= (measureAfterMs.get(node.id) ?? atMs))
      void measure(node.id, records).catch(logUnexpected);
  };

  return {
    /** Whether the inventory has the volumes of this running task. */
    isScanned,
    /** Whether the last scan of an ephemeral host has failed although it was there. */
    isFailing: (nodeId: string): boolean => failures.has(nodeId),
    knowsNode: (nodeId: string): boolean => lastScans.has(nodeId),
    /** Never rejects. A host that cannot be read keeps its records. */
    scanNode: async (
      clusterId: string,
      node: NodeObservation,
      shouldMeasure: RecordFilter,
    ): Promise<void> => {
      const records = await tryListVolumes(clusterId, node);
      if (records?.some(shouldMeasure)) await measure(node.id, records).catch(logUnexpected);
    },
    /**
     * Resolves when the volumes are listed, and measures them in the background.
     * @throws Failure if the host does not list them, although its agent allows that.
     */
    scanNewNode: async (clusterId: string, node: NodeObservation): Promise<void> => {
      const records = await listVolumes(clusterId, node);
      if (records?.some(({ isExempt }) => !isExempt)) void measure(node.id, records).catch(logUnexpected);
    },
    /** Scans the nodes whose tasks have changed, or whose last scan is old. */
    scanDueNodes: async (clusters: readonly Cluster[]): Promise<void> => {
      for (const byNode of [lastScans, measureAfterMs, lastMeasurements, failures])
        for (const id of byNode.keys()) if (!hosts.findByNode(id)) byNode.delete(id);
      for (const { id, nodes } of clusters) {
        const running = new Map([...nodes.keys()].map((nodeId): [string, Task[]] => [nodeId, []]));
        await mapInSlices(state.services(id), (service) => {
          for (const task of state.tasks(id, service.id))
            if (task.state === 'RUNNING') running.get(task.nodeId ?? '')?.push(task);
        });
        await Promise.all(
          [...nodes.values()].map((node) => limit(() => scanIfDue(id, node, running.get(node.id) ?? []))),
        );
      }
    },
  };
};
