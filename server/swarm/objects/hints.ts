// Collects what must be read again in a cluster, based on agents' events and on changes of node state.
import type { Notice } from '../../../protocol/messages.ts';
import type { Host } from '../../hosts/host.ts';
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';
import type { WritableSwarmState } from '../services/state.ts';
import type { KillCache } from '../tasks/out-of-memory.ts';
import { isObjectKind, type ObjectKind, objectKinds } from './object.ts';

/** Accumulated since the last read. `services` have changed, and `taskServices` may have changed tasks. */
type PendingReads = { kinds: Set<ObjectKind>; services: Set<string>; taskServices: Set<string> };

const createPendingReads = (): PendingReads => ({
  kinds: new Set(),
  services: new Set(),
  taskServices: new Set(),
});

export type ReadHints = ReturnType<typeof createReadHints>;

export const createReadHints = ({
  clusterId,
  state,
  kills,
  wake,
}: {
  clusterId: string;
  state: WritableSwarmState;
  kills: KillCache;
  /** Called when there is something to read. */
  wake: () => void;
}) => {
  let pending = createPendingReads();
  const nodeStates = new Map<string, ObservedNode>();

  const markedNodes = new Set<string | null>();
  /** Agents reconnect in batches of hundreds, so one pass over the tasks serves all nodes of a batch. */
  const markNodeTasks = (nodeId: string): void => {
    if (markedNodes.size === 0) queueMicrotask(flushMarkedNodes);
    markedNodes.add(nodeId);
  };
  const flushMarkedNodes = (): void => {
    for (const task of state.tasks(clusterId))
      if (markedNodes.has(task.nodeId) && task.serviceId) pending.taskServices.add(task.serviceId);
    markedNodes.clear();
    wakeIfPending();
  };
  const wakeIfPending = (): void => {
    if (pending.kinds.size + pending.services.size + pending.taskServices.size > 0) wake();
  };
  return {
    /** Returns and clears what has accumulated since the last call. */
    take: (): PendingReads => {
      const taken = pending;
      pending = createPendingReads();
      return taken;
    },
    /**
     * Handles an agent's events about its swarm or its own containers, or its report that it may have missed
     * some.
     */
    onNotice: ({ report }: Host, { gap, objects, services, containers }: Notice): void => {
      const nodeId = report?.swarm?.nodeId ?? null;
      for (const event of containers) {
        if (event.action === 'oom') kills.record(event.task, true);
        state.happened(clusterId, nodeId, event);
        pending.taskServices.add(event.service);
      }
      if (gap && nodeId) markNodeTasks(nodeId);
      // Only managers know their cluster's id, and only they receive events about its objects.
      const isManager = report?.swarm?.clusterId != null;
      // Older agents do not report which services changed.
      for (const kind of gap && isManager ? objectKinds : objects)
        if (isObjectKind(kind) && (gap || kind !== 'SERVICE' || services.length === 0))
          pending.kinds.add(kind);
      for (const id of services) pending.services.add(id);
      wakeIfPending();
    },
    /** There are no task events when a node goes down, comes back or is activated, so its tasks are read again. */
    onNodes: (nodes: Cluster['nodes']): void => {
      for (const [id, node] of nodes) {
        const before = nodeStates.get(id);
        nodeStates.set(id, node);
        if (!before) continue;
        const isActivated = before.availability !== 'ACTIVE' && node.availability === 'ACTIVE';
        if (isActivated || before.status.state !== node.status.state) markNodeTasks(id);
      }
      if (nodeStates.size > nodes.size)
        for (const id of nodeStates.keys()) if (!nodes.has(id)) nodeStates.delete(id);
      wakeIfPending();
    },
  };
};
