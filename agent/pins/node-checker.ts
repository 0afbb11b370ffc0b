// Holds and releases the pins of one node, and checks it again for as long as that can become necessary.
import { setTimeout as delay } from 'node:timers/promises';
import { getErrorMessage } from '../../shared/error-message.ts';
import { isPinHeld } from '../../shared/service-pins.ts';
import { hasCode } from '../commands/failure.ts';
import { retryOnConflict } from '../engine/retry-on-conflict.ts';
import type { PinHoldOrder } from './order.ts';
import { getMaxStopMs, isOldWriter, type PinFacts, planPin } from './plan.ts';
import { type PinnedNode, readNodeTasks, readServiceFacts, toPinnedNode } from './read.ts';
import { type PinWriteDeps, writePins } from './write.ts';

/** Why the node's tasks need a look. `update` is an event of a service that is pinned to the node. */
export type Trigger = NonNullable<PinFacts['downEvidence']> | 'update';

export type NodeChecker = ReturnType<typeof createNodeChecker>;

/** Swarm changes the tasks shortly after an event. Checks are counted, because a loaded engine delays them too. */
const checkCounts: Record<Trigger, number> = { event: 12, gap: 5, update: 10 };
const minPollMs = 50;
const maxPollMs = 500;
/** This and the next delay use real time. */
const maxOrchestratorWaitMs = 100;
const orchestratorPollMs = 10;

