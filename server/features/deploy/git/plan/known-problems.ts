// Checks the known parts of a blocked stack against the cluster.
import type { Stack } from '../../../../../stack-file/stack.ts';
import { Failure, toFailureInfo } from '../../../../platform/failure.ts';
import { requireCluster } from '../../../../swarm/clusters/find.ts';
import { formatApproveVersionCommand } from '../../stacks/approvals/approve-command.ts';
import { refuseReboundVolumes } from '../../stacks/plan/bound-volumes.ts';
import { getCallerRights, normalizeStack } from '../../stacks/plan/checks.ts';
import { planStack } from '../../stacks/plan/plan-stack.ts';
import { withLocation } from '../../stacks/plan/step.ts';
import { listStepDenials } from '../../stacks/plan/step-access.ts';
import { warnOfWaitingTasks } from '../../stacks/plan/validate-plan.ts';
import type { KnownParts } from '../inputs/inputs.ts';
import { createPlanMask } from './mask-plan.ts';
import { explainStep, type PreviewDeps, type PreviewQuery, type StackPreview } from './preview-stack.ts';

type Query = Omit<PreviewQuery, 'inputs' | 'headInputs' | 'caller'> & { known: KnownParts; prune: boolean };

/**
 * Returns why a deployment would be refused and which tasks would fit on no node, whatever the missing values and files are.
 * @throws Failure if the cluster cannot be read.
 */
export const listKnownProblems = async (
  deps: PreviewDeps,
  { clusterId, state, known, prune, deployer, overrideRights, explainUnusable }: Query,
): Promise<Pick<StackPreview, 'problems' | 'clusterWarnings'>> => {
  const place = { cluster: clusterId, stack: known.stack.name };
  const mask = createPlanMask(known.storedValues);
  // The contents of secrets and configs may be placeholders, so they are not compared.
  const stack: Stack = { ...known.stack, secrets: [], configs: [] };
  try {
    const options = {
      ...getCallerRights(deps, { actor: deployer }, place),
      ...overrideRights?.(await normalizeStack(known.stack)),
      approveCommand: formatApproveVersionCommand(stack.name, null),
      prune,
    };
    const plan = await planStack(deps, clusterId, stack, options, state);
    await refuseReboundVolumes(deps, requireCluster(deps.clusters, clusterId), plan, options.hasPermission);
    for (const { step, message } of listStepDenials(deps, deployer, place, plan.steps))
      step.problems.unshift(message);
    const steps = plan.steps
      .flatMap((step) => explainStep(step, explainUnusable))
      .map((step) => mask.maskStep(step, stack.name));
    return {
      problems: steps.flatMap((step) => step.problems.map((problem) => withLocation(step.place, problem))),
      clusterWarnings: warnOfWaitingTasks(steps),
    };
  } catch (error) {
    if (!(error instanceof Failure) || toFailureInfo(error).retryable) throw error;
    return { problems: [mask.maskText(error.message)], clusterWarnings: [] };
  }
};
