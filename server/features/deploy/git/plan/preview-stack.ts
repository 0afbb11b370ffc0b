// Shows what deploying the inputs of a followed stack would do. It changes nothing and asks no registry.

import * as z from 'zod';
import { formatNames } from '../../../../../shared/format-names.ts';
import { maxSubjects } from '../../../../../shared/max-subjects.ts';
import { imageLabel } from '../../../../../stack-file/conversion.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import type { Diagnostic } from '../../../../../stack-file/value.ts';
import type { Actor } from '../../../../audit/actor.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { listStoppedServices, warnAboutStops } from '../../../../operations/task-effect.ts';
import { Failure, toFailureInfo } from '../../../../platform/failure.ts';
import { maskFindingDetails, serviceSubject } from '../../../../platform/finding.ts';
import { repeatStep } from '../../../../platform/next-step.ts';
import { requireCluster } from '../../../../swarm/clusters/find.ts';
import type { LocalDataDeps } from '../../../../swarm/services/data/warnings/local-data-warnings.ts';
import type { ObjectName } from '../../stacks/order.ts';
import { getCallerRights, normalizeStack, type StacksDeps } from '../../stacks/plan/checks.ts';
import { type DeploymentPlan, planDeployment } from '../../stacks/plan/plan-deployment.ts';
import type { ClusterState } from '../../stacks/plan/plan-stack.ts';
import { predictStackEffect } from '../../stacks/plan/stack-effect.ts';
import {
  isCleanupStep,
  isServiceStep,
  type StackStep,
  type StepSummary,
  withLocation,
} from '../../stacks/plan/step.ts';
import { listStepDenials } from '../../stacks/plan/step-access.ts';
import { deployOptionFields, loadStack, type ParseStack, stackSourceFields } from '../../stacks/source.ts';
import { cannotRun } from '../follow/cannot-run.ts';
import type { ReadyInputs } from '../inputs/inputs.ts';
import { compareFiles } from './compare-files.ts';
import { createPlanMask, type PlanMask } from './mask-plan.ts';
import { listPlannedPorts, type PlannedPort } from './port-conflicts.ts';

export type PreviewDeps = StacksDeps & LocalDataDeps & { parseStack: ParseStack };
type PreviewPlan = DeploymentPlan & Pick<StackPreview, 'servicesWithoutNode' | 'stoppedServices'>;
type Rights = ReturnType<typeof getCallerRights>;

export type PreviewQuery = {
  clusterId: string;
  state: ClusterState;
  inputs: ReadyInputs;
  /** The inputs at the head of the followed branch, if the stack is followed. */
  headInputs?: ReadyInputs | null;
  /** Secrets and configs are compared only if this actor may write them. It must have service:write for the stack. */
  caller: Actor;
  /** The actor whose permissions the deployment would have. */
  deployer: Actor;
  /** Returns the rights in which the deployment differs from the deployer. */
  overrideRights?: (stack: Stack) => Partial<Rights>;
  /** Returns the problem of an external object that is missing or not approved, or null if it is none. */
  explainUnusable: (object: ObjectName) => string | null;
};

/** Only `ports`, which is not for display, can contain stored values. */
export type StackPreview = {
  hasChanges: boolean;
  /** How many running tasks are replaced or stopped. */
  restarts: number;
  steps: StepSummary[];
  /** Why the deployment would be refused: the problems of the steps with their lines, or why there is no plan. */
  problems: string[];
  hint: string | null;
  warnings: Diagnostic[];
  clusterWarnings: Warning[];
  /** The services for which an automatic sync would wait until a node fits. */
  servicesWithoutNode: string[];
  /** See `Impact.stoppedServices`. */
  stoppedServices: string[];
  ports: PlannedPort[];
  /** Whether a problem is about host access or an external object. */
  needsApproval: boolean;
};

export const emptyPreview: StackPreview = {
  hasChanges: false,
  restarts: 0,
  steps: [],
  problems: [],
  hint: null,
  warnings: [],
  clusterWarnings: [],
  servicesWithoutNode: [],
  stoppedServices: [],
  ports: [],
  needsApproval: false,
};

export const toBlockedPreview = ({
  message,
  hint,
}: {
  message: string;
  hint: string | null;
}): StackPreview => ({
  ...emptyPreview,
  problems: message.split('\n'),
  hint,
});

const sourceSchema = z.object({ ...stackSourceFields, ...deployOptionFields });

const parseDeployInput = ({ input }: ReadyInputs): z.output<typeof sourceSchema> => {
  const { data, error } = sourceSchema.safeParse({ ...input, resolveImage: 'NEVER', requireDigest: false });
  if (data) return data;
  const issues = error.issues.map(({ path, message }) => `${String(path[0])} ${message}`);
  throw new Failure('BAD_USER_INPUT', issues.join(', '));
};

/** An external object has a step only if it is missing or may not be used. */
const isExternalStep = ({ id, desired }: StackStep): boolean => id === null && desired === null;

export const explainStep = (
  step: StackStep,
  explainUnusable: PreviewQuery['explainUnusable'],
): StackStep[] => {
  const { kind, name } = step;
  if (kind === 'SERVICE' || !isExternalStep(step)) return [step];
  const problem = explainUnusable({ kind, name });
  return problem === null ? [] : [{ ...step, problems: [problem] }];
};

