// Maintains one node: drains it, waits for the go-ahead and its recovery, restores its availability and waits for
// its services. Each phase is stored before it starts, so that the same phase resumes after a server restart.

import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-targets.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { catchFailure } from '../../platform/failure.ts';
import { startDrain } from '../../swarm/drain/graceful.ts';
import { removePins } from '../../swarm/drain/pins.ts';
import { awaitEmpty, type DrainResult, restoreAvailability } from '../../swarm/nodes/empty.ts';
import { requireNodes } from '../../swarm/nodes/plan.ts';
import { awaitGoAhead } from './await-go-ahead.ts';
import { waitForRecovery } from './await-recovery.ts';
import { waitForServices } from './await-services.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintenancePhase, MaintenancePlan, NodeMaintenance } from './plan.ts';

/** A node whose maintenance starts. Its observed state, `work`, is stored before the node is changed. */
export type NodeStart = { nodeId: string; work: NodeMaintenance; onDrained: () => void };

/** `restored` describes the state of a node that a cancelled graceful drain has already restored. */
type DrainOutcome = DrainResult | { restored: string };

const drain = (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  { nodeId, work, onDrained }: NodeStart,
): Promise<DrainOutcome> =>
  run.step('drain', nodeId, async (report) => {
    const { clusterId } = plan;
    const [node] = requireNodes(await deps.change.readForChange(clusterId), [nodeId]);
    const deadline = computeDeadline(run.clock, new Date(work.since), plan.drainDeadlineSeconds);
    const restored =
      node &&
      (await startDrain(deps, run, plan, { node, earlier: work.earlier, purpose: 'MAINTENANCE', deadline }));
    if (restored) return { restored };
    if (run.cancel.aborted) return 'CANCELLED';
    onDrained();
    if (work.wasDown) {
      report('it was Down, so its tasks already run elsewhere');
      return 'EMPTY';
    }
    return awaitEmpty(deps, run, clusterId, nodeId, deadline, (remaining) => {
      if (remaining > 0) report(`${remaining} tasks are left`);
    });
  });

const runPhases = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  target: Target,
  start: NodeStart,
): Promise<void> => {
  const { nodeId, work, onDrained } = start;
  const enterPhase = async (phase: MaintenancePhase): Promise<void> => {
    work.phase = phase;
    await run.persist();
  };
  const cancelAndRestore = async (): Promise<void> => {
    if (work.earlier !== 'DRAIN') await restoreAvailability(deps, run, plan.clusterId, nodeId, work.earlier);
    skipTarget(target, `cancelled; ${target.name} is ${work.earlier} again`);
  };
  await run.persist();
  if (work.phase === 'DRAIN') {
    const outcome = await drain(deps, run, plan, start);
    if (outcome === 'CANCELLED') return cancelAndRestore();
    if (outcome !== 'EMPTY') return skipTarget(target, `cancelled; ${outcome.restored}`);
    work.bootId = deps.hosts.findByMember(nodeId)?.report?.bootId ?? null;
    await enterPhase('GO_AHEAD');
  }
  onDrained();
  if (work.phase === 'GO_AHEAD') {
    const reason = await awaitGoAhead(deps, run, plan, nodeId, { name: target.name, work });
    if (reason === null) return cancelAndRestore();
    work.wentOn ??= { at: deps.clock.now().toISOString(), why: reason };
    await enterPhase('BACK');
  }
  if (work.phase === 'BACK') {
    if (!(await waitForRecovery(deps, run, plan, nodeId, { name: target.name, work })))
      return cancelAndRestore();
    await enterPhase('ACTIVATE');
  }
  if (work.earlier === 'DRAIN') {
    run.skip('activate', nodeId, `${target.name} was already in drain`);
    return;
  }
  if (work.phase === 'ACTIVATE') {
    await run.step('activate', nodeId, () =>
      restoreAvailability(deps, run, plan.clusterId, nodeId, work.earlier),
    );
    if (!plan.baselines?.[nodeId]?.length) return;
    work.activatedAt = deps.clock.now().toISOString();
    await enterPhase('WORKLOAD');
  }
  await waitForServices(deps, run, plan, nodeId, { name: target.name, work });
};

/**
 * Runs one node's maintenance from its current phase.
 * @throws Failure DRAIN_DEADLINE, HOOK_FAILED, NOT_BACK, or the failure of a node update, after which the node
 * stays drained. After REPLACEMENT_FAILED and WORKLOAD_INCOMPLETE it has its earlier availability.
 */
export const maintainNode = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  target: Target,
  start: NodeStart,
): Promise<void> => {
  const failure = await runPhases(deps, run, plan, target, start).catch(catchFailure);
  const unpinFailure = plan.graceful && (await removePins(deps, run, plan, start.nodeId).catch(catchFailure));
  if (failure || unpinFailure) throw failure || unpinFailure;
};
