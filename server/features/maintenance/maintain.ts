// One node's maintenance: drained, let go on, seen back, and given its availability back. Each phase is stored before it
// is begun, so that after a restart it goes on in the one that it was in.

import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-rest.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { setAvailability } from '../../swarm/nodes/availability.ts';
import { awaitEmpty, restore } from '../../swarm/nodes/empty.ts';
import { presentNodes } from '../../swarm/nodes/plan.ts';
import { awaitBack } from './await-back.ts';
import { awaitGoAhead } from './await-go-ahead.ts';
import type { MaintenanceDeps } from './parts.ts';
import type { Phase, Plan, Work } from './plan.ts';

/** What was observed of a node's beginning, and is stored before anything is done to it. */
export type Begin = { nodeId: string; work: Work; drained: () => void };

/** @returns false: cancelled. */
const drain = (
  deps: MaintenanceDeps,
  run: Run,
  plan: Plan,
  { nodeId, work, drained }: Begin,
): Promise<boolean> =>
  run.step('drain', nodeId, async (tell) => {
    const { clusterId } = plan;
    const [node] = presentNodes(await deps.change.readForChange(clusterId), [nodeId]);
    if (node?.availability !== 'DRAIN') await setAvailability(deps, run, clusterId, nodeId, 'DRAIN');
    drained();
    if (work.wasDown) {
      tell('it was Down, so its tasks already run elsewhere');
      return true;
    }
    const deadline = computeDeadline(run.clock, new Date(work.since), plan.drainDeadlineSeconds);
    const emptied = await awaitEmpty(deps, run, clusterId, nodeId, deadline, (left) => {
      if (left > 0) tell(`${left} tasks are left`);
    });
    return emptied === 'EMPTY';
  });

/**
 * Carries one node through its maintenance, from the phase in which it is.
 * @throws Failure DRAIN_DEADLINE, HOOK_FAILED, NOT_BACK, and what a change of a node throws: it stays in drain.
 */
export const maintainOne = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: Plan,
  target: Target,
  begin: Begin,
): Promise<void> => {
  const { nodeId, work, drained } = begin;
  const enter = async (phase: Phase): Promise<void> => {
    work.phase = phase;
    await run.persist();
  };
  const giveBack = async (): Promise<void> => {
    if (work.earlier !== 'DRAIN') await restore(deps, run, plan.clusterId, nodeId, work.earlier);
    skipTarget(target, `cancelled; ${target.name} is ${work.earlier} again`);
  };
  await run.persist();
  if (work.phase === 'DRAIN') {
    if (run.cancel.aborted || !(await drain(deps, run, plan, begin))) return giveBack();
    work.bootId = deps.hosts.ofMember(nodeId)?.report?.bootId ?? null;
    await enter('GO_AHEAD');
  }
  drained();
  if (work.phase === 'GO_AHEAD') {
    const why = await awaitGoAhead(deps, run, plan, nodeId, { name: target.name, work });
    if (why === null) return giveBack();
    work.wentOn ??= { at: deps.clock.now().toISOString(), why };
    await enter('BACK');
  }
  if (work.phase === 'BACK') {
    if (!(await awaitBack(deps, run, plan, nodeId, { name: target.name, work }))) return giveBack();
    await enter('ACTIVATE');
  }
  if (work.earlier === 'DRAIN') {
    run.skip('activate', nodeId, `${target.name} was already in drain`);
    return;
  }
  await run.step('activate', nodeId, () => restore(deps, run, plan.clusterId, nodeId, work.earlier));
};
