// Finds the nodes whose pins need a check, from the engine's events and from a periodic list of all nodes.
import { getErrorMessage } from '../../shared/error-message.ts';
import type { EngineEvent } from '../engine/engine-schemas.ts';
import { createNodeChecker, type NodeChecker, type Trigger } from './node-checker.ts';
import type { OrderStore, PinHoldOrder } from './order.ts';
import { toPinnedNode } from './read.ts';
import type { PinWriteDeps } from './write.ts';

/** Events are lossy. */
const sweepIntervalMs = 30_000;
const sweepDelayMs = 500;
/** When more nodes without pins change at once, one list is cheaper. */
const maxConcurrentReads = 8;

export function watchPins({ orders, ...deps }: PinWriteDeps & { orders: OrderStore }) {
  const { engine, clock, log } = deps;
  /** The nodes of the order's swarm. It is empty unless the last sweep found this host to be the order's manager. */
  const checkers = new Map<string, NodeChecker>();
  /** What the next sweep hands to the nodes with pins. */
  let hasGap = false;
  const downNodeIds = new Set<string>();
  let activeReads = 0;
  let isSweepScheduled = false;
  let isStopped = false;

  const getOrder = (): PinHoldOrder | undefined => {
    const order = orders.get();
    return isStopped || order?.refusal === 'clone' ? undefined : order;
  };

  const addChecker = (nodeId: string): NodeChecker => {
    const checker: NodeChecker = createNodeChecker(
      { ...deps, getOrder: () => (checkers.get(nodeId) === checker ? getOrder() : undefined) },
      nodeId,
    );
    checkers.set(nodeId, checker);
    return checker;
  };

  const sweep = async (): Promise<void> => {
    const order = getOrder();
    if (!order) return;
    try {
      const { Swarm } = await engine.info();
      const isManager = Swarm.NodeID === order.nodeId && Swarm.ControlAvailable;
      // An engine that starts or waits for its unlock key sends no event when its node is up.
      if (!['active', 'inactive'].includes(Swarm.LocalNodeState)) scheduleSweep();
      const nodes = isManager ? (await engine.nodes()).map(toPinnedNode) : [];
      const ids = new Set(nodes.map(({ node }) => node.ID));
      for (const id of checkers.keys()) if (!ids.has(id)) checkers.delete(id);
      for (const { node, serviceNames } of nodes) {
        const checker = checkers.get(node.ID) ?? addChecker(node.ID);
        const trigger: Trigger | undefined = downNodeIds.has(node.ID) ? 'event' : hasGap ? 'gap' : undefined;
        if (serviceNames.length > 0) void checker.check(trigger);
      }
      downNodeIds.clear();
      if (isManager) hasGap = false;
    } catch (error) {
      log.debug({ error: getErrorMessage(error) }, 'the nodes with pins could not be listed');
      scheduleSweep();
    }
  };

  const scheduleSweep = (): void => {
    if (isSweepScheduled) return;
    isSweepScheduled = true;
    clock.after(sweepDelayMs, () => {
      isSweepScheduled = false;
      void sweep();
    });
  };

  const onNodeEvent = ({ ID: id, Attributes }: EngineEvent['Actor']): void => {
    const trigger = Attributes['state.new'] === 'down' ? 'event' : undefined;
    const checker = checkers.get(id);
    if (checker && (checker.getServiceNames().length > 0 || activeReads < maxConcurrentReads)) {
      activeReads += 1;
      void checker.check(trigger).finally(() => {
        activeReads -= 1;
      });
      return;
    }
    if (trigger) downNodeIds.add(id);
    scheduleSweep();
  };

  const stopSweeps = clock.every(sweepIntervalMs, () => void sweep());

  return {
    onEvent: ({ Type: type, Actor: actor }: EngineEvent): void => {
      if (!getOrder()) return;
      if (type === 'node') onNodeEvent(actor);
      if (type !== 'service') return;
      const name = actor.Attributes.name?.toLowerCase() ?? '';
      for (const checker of checkers.values())
        if (checker.getServiceNames().includes(name)) void checker.check('update');
    },
    /** Call it when events may have been missed or ignored. */
    onGap: (): void => {
      hasGap = true;
      void sweep();
    },
    stop: (): void => {
      isStopped = true;
      stopSweeps();
    },
  };
}