/** The plan's warnings leave out those of the parser, which `inputs` has with the paths of the repository. */
export const planInputs = async (deps: PreviewDeps, query: PreviewQuery): Promise<PreviewPlan> => {
  const { clusterId, state, inputs, headInputs, caller, deployer, overrideRights } = query;
  const place = { cluster: clusterId, stack: inputs.input.stack };
  const options = parseDeployInput(inputs);
  const loaded = await loadStack(deps, clusterId, place.stack, options);
  const stack = { ...loaded.stack, warnings: [] };
  const { mayWrite } = getCallerRights(deps, { actor: caller }, place);
  const knownChanges =
    headInputs && headInputs !== inputs && !(mayWrite.SECRET && mayWrite.CONFIG)
      ? compareFiles(
          { stack, inputs },
          { stack: await deps.parseStack(place.stack, parseDeployInput(headInputs)), inputs: headInputs },
        )
      : new Map<string, boolean>();
  const rights = {
    ...getCallerRights(deps, { actor: deployer }, place),
    ...overrideRights?.(await normalizeStack(stack)),
    mayWrite,
    knownChanges,
  };
  const plan = await planDeployment(deps, clusterId, { ...loaded, stack }, { ...options, ...rights }, state);
  for (const { step, message } of listStepDenials(deps, deployer, place, plan.steps))
    step.problems.unshift(message);
  const steps = plan.steps.flatMap((step) => explainStep(step, query.explainUnusable));
  // The prediction looks for host paths, so it must not run for one that is not approved.
  if (steps.some(({ problems }) => problems.length > 0))
    return { ...plan, steps, servicesWithoutNode: [], stoppedServices: [] };
  const { analysis, warnings } = await predictStackEffect(
    deps,
    requireCluster(deps.clusters, clusterId),
    plan,
    [],
  );
  const servicesWithoutNode = (analysis?.services ?? [])
    .filter((service) => cannotRun(service, inputs.input.rollbackOnFailure ?? false))
    .map(({ name }) => name);
  return {
    ...plan,
    steps,
    servicesWithoutNode,
    stoppedServices: analysis ? listStoppedServices(analysis) : [],
    warnings: [...plan.warnings, ...warnings, ...(analysis ? warnAboutStops(analysis) : [])],
  };
};

/** The platforms of a new image are not known without its registry, and the label repeats the image. */
const withoutImageDetails = (step: StackStep): StackStep => {
  if (!step.changes.some(({ path }) => path === 'Image')) return step;
  const details = ['Placement.Platforms', `Labels.${imageLabel}`];
  return { ...step, changes: step.changes.filter(({ path }) => !details.includes(path)) };
};

const warnOfExtraServices = ({ stack, steps }: DeploymentPlan): Warning[] => {
  const extra = steps.filter((step) => isServiceStep(step) && step.does === 'KEEP' && step.desired === null);
  if (extra.length === 0) return [];
  const title = `${stack.name} keeps running services that the files do not have`;
  const subjects = extra.slice(0, maxSubjects).map(({ id, name }) => serviceSubject({ serviceId: id, name }));
  const nextSteps = [
    repeatStep('To remove them, follow the stack with the option that removes such services', '--prune'),
  ];
  const names = formatNames(
    extra.map(({ name }) => name),
    5,
  );
  return [
    {
      code: 'SERVICES_EXTRA',
      target: null,
      title,
      subjects,
      nextSteps,
      message: `${title}: ${names}. To remove them, follow the stack with --prune`,
    },
  ];
};

const toPreview = (plan: PreviewPlan, inputs: ReadyInputs, mask: PlanMask): StackPreview => {
  const steps = plan.steps.map((step) => mask.maskStep(withoutImageDetails(step), plan.stack.name));
  return {
    hasChanges: steps.some((step) => step.restarts > 0 || (step.does !== 'KEEP' && !isCleanupStep(step))),
    restarts: steps.reduce((sum, step) => sum + step.restarts, 0),
    steps,
    problems: steps.flatMap((step) => step.problems.map((problem) => withLocation(step.place, problem))),
    hint: null,
    servicesWithoutNode: plan.servicesWithoutNode,
    stoppedServices: plan.stoppedServices,
    ports: listPlannedPorts(plan.stack),
    needsApproval: plan.steps.some(
      (step) =>
        step.problems.length > 0 &&
        (isExternalStep(step) || step.findings?.some(({ isApproved, isExempt }) => !isApproved && !isExempt)),
    ),
    warnings: [...inputs.warnings, ...plan.stack.warnings.map(mask.maskWarning)],
    clusterWarnings: [...plan.warnings, ...warnOfExtraServices(plan)].map(
      ({ code, target, dataRisk, message, ...details }) => {
        const step = plan.steps.find(({ id }) => id === target);
        const maskText = (text: string): string => mask.maskStepText(text, step, plan.stack.name);
        return {
          code,
          target,
          dataRisk,
          message: maskText(message),
          ...maskFindingDetails(details, maskText),
        };
      },
    ),
  };
};

/** @throws Failure if the cluster cannot be read. */
export const previewStack = async (deps: PreviewDeps, query: PreviewQuery): Promise<StackPreview> => {
  const { inputs, headInputs } = query;
  const mask = createPlanMask([...inputs.storedValues, ...(headInputs?.storedValues ?? [])]);
  try {
    return toPreview(await planInputs(deps, query), inputs, mask);
  } catch (error) {
    if (!(error instanceof Failure) || toFailureInfo(error).retryable) throw error;
    const { message, hint } = error;
    return toBlockedPreview({ message: mask.maskText(message), hint: hint && mask.maskText(hint) });
  }
};
