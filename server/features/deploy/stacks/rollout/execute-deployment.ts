// Executes a planned deployment and records it as a version.

import { isDeepStrictEqual } from 'node:util';
import { findFailedDeployment } from '../../../../../shared/failed-deployment.ts';
import type { Json } from '../../../../../shared/json.ts';
import type { Run } from '../../../../operations/action.ts';
import type { Target } from '../../../../operations/operation.ts';
import { computeDeadline } from '../../../../operations/wait.ts';
import type { Version, VersionContent, VersionOutcome } from '../../../../swarm/versions/version.ts';
import { withConfigData } from '../config-data.ts';
import type { DeployPlan } from '../deployment.ts';
import { hasSameServices } from '../history.ts';
import type { StacksDeps } from '../plan/checks.ts';
import type { DeploymentPlan } from '../plan/plan-deployment.ts';
import { changesService } from '../plan/step.ts';
import { updateReport } from '../report.ts';
import { saveBaseline } from '../rollback/baseline.ts';
import { toResolvedContent } from '../version-content.ts';
import { detectConcurrentChanges } from './concurrent-changes.ts';
import { executeSteps, toVersionOutcome } from './execute-steps.ts';

export const getDeployDeadline = (run: Run, { detach, deadlineSeconds, turnAt }: DeployPlan): Date | null =>
  detach ? null : computeDeadline(run.clock, new Date(turnAt ?? run.operation.startedAt), deadlineSeconds);

export const toDeploymentOutcome = (targets: readonly Target[], plan: DeployPlan): VersionOutcome =>
  toVersionOutcome(targets, plan.detach || Boolean(plan.stopsUnprovenRelease));

/**
 * The same files again are the same version, unless that version failed, has another commit, or is the automatic
 * rollback of a failure, which only a new version ends.
 */
const findRepeatedVersion = async (
  { history, drift, steps }: DeploymentPlan,
  content: VersionContent,
  { commit }: DeployPlan,
): Promise<Version | null> => {
  const [newest] = history.versions;
  const isRepeated =
    (newest?.outcome === 'SUCCEEDED' || newest?.outcome === 'UNVERIFIED') &&
    findFailedDeployment(history.versions) === null &&
    (!commit || commit.id === newest.commit?.id) &&
    drift.newest !== null &&
    !steps.some(changesService) &&
    isDeepStrictEqual(drift.newest.source, content.source) &&
    (await hasSameServices(drift.newest, content));
  return isRepeated ? newest : null;
};

export const executeDeployment = async (
  deps: StacksDeps,
  run: Run,
  plan: DeployPlan,
  planned: DeploymentPlan,
  plannedContent: VersionContent,
): Promise<void> => {
  const { history, baseline } = planned;
  const { targets } = run.operation;
  await saveBaseline(deps, run, history, baseline);
  const content = await withConfigData(deps, history.subject, { ...plannedContent, kinds: baseline.kinds });
  const repeated = await findRepeatedVersion(planned, content, plan);
  const version =
    repeated ??
    (await deps.versions.begin(history.subject, run.operation, {
      cause: 'DEPLOY',
      content,
      commit: plan.commit,
      retainedNumber: baseline.retainedNumber,
    }));
  updateReport(run, { version: version?.number ?? null });
  let engineSpecs: ReadonlyMap<string, Json> = new Map();
  const { done, prunedLast = [], rollbackOnFailure: failsEarly } = plan;
  const options = {
    deps,
    run,
    plan,
    targets,
    done,
    prunedLast,
    failsEarly,
    deadline: getDeployDeadline(run, plan),
  };
  await executeSteps(options, planned, async (context) => {
    engineSpecs = await detectConcurrentChanges(context);
  });
  const outcome = toDeploymentOutcome(targets, plan);
  if (!repeated)
    await deps.versions.finish(version, outcome, toResolvedContent(content, targets, engineSpecs));
  else if (repeated.outcome === 'UNVERIFIED' && (outcome === 'SUCCEEDED' || outcome === 'FAILED'))
    await deps.versions.finish(repeated, outcome);
};
