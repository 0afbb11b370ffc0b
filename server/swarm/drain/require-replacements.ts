// Keeps a drained node in its swarm unless the tasks that it had run on other nodes.

import { quoteForShell } from '../../../shared/shell-quote.ts';
import type { Run } from '../../operations/action.ts';
import { tryOverride } from '../../operations/validation.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { Failure, remedy } from '../../platform/failure.ts';
import { mutationStep, nextStep } from '../../platform/next-step.ts';
import { withFlags } from '../../platform/steps/command.ts';
import { skep } from '../../platform/steps/skep.ts';
import { findNodeReference } from '../nodes/node-reference.ts';
import { awaitWorkload } from './await-workload.ts';
import { type DrainStart, failAndRestore, type GracefulDeps, type GracefulPlan } from './graceful.ts';

/** A drain that ends just before its deadline still leaves the replacements this much time. */
const minWaitSeconds = 30;

/**
 * Waits for the replacements. It returns early if the operation is cancelled.
 * @throws Failure WORKLOAD_INCOMPLETE, unless that is overridden. Only a graceful operation restores the node.
 */
export const requireReplacements = async (
  deps: GracefulDeps,
  run: Run,
  plan: GracefulPlan,
  start: Omit<DrainStart, 'purpose'>,
): Promise<void> => {
  const { id: nodeId, hostname } = start.node;
  const baseline = (plan.baselines?.[nodeId] ?? []).filter(({ isGlobal }) => !isGlobal);
  if (baseline.length === 0) return;
  const earliest = computeDeadline(run.clock, run.clock.now(), minWaitSeconds);
  const deadline = start.deadline > earliest ? start.deadline : earliest;
  await run.step('await services', nodeId, async (updateStep) => {
    const wait = {
      clusterId: plan.clusterId,
      nodeId,
      baseline,
      node: 'LEAVING',
      deadline,
      failFast: true,
    } as const;
    const missing = await awaitWorkload(deps, run, wait, updateStep);
    if (missing === null || run.cancel.aborted) return;
    const message = `the tasks of ${hostname} were not all replaced: ${missing}`;
    if (tryOverride(run.operation, 'WORKLOAD_INCOMPLETE'))
      return run.warn({ code: 'WORKLOAD_INCOMPLETE', message, target: nodeId });
    const override = 'to remove it anyway, use override: [WORKLOAD_INCOMPLETE] with a reason';
    const overrideStep = nextStep(
      'Remove it anyway',
      withFlags(skep.decommission(nodeId), '--override workload-incomplete --reason REASON'),
    );
    if (plan.graceful && start.earlier !== 'DRAIN')
      return failAndRestore(
        deps,
        run,
        plan,
        start,
        new Failure('WORKLOAD_INCOMPLETE', message, remedy(override, overrideStep)),
      );
    const reference = findNodeReference(deps, start.node);
    throw new Failure(
      'WORKLOAD_INCOMPLETE',
      `${message}; ${hostname} stays in the swarm, in drain`,
      remedy(
        `${override}; to use it again, run: skep node update --availability active ${quoteForShell(reference)}`,
        mutationStep('Use it again', skep.activateNode(reference, nodeId), plan.clusterId),
        overrideStep,
      ),
    );
  });
};
