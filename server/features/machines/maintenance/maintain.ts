// Maintains one node: drains it, waits for the go-ahead and its recovery, restores its availability and waits for
// its services. Each phase is stored before it starts, so that the same phase resumes after a server restart.

import type { Run } from '../../../operations/action.ts';
import { skipTarget } from '../../../operations/skip-targets.ts';
import { computeDeadline } from '../../../operations/wait.ts';
import { catchFailure, Failure, remedy } from '../../../platform/failure.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { removeAffinities } from '../../../swarm/drain/affinities.ts';
import { readBaseline, recordBaseline } from '../../../swarm/drain/baseline.ts';
import { planAndKeepData, startDrain } from '../../../swarm/drain/graceful.ts';
import { awaitEmpty } from '../../../swarm/nodes/empty.ts';
import { requireNodes } from '../../../swarm/nodes/plan.ts';
import { restoreAvailability } from '../../../swarm/nodes/restore-availability.ts';
import { retryRead } from '../../../swarm/services/temporary/remove-temporary.ts';
import { awaitGoAhead } from './await-go-ahead.ts';
import { recordNetwork, waitForPaths, waitForTables } from './await-network.ts';
import { recordOpenPorts } from './await-ports.ts';
import { waitForRecovery } from './await-recovery.ts';
import { getExpectedServices, waitForServices } from './await-services.ts';
import { recordDataHomes } from './data-homes.ts';
import { assertNoDataLeftBehind } from './data-left-behind.ts';
import type { MaintenanceDeps } from './deps.ts';
import { isRestartDisproved, recordRestartMarkers } from './detect-restart.ts';
import { guardLateNodes } from './late-nodes.ts';
import {
  hasTrafficSteps,
  restoreTraffic,
  waitForLoadBalancer,
  warnOfMissedReturnHook,
} from './load-balancer.ts';
import { addOutageAffinities } from './outage-affinities.ts';
import type { MaintainedNode, MaintenancePhase, MaintenancePlan } from './plan.ts';
import { formatRestartHint } from './restart-hint.ts';

/** The other nodes in progress may be why tasks fit nowhere, and the override would stop them. */
const withConcurrencyHint = ({ operation }: Run, failure: Failure): Failure =>
  failure.code === 'WORKLOAD_INCOMPLETE' &&
  operation.targets.filter(({ state }) => state === 'RUNNING').length > 1
    ? new Failure(
        failure.code,
        failure.message,
        remedy(
          'start the maintenance again for the remaining nodes, with maxUnavailable: 1',
          nextStep(
            'Start the maintenance again for the remaining nodes, one at a time',
            skep.rollOneAtATime(),
          ),
        ),
      )
    : failure;

/** A repeated maintenance would keep this node drained, and the other nodes would wait for it forever. */
const withRestartHint = ({ target, work }: MaintainedNode, failure: Failure): Failure =>
  failure.code === 'DRAIN_DEADLINE' && work.earlier !== 'DRAIN'
    ? new Failure(
        failure.code,
        failure.message,
        `${formatRestartHint('check why the tasks have not ended', target.name, work)}, with a longer drain deadline if the tasks need it`,
        { isRetryable: false },
      )
    : failure;

/** @returns a description of the state that a cancelled graceful drain has restored, or else null. */
const drain = (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  maintained: MaintainedNode,
  onDrained: () => void,
): Promise<string | null> => {
  const { clusterId } = plan;
  const { nodeId } = maintained;
  const { earlier, since, wasDown } = maintained.work;
  const deadline = computeDeadline(run.clock, new Date(since), plan.drainDeadlineSeconds);
  return run.step('drain', nodeId, async (updateStep) => {
    const [node] = requireNodes(await retryRead(run, () => deps.change.readForChange(clusterId)), [nodeId]);
    const restored =
      node &&
      (await startDrain(deps, run, plan, { node, earlier, purpose: 'MAINTENANCE', deadline }).catch(
        catchFailure,
      ));
    if (restored instanceof Failure) throw withConcurrencyHint(run, restored);
    if (restored || run.cancel.aborted) return restored ?? null;
    onDrained();
    if (wasDown) {
      updateStep('it was Down, so its tasks already run elsewhere');
      return null;
    }
    const emptied = await awaitEmpty(deps, run, clusterId, nodeId, deadline, (remaining) => {
      if (remaining > 0) updateStep(`${remaining} tasks are left`);
    }).catch(catchFailure);
    if (emptied instanceof Failure) throw withRestartHint(maintained, emptied);
    return null;
  });
};

/** Prepares a node that is not drained. Its tasks end with the restart, so those with local data still need affinities. */
const prepareInPlace = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  { nodeId, target, work: { earlier, since } }: MaintainedNode,
): Promise<null> => {
  const state = await retryRead(run, () => deps.change.readForChange(plan.clusterId));
  const deadline = computeDeadline(run.clock, new Date(since), plan.drainDeadlineSeconds);
  for (const node of requireNodes(state, [nodeId])) {
    await recordBaseline(deps, run, plan, node);
    if (plan.graceful && state.nodes.length > 1)
      await planAndKeepData(deps, run, plan, { node, earlier, purpose: 'MAINTENANCE', deadline });
  }
  run.skip('drain', nodeId, `${target.name} keeps its tasks until it restarts`);
  return null;
};

