// What is to be read again of a cluster, by what agents hear and by what becomes of its nodes.
import type { Notice } from '../../../protocol/messages.ts';
import type { Clock } from '../../../shared/clock.ts';
import type { Host } from '../../hosts/host.ts';
import { createWakeSignal } from '../../platform/wake-signal.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { KillCache } from '../nodes/out-of-memory.ts';
import type { WritableSwarmState } from '../services/state.ts';
import { isObjectKind, type ObjectKind, objectKinds } from './object.ts';

/** Since the last read. `services`: that changed; `restless`: whose tasks may have. */
type Named = { kinds: Set<ObjectKind>; services: Set<string>; restless: Set<string> };

const nothing = (): Named => ({ kinds: new Set(), services: new Set(), restless: new Set() });

export type Hints = ReturnType<typeof createHints>;

export const createHints = ({
  clusterId,
  state,
  kills,
  clock,
}: {
  clusterId: string;
  state: WritableSwarmState;
  kills: KillCache;
  clock: Clock;
}) => {
  const wakeSignal = createWakeSignal(clock);
  let named = nothing();
  const states = new Map<string, string>();

  const stir = (nodeId: string): void => {
    for (const task of state.tasks(clusterId))
      if (task.nodeId === nodeId && task.serviceId) named.restless.add(task.serviceId);
  };
  const ring = (): void => {
    if (named.kinds.size + named.services.size + named.restless.size > 0) wakeSignal.wake();
  };
  return {
    wakeSignal,
    /** What was named since this was called last. */
    take: (): Named => {
      const taken = named;
      named = nothing();
      return taken;
    },
    /** An agent heard something of its swarm or of its own containers, or may have missed it. */
    hear: ({ report }: Host, { gap, objects, services, containers }: Notice): void => {
      const nodeId = report?.swarm?.nodeId ?? null;
      for (const event of containers) {
        if (event.action === 'oom') kills.record(event.task, true);
        state.happened(clusterId, nodeId, event);
        named.restless.add(event.service);
      }
      if (gap && nodeId) stir(nodeId);
      // Only managers know the id of their cluster, and only they hear of its objects.
      const isOfManager = report?.swarm?.clusterId != null;
      // Agents of earlier versions do not say which services.
      for (const kind of gap && isOfManager ? objectKinds : objects)
        if (isObjectKind(kind) && (gap || kind !== 'SERVICE' || services.length === 0)) named.kinds.add(kind);
      for (const id of services) named.services.add(id);
      ring();
    },
    /** A node that is lost, or back, says nothing of its tasks. */
    nodesSeen: (nodes: Cluster['nodes']): void => {
      for (const [id, { status }] of nodes) {
        const before = states.get(id);
        states.set(id, status.state);
        if (before !== undefined && before !== status.state) stir(id);
      }
      ring();
    },
  };
};
