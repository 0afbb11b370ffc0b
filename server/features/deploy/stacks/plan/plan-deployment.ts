// Plans the deployment of stack files, using the stack's versions. The planStack query shows this plan, and
// deployStack executes it.

import { sh } from '../../../../../shared/shell-quote.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { Failure, ignoreFailure } from '../../../../platform/failure.ts';
import { requireCluster } from '../../../../swarm/clusters/find.ts';
import type { LocalDataDeps } from '../../../../swarm/services/data/warnings/local-data-warnings.ts';
import { toStackContent } from '../../../../swarm/versions/content.ts';
import { emptyContent, type Version, type VersionContent } from '../../../../swarm/versions/version.ts';
import { formatApproveFilesCommand } from '../approvals/approve-command.ts';
import { readFormerContents } from '../approvals/former-contents.ts';
import { indexByName } from '../by-name.ts';
import { withConcurrencyLimits } from '../concurrency.ts';
import { findDriftFromFile } from '../file-drift.ts';
import {
  type Drift,
  findDrift,
  findLastGood,
  findLastWritten,
  readLastGoodServices,
  readStackHistory,
  type StackHistory,
} from '../history.ts';
import { hasNoReplicas, isSameRelease } from '../releases/release.ts';
import { hasUnprovenRelease } from '../releases/unproven.ts';
import { type Baseline, planBaseline } from '../rollback/baseline.ts';
import { findDefaultTarget } from '../rollback/rollback-target.ts';
import type { LoadedSource } from '../source.ts';
import { createNetworkNameResolver } from '../stack-state.ts';
import { toPlannedContent } from '../version-content.ts';
import { refuseReboundVolumes } from './bound-volumes.ts';
import type { StacksDeps } from './checks.ts';
import { warnOfLeftData } from './local-data.ts';
import { refuseMissingImages } from './missing-images.ts';
import { warnAboutPlannedRelease } from './next-release.ts';
import {
  describeOverwrites,
  markOverwrites,
  warnOfRevertedRotations,
  warnOfStoppedRuns,
} from './overwrites.ts';
import {
  type ClusterState,
  type PlanStackOptions,
  planStack,
  readClusterState,
  type StackPlan,
} from './plan-stack.ts';
import { changesService, isCleanupStep } from './step.ts';
import { warnOfChangedVolumes } from './volume-warnings.ts';

export type DeploymentPlan = StackPlan & { history: StackHistory; drift: Drift; baseline: Baseline };

/** The states that Skep has saved since have no files that the caller could have missed. */
const assertBaseVersion = ({ subject, versions }: StackHistory, baseVersion: number | null): void => {
  const written = findLastWritten({ versions });
  const newest = written ?? versions[0];
  if (
    baseVersion === null ||
    (baseVersion >= (written?.number ?? 0) && baseVersion <= (versions[0]?.number ?? 0))
  )
    return;
  throw new Failure(
    'OUTDATED_VERSION',
    `this deployment is based on version ${baseVersion} of ${subject.name}, but ${newest ? `${newest.actor.name} has made version ${newest.number}` : 'no version is stored'}`,
    sh`apply your changes to the current files; see: skep stack history ${subject.name}`,
  );
};

const isRelease = ({ steps, current }: StackPlan): boolean => {
  const [live, networkName] = [indexByName(current.services), createNetworkNameResolver(current)];
  return steps
    .filter(changesService)
    .some(({ name, desired }) => !isSameRelease(live.get(name)?.spec, desired ?? undefined, networkName));
};

/** Whether the deployment is no release itself, and leaves one at 0 replicas that Skep has not seen run. */
export const stopsUnprovenRelease = async (plan: DeploymentPlan): Promise<boolean> => {
  const { history, steps, current, baseline } = plan;
  if (baseline.observed?.outcome === 'SUCCEEDED') return false;
  const live = indexByName(current.services);
  const stopped = steps.flatMap(({ kind, name, desired }) =>
    kind === 'SERVICE' && desired && hasNoReplicas(desired)
      ? [{ name, spec: desired, previous: live.get(name)?.spec ?? null }]
      : [],
  );
  if (stopped.length === 0 || isRelease(plan)) return false;
  return hasUnprovenRelease(history, stopped, baseline.kinds, createNetworkNameResolver(current));
};

/** Returns the stored version to which a default rollback returns after this deployment, if there is one. */
const findNextTarget = async (
  history: StackHistory,
  plan: StackPlan,
  { observed }: Baseline,
): Promise<Version | null> => {
  if (!isRelease(plan))
    return findDefaultTarget(history, observed && { content: observed.content, isFailing: false }).catch(
      ignoreFailure,
    );
  return observed?.outcome === 'SUCCEEDED' ? null : (findLastGood(history) ?? history.versions[0] ?? null);
};