/** @param getOrder returns the order while it applies to this engine. */
export function createNodeChecker(
  deps: PinWriteDeps & { getOrder: () => PinHoldOrder | undefined },
  nodeId: string,
) {
  const { engine, clock, log, getOrder } = deps;
  let serviceNames: readonly string[] = [];
  const remainingChecks: Record<Trigger, number> = { event: 0, gap: 0, update: 0 };
  /** By service name, on the monotonic clock. */
  let heldSince = new Map<string, number>();
  let stoppingSince = new Map<string, number>();
  /** The old tasks that have outlasted their grace period during a hold. Only a user releases a pin beside one. */
  let stuckTaskIds = new Set<string>();
  let isWatching = false;
  let pollMs = minPollMs;
  let cancelPoll = (): void => {};
  let hasFailed = false;

  const write = async (
    { node }: PinnedNode,
    action: 'hold' | 'release',
    services: string[],
  ): Promise<void> => {
    const order = getOrder();
    if (!order || services.length === 0 || (action === 'hold' && order.refusal)) return;
    await writePins(deps, node, { cluster: order.cluster, action, services });
  };

  /**
   * A hold that comes before Swarm has given the tasks up makes it reject them, and the managers then never learn when
   * they stop. That only delays the release, so the wait is short.
   */
  const waitForOrchestrator = async (): Promise<void> => {
    const timeout = AbortSignal.timeout(maxOrchestratorWaitMs);
    const poll = async (): Promise<void> => {
      while (
        !timeout.aborted &&
        (await readNodeTasks(engine, nodeId)).some(
          (task) => task.desiredState === 'running' && task.state === 'running',
        )
      )
        await delay(orchestratorPollMs);
    };
    await Promise.race([poll().catch(() => {}), delay(maxOrchestratorWaitMs)]);
  };

  /** @returns whether to check again. */
  const checkTasks = async (pinned: PinnedNode, heldNames: string[]): Promise<boolean> => {
    const downEvidence = (['event', 'gap'] as const).find((trigger) => remainingChecks[trigger] > 0) ?? null;
    const nowMs = clock.monotonicMs();
    const retain = (times: Map<string, number>, names: string[]): Map<string, number> =>
      new Map(names.map((name) => [name, times.get(name) ?? nowMs]));
    heldSince = retain(heldSince, pinned.state === 'ready' ? heldNames : []);
    const getFacts = await readServiceFacts(engine, nodeId, heldNames);
    const listOldTaskIds = (name: string): string[] =>
      getFacts(name)
        .tasks.filter(isOldWriter)
        .map(({ id }) => id);
    const isOverdue = (name: string): boolean =>
      nowMs - (heldSince.get(name) ?? nowMs) >= getMaxStopMs(getFacts(name));
    stuckTaskIds = new Set(
      pinned.serviceNames.flatMap((name) =>
        listOldTaskIds(name).filter((id) => isOverdue(name) || stuckTaskIds.has(id)),
      ),
    );
    stoppingSince = retain(
      stoppingSince,
      pinned.serviceNames.filter((name) => !heldNames.includes(name) && listOldTaskIds(name).length > 0),
    );
    const decisions = pinned.serviceNames.map((name) =>
      planPin({
        ...getFacts(name),
        isHeld: heldNames.includes(name),
        isReleasedByUser: listOldTaskIds(name).some((id) => stuckTaskIds.has(id)),
        downEvidence,
        heldForMs: nowMs - (heldSince.get(name) ?? nowMs),
        stoppingForMs: nowMs - (stoppingSince.get(name) ?? nowMs),
      }),
    );
    const select = (decision: string): string[] =>
      pinned.serviceNames.filter((_, index) => decisions[index] === decision);
    // A write replaces the version that was read, so the other action waits for the next check.
    if (select('hold').length > 0) await write(pinned, 'hold', select('hold'));
    else if (pinned.state === 'ready') await write(pinned, 'release', select('release'));
    return decisions.some((decision) => decision !== 'none');
  };

  /** @returns whether to check again. */
  const checkOnce = async (): Promise<boolean> => {
    const pinned = toPinnedNode(await engine.node(nodeId));
    serviceNames = pinned.serviceNames;
    const heldNames = serviceNames.filter((name) => isPinHeld(pinned.node.Spec.Labels, name));
    const triggers = (['event', 'gap', 'update'] as const).filter((trigger) => remainingChecks[trigger] > 0);
    if (pinned.state === 'down' || serviceNames.length === 0) {
      heldSince.clear();
      stuckTaskIds.clear();
      const unheld = serviceNames.filter((name) => !heldNames.includes(name));
      if (unheld.length > 0) await waitForOrchestrator();
      await write(pinned, 'hold', unheld);
      for (const trigger of triggers) remainingChecks[trigger] = 0;
      return false;
    }
    if (!isWatching && heldNames.length + triggers.length === 0) return false;
    const isUndecided = await checkTasks(pinned, heldNames);
    for (const trigger of triggers) remainingChecks[trigger] = Math.max(0, remainingChecks[trigger] - 1);
    return isUndecided;
  };

  const runCheck = async (): Promise<void> => {
    cancelPoll();
    if (!getOrder()) return;
    try {
      isWatching = await retryOnConflict(checkOnce);
      hasFailed = false;
    } catch (error) {
      if (hasCode(error, 'NODE_NOT_FOUND') || hasCode(error, 'NOT_MANAGER') || hasCode(error, 'NOT_IN_SWARM'))
        return;
      if (!hasFailed)
        log.warn({ node: nodeId, error: getErrorMessage(error) }, 'the pins of a node could not be checked');
      hasFailed = true;
      isWatching = true;
    }
    if (!isWatching && Object.values(remainingChecks).every((count) => count === 0)) return;
    cancelPoll();
    cancelPoll = clock.after(pollMs, () => void runCheck());
    // A container starts within a few hundred milliseconds of the event, but may take minutes to stop.
    pollMs = Math.min(maxPollMs, pollMs * 1.2);
  };

  return {
    /** The node's pins at the last read. */
    getServiceNames: (): readonly string[] => serviceNames,
    /** Does not wait for a running check, which a lost leader can block for 20 seconds. It never rejects. */
    check: (trigger?: Trigger): Promise<void> => {
      if (trigger) remainingChecks[trigger] = checkCounts[trigger];
      // The node may have been Down between two checks.
      if (trigger === 'event' || trigger === 'gap') heldSince.clear();
      if (trigger === 'event') stuckTaskIds.clear();
      pollMs = minPollMs;
      return runCheck();
    },
  };
}
