// A manager that leaves is a worker for a moment. A service that waits for a worker must not start there without its data.

import type { Run } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import { nodeSubject, withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import type { NodeUpdater } from '../../nodes/change.ts';
import { type NodeEffectDeps, predictNodeEffect, withRole } from '../../nodes/node-effect.ts';
import { setAvailability, withdrawRequests } from '../../nodes/requests.ts';

type Deps = NodeEffectDeps & { change: NodeUpdater };
type LeavingNode = { clusterId: string; nodes: readonly NodeObservation[]; node: NodeObservation };

const pauseStep = 'pause';

const wouldStartEmpty = async (deps: Deps, { clusterId, nodes, node }: LeavingNode): Promise<boolean> => {
  if (node.role !== 'MANAGER' || node.availability !== 'ACTIVE') return false;
  const { analysis, warnings } = await predictNodeEffect(deps, clusterId, nodes, [withRole(node, 'WORKER')]);
  // The services of the analysis are those that must leave the node, which a pause does not prevent.
  return warnings.some(
    ({ code, target }) =>
      code === 'LOCAL_DATA' && !analysis?.services.some(({ serviceId }) => serviceId === target),
  );
};

const warnAboutPause = (node: NodeObservation): Warning =>
  withMessage({
    code: 'LOCAL_DATA',
    target: node.id,
    title: `${node.hostname} stays paused, so that no service starts there without its data`,
    subjects: [nodeSubject(node)],
    nextSteps: [nextStep('To keep the node, activate it', skep.activateNode(node.id))],
  });

/**
 * Runs `leave`, during which the node is paused if necessary. The node is active again once it is Down, because a
 * later join restores its settings. The recorded step makes this safe to run again after a restart.
 */
export const withLeavingManagerPaused = async (
  deps: Deps,
  run: Run,
  leaving: LeavingNode,
  leave: () => Promise<void>,
): Promise<void> => {
  const { clusterId, node } = leaving;
  if (await wouldStartEmpty(deps, leaving))
    await run.step(pauseStep, node.id, async () => {
      await run.persist();
      await setAvailability(deps, run, clusterId, node.id, 'PAUSE');
    });
  if (!run.operation.steps.some(({ name, target }) => name === pauseStep && target === node.id))
    return leave();
  try {
    await leave();
  } catch (error) {
    run.warn(warnAboutPause(node));
    throw error;
  }
  await run.step('restore availability', node.id, () => withdrawRequests(deps, run, clusterId, node.id));
};