/** @throws Failure OUTDATED_VERSION, or if a read fails. */
export const planDeployment = async (
  unlimitedDeps: StacksDeps & LocalDataDeps,
  clusterId: string,
  source: LoadedSource,
  options: Omit<PlanStackOptions, 'approveCommand' | 'formerContents'> & {
    baseVersion: number | null;
    /** The deployment then assesses the next release at its end, when the pins are known. */
    awaitsTasks?: boolean;
  },
  knownState?: ClusterState,
): Promise<DeploymentPlan> => {
  const { stack, missingImages } = source;
  const deps = withConcurrencyLimits(unlimitedDeps);
  const [state, history] = await Promise.all([
    knownState ?? readClusterState(deps, clusterId, stack.name),
    readStackHistory(deps.versions, clusterId, stack.name),
  ]);
  if (deps.versions.isEnabled) assertBaseVersion(history, options.baseVersion);
  const plan = await planStack(
    deps,
    clusterId,
    stack,
    {
      ...options,
      approveCommand: formatApproveFilesCommand(source),
      formerContents: options.mayUseFormerObjects ? await readFormerContents(history) : [],
      readLastGoodServices: () => readLastGoodServices(history),
    },
    state,
  );
  const { current } = plan;
  await refuseMissingImages(deps, clusterId, plan, missingImages);
  const cluster = requireCluster(deps.clusters, clusterId);
  const volumeProblems = await refuseReboundVolumes(deps, cluster, plan, options.hasPermission);

  const drift = await findDrift(history, current);
  const fileDrift = await findDriftFromFile(history, current, 'ALL', drift);
  markOverwrites(plan.steps, current, fileDrift);
  // A version that is older than its cluster was copied by a rebuild. A missing service was then skipped by the rebuild
  // and not removed by a user, so creating it overwrites no change.
  const writtenAt = findLastWritten(history)?.createdAt;
  if (writtenAt && writtenAt < (deps.clusters.find(clusterId)?.createdAt ?? writtenAt))
    for (const step of plan.steps) if (step.does === 'CREATE') step.overwrites = [];
  const dataWarnings = await warnOfLeftData(deps, clusterId, plan);
  const warnings = [
    ...plan.warnings,
    ...plan.steps
      .filter(({ overwrites }) => overwrites.length > 0)
      .map(
        (step): Warning => ({
          code: 'OVERWRITES_CHANGES',
          message: `${describeOverwrites(step)}, and this deployment reverts that`,
          target: step.id,
        }),
      ),
    ...warnOfStoppedRuns(plan.steps, current, fileDrift),
    ...warnOfRevertedRotations(
      plan.steps,
      current,
      fileDrift.newest && indexByName(fileDrift.newest.services),
    ),
    ...dataWarnings,
    ...(options.awaitsTasks ? [] : await warnAboutPlannedRelease(deps, cluster, plan, dataWarnings)),
  ];

  const isOverwritten = plan.steps.some(changesService);
  const baseline = await planBaseline(deps, history, current, drift, { isOverwritten, verify: true });
  const nextTarget = await findNextTarget(history, plan, baseline);
  baseline.retainedNumber = nextTarget?.number;
  const targets = plan.steps.some(isCleanupStep)
    ? [baseline.restore.content, await history.read(nextTarget)]
    : [];
  const retained = new Set(
    targets.flatMap((content) => [
      ...(content?.secrets ?? []).map(({ name }) => `SECRET ${name}`),
      ...(content?.configs ?? []).map(({ name }) => `CONFIG ${name}`),
    ]),
  );
  const steps = plan.steps.filter(
    (step) => !isCleanupStep(step) || !retained.has(`${step.kind} ${step.name}`),
  );
  const volumeWarnings = await warnOfChangedVolumes(deps, cluster, plan);
  return {
    ...plan,
    stack: { ...plan.stack, warnings: [...plan.stack.warnings, ...volumeWarnings] },
    steps,
    volumeProblems,
    warnings,
    history,
    drift,
    baseline,
  };
};

/** @param mayWriteConfigs without it, the files of configs were not compared and say nothing about their data. */
export const toDeploymentContent = (
  plan: DeploymentPlan,
  { versionSource }: LoadedSource,
  mayWriteConfigs: boolean,
): Promise<VersionContent> => {
  const stack: Stack = { ...plan.stack, ...(!mayWriteConfigs && { configs: [] }) };
  const { networks, configs } = toStackContent(stack, null);
  const declared = { ...emptyContent, networks, configs, source: versionSource };
  return toPlannedContent(stack.name, plan, declared, plan.drift.newest);
};