/**
 * Runs one node's maintenance from its current phase.
 * @param onDrained is called once the node is in drain, and may be called again.
 * @throws Failure DRAIN_DEADLINE, HOOK_FAILED, NOT_BACK, or the failure of a node update, after which the node
 * stays drained. After REPLACEMENT_FAILED, WORKLOAD_INCOMPLETE, LOCAL_DATA, PUBLISHED_PORT_UNREACHABLE and a
 * failed return hook it has its earlier availability.
 */
export const maintainNode = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  node: MaintainedNode,
  onDrained: () => void,
): Promise<void> => {
  const { clusterId } = plan;
  const { nodeId, target, work } = node;
  const enterPhase = async (phase: MaintenancePhase): Promise<void> => {
    work.phase = phase;
    await run.persist();
  };
  const restore = () =>
    restoreAvailability(deps, run, { clusterId, id: nodeId, hostname: target.name, earlier: work.earlier });
  const revert = async (): Promise<string> =>
    work.skipsDrain ? `${target.name} was not drained` : (await restore()).description;
  const skipAsCancelled = (state: string): void => skipTarget(target, `cancelled; ${state}`);

  /** @returns false if cancelled. */
  const waitForReturn = async (): Promise<boolean> => {
    if (work.phase === 'GO_AHEAD') {
      const reason = await awaitGoAhead(deps, run, plan, node);
      if (reason === null) return false;
      work.wentOn ??= { at: deps.clock.now().toISOString(), why: reason };
      await enterPhase('BACK');
    }
    if (!(await waitForRecovery(deps, run, plan, node))) return false;
    const waitsAgain = plan.proceed === 'RESTART' && isRestartDisproved(deps, node);
    if (waitsAgain) {
      work.wentOn = null;
      recordRestartMarkers(deps, plan, node);
    } else if (!(await waitForPaths(deps, run, plan, node))) return false;
    await enterPhase(waitsAgain ? 'GO_AHEAD' : 'ACTIVATE');
    return true;
  };

  const restoreWorkload = async (): Promise<void> => {
    if (work.phase === 'ACTIVATE') {
      if (work.earlier === 'DRAIN') {
        run.skip('activate', nodeId, `${target.name} was already in drain`);
        await restore();
      } else if (!work.skipsDrain) {
        // If someone has drained the node meanwhile, the later phases must not wait for its tasks or send it traffic.
        work.earlier = (await run.step('activate', nodeId, restore)).availability;
      }
      if (getExpectedServices(deps, plan, nodeId, work).length === 0 && !work.network) return;
      work.activatedAt = deps.clock.now().toISOString();
      await enterPhase('WORKLOAD');
    }
    await waitForServices(deps, run, plan, node);
    await waitForTables(deps, run, plan, node);
  };

  /** @returns false if cancelled before the node's return. */
  const bringBack = async (): Promise<boolean> => {
    while (work.phase === 'GO_AHEAD' || work.phase === 'BACK') if (!(await waitForReturn())) return false;
    await restoreWorkload();
    return true;
  };

  const runPhases = async (): Promise<void> => {
    if (work.causesOutage) work.clusterBaseline ??= await readBaseline(deps, run, clusterId, null);
    if (work.phase === 'DRAIN') {
      await recordDataHomes(deps, run, plan);
      await recordOpenPorts(deps, run, plan, node);
      await recordNetwork(deps, run, plan, node);
    }
    await run.persist();
    if (work.phase === 'DRAIN') {
      const restored = await (work.skipsDrain
        ? prepareInPlace(deps, run, plan, node)
        : drain(deps, run, plan, node, onDrained));
      if (work.causesOutage && !restored && !run.cancel.aborted)
        await addOutageAffinities(deps, run, plan, node);
      await waitForLoadBalancer(run, plan, node, 'remove');
      if (restored || run.cancel.aborted) return skipAsCancelled(restored ?? (await revert()));
      recordRestartMarkers(deps, plan, node);
      await enterPhase('GO_AHEAD');
    }
    onDrained();
    if (work.phase !== 'TRAFFIC') {
      if (!(await guardLateNodes(deps, run, plan, node, bringBack))) return skipAsCancelled(await revert());
      if (!hasTrafficSteps(plan, node)) return;
      await enterPhase('TRAFFIC');
    }
    await restoreTraffic(deps, run, plan, node);
  };

  const failure = await runPhases().catch(catchFailure);
  warnOfMissedReturnHook(run, plan, node);
  const scope = { nodeId, includesOtherNodes: work.causesOutage === true };
  const releaseFailure =
    plan.graceful && (await removeAffinities(deps, run, plan, scope).catch(catchFailure));
  if (failure || releaseFailure) throw failure || releaseFailure;
  if (target.state === 'RUNNING') await assertNoDataLeftBehind(deps, run, plan);
};
