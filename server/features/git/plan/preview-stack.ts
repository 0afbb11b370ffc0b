// Shows what deploying the inputs of a followed stack would do. It changes nothing and asks no registry.
import * as z from 'zod';
import type { Stack } from '../../../../stack-file/stack.ts';
import type { Diagnostic } from '../../../../stack-file/value.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Warning } from '../../../operations/operation.ts';
import { Failure, toFailureInfo } from '../../../platform/failure.ts';
import type { LocalDataDeps } from '../../../swarm/services/plan/local-data-warnings.ts';
import { listRequirements, type Requirement } from '../../stacks/approvals/requirements.ts';
import { type ObjectName, toObjectKey } from '../../stacks/order.ts';
import { getCallerRights, normalizeStack, type StacksDeps } from '../../stacks/plan/checks.ts';
import { planDeployment } from '../../stacks/plan/plan-deployment.ts';
import { readClusterState } from '../../stacks/plan/plan-stack.ts';
import { isCleanupStep, type StepSummary, withLocation } from '../../stacks/plan/step.ts';
import { listStepDenials } from '../../stacks/plan/step-access.ts';
import { deployOptionFields, loadStack, type ParseStack, stackSourceFields } from '../../stacks/source.ts';
import type { ReadyInputs } from '../inputs/inputs.ts';
import { maskDiagnostic } from '../inputs/stored-values.ts';
import { findChangedFiles } from './changed-files.ts';
import { createPlanMask } from './mask-plan.ts';

export type PreviewDeps = StacksDeps & LocalDataDeps & { parseStack: ParseStack };

export type PreviewQuery = {
  clusterId: string;
  inputs: ReadyInputs;
  /** Secrets and configs are compared only if this actor may write them. It must have service:write for the stack. */
  caller: Actor;
  /** The actor whose permissions and approvals the deployment would have. The default is the caller. */
  deployer?: Actor;
  /** What the stacks before this one create. It does not count as missing. */
  createdEarlier?: readonly ObjectName[];
  /** The inputs at the head of the followed branch, if `inputs` come from another one. */
  headInputs?: ReadyInputs | null;
};

/** Only `requirements` can contain stored values, because an approval names the exact path. */
export type StackPreview = {
  /** Whether the cluster has services of this stack. */
  isRunning: boolean;
  hasChanges: boolean;
  /** How many running tasks are replaced or stopped. */
  restarts: number;
  steps: StepSummary[];
  /** Why the deployment would be refused: the problems of the steps with their lines, or why there is no plan. */
  problems: string[];
  warnings: Diagnostic[];
  clusterWarnings: Warning[];
  /** What the stack uses outside itself. `isApproved` refers to the deployer. */
  requirements: Requirement[];
};

export const emptyPreview: StackPreview = {
  isRunning: false,
  hasChanges: false,
  restarts: 0,
  steps: [],
  problems: [],
  warnings: [],
  clusterWarnings: [],
  requirements: [],
};

const sourceSchema = z.object({ ...stackSourceFields, ...deployOptionFields });

const parseDeployInput = ({ input }: ReadyInputs): z.output<typeof sourceSchema> => {
  const { data, error } = sourceSchema.safeParse({ ...input, resolveImage: 'NEVER', requireDigest: false });
  if (data) return data;
  throw new Failure(
    'BAD_USER_INPUT',
    error.issues.map(({ path, message }) => `${String(path[0])} ${message}`).join(', '),
  );
};

/** The files were parsed again, under other paths. The first warnings are the same, and `inputs` has them. */
const listPlanWarnings = (planned: Stack, parsed: Stack): Diagnostic[] =>
  planned.warnings.slice(parsed.warnings.length);

/** @throws Failure if the cluster cannot be read. */
export const previewStack = async (deps: PreviewDeps, query: PreviewQuery): Promise<StackPreview> => {
  const { clusterId, inputs, caller, deployer = caller, createdEarlier = [], headInputs } = query;
  const place = { cluster: clusterId, stack: inputs.input.stack };
  const uses = [...inputs.storedValues, ...(headInputs?.storedValues ?? [])];
  const mask = createPlanMask(uses);
  const state = await readClusterState(deps, clusterId, place.stack);
  const isRunning = state.objects.services.length > 0;
  try {
    const options = parseDeployInput(inputs);
    const source = await loadStack(deps, clusterId, place.stack, options);
    const { mayWrite } = getCallerRights(deps, { actor: caller }, place);
    const changedFiles =
      headInputs && !(mayWrite.SECRET && mayWrite.CONFIG)
        ? findChangedFiles(
            { stack: source.stack, inputs },
            { stack: await deps.parseStack(place.stack, parseDeployInput(headInputs)), inputs: headInputs },
          )
        : new Set<string>();
    const rights = { ...getCallerRights(deps, { actor: deployer }, place), mayWrite, changedFiles };
    const plan = await planDeployment(deps, clusterId, source, { ...options, ...rights }, state);
    for (const { step, message } of listStepDenials(deps, deployer, place, plan.steps))
      step.problems.unshift(message);
    const expected = new Set(createdEarlier.map(toObjectKey));
    const steps = plan.steps
      .filter(
        ({ kind, name, desired, id }) =>
          kind === 'SERVICE' || desired || id || !expected.has(toObjectKey({ kind, name })),
      )
      .map((step) => mask.maskStep(step, place.stack));
    return {
      isRunning,
      hasChanges: steps.some((step) => step.restarts > 0 || (step.does !== 'KEEP' && !isCleanupStep(step))),
      restarts: steps.reduce((sum, step) => sum + step.restarts, 0),
      steps,
      problems: steps.flatMap((step) => step.problems.map((problem) => withLocation(step.place, problem))),
      warnings: [
        ...inputs.warnings,
        ...listPlanWarnings(plan.stack, source.stack).map((warning) => maskDiagnostic(warning, uses)),
      ].map((warning) => ({ ...warning, message: mask.maskKnown(warning.message) })),
      clusterWarnings: plan.warnings.map((warning) => ({
        ...warning,
        message: mask.maskText(warning.message),
      })),
      requirements: listRequirements(deps, deployer, clusterId, await normalizeStack(source.stack), state),
    };
  } catch (error) {
    if (!(error instanceof Failure) || toFailureInfo(error).retryable) throw error;
    const problems = [
      [mask.maskText(error.message), error.hint && mask.maskText(error.hint)].filter(Boolean).join('; '),
    ];
    return { ...emptyPreview, isRunning, problems, warnings: inputs.warnings };
  }
};
