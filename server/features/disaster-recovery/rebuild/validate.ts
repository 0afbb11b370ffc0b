// Checks a rebuild before its first change. The old tasks still run then, so secrets and data can still be rescued.

import { formatNames } from '../../../../shared/format-names.ts';
import { toSingleLine } from '../../../../shared/printable.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { ValidationResult } from '../../../operations/action.ts';
import { getRequester } from '../../../operations/child.ts';
import { type Guard, guardNames, type Operation, type Warning } from '../../../operations/operation.ts';
import { isProtectionGuard, mergeGuards } from '../../../operations/validation.ts';
import { createConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import { Failure, type FailureInfo, toFailureInfo } from '../../../platform/failure.ts';
import { remedies } from '../../../platform/remedies.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { getClusterRemedy } from '../../../swarm/clusters/health/advice.ts';
import { isBeyondRecovery, listManagers } from '../../../swarm/clusters/health/manager-states.ts';
import { formatRecord } from '../../../swarm/services/data/inventory/record.ts';
import { listAnonymousRecords } from '../recovery/losses.ts';
import type { RebuildContext } from './context.ts';
import type { RebuildDeps } from './deps.ts';
import { joinRefusals, type RebuildPlan } from './plan.ts';
import { notRestored, type RebuildStep } from './step.ts';
import { listSourcesToPause } from './take-over.ts';

const maxConcurrentDryRuns = 8;

/** @throws Failure HAS_QUORUM, MANAGER_REMAINS */
export const checkLost = ({ hosts }: RebuildDeps, cluster: Cluster): void => {
  if (cluster.dissolvedAt || isBeyondRecovery(cluster, listManagers(cluster, hosts))) return;
  const message = `${cluster.name} still has a manager, so it needs no rebuild`;
  throw cluster.readError
    ? new Failure('MANAGER_REMAINS', message, getClusterRemedy(cluster, hosts))
    : new Failure('HAS_QUORUM', message, sh`see what it needs: skep cluster advice ${cluster.name}`);
};

/** @throws Failure CLUSTER_NOT_EMPTY, also if the services may already run in a third cluster. */
const checkEmpty = (deps: RebuildDeps, { from, into, current }: RebuildContext): void => {
  const record = deps.rebuilds.find(from.id);
  if (record?.into === into.id) return;
  const earlier = deps.clusters.find(record?.into ?? '');
  if (earlier && !earlier.dissolvedAt)
    throw new Failure(
      'CLUSTER_NOT_EMPTY',
      `${from.name} is already being rebuilt in ${earlier.name}`,
      sh`continue with --into ${earlier.name}, or dissolve that cluster`,
    );
  const names = [...current.services, ...deps.repositories.list(into.id)].map(({ name }) => name);
  if (names.length > 0)
    throw new Failure(
      'CLUSTER_NOT_EMPTY',
      `${into.name} is not empty: it has ${formatNames(names)}`,
      remedies.createCluster,
    );
};

/** A new task gets a new anonymous volume, and a host that leaves removes the containers that lead to the old ones. */
const checkAnonymousData = ({ dataTracker }: RebuildDeps, { from, machines }: RebuildContext): Guard[] => {
  const leaving = new Set(machines.filter(({ state }) => state === 'MEMBER').map(({ node }) => node.id));
  const records = listAnonymousRecords(dataTracker, from.id).filter(({ nodeId }) => leaving.has(nodeId));
  const message = `the new tasks start without the ${formatNames(records.map(formatRecord))}. Copy what you need first`;
  return records.length === 0 ? [] : [{ guard: 'LOCAL_DATA', message }];
};

/** A service is checked only for access, because its networks and secrets do not exist yet. */
const dryRunStep = async (
  deps: RebuildDeps,
  parent: Operation,
  step: RebuildStep,
): Promise<Failure | Guard[]> => {
  const toRefusal = ({ code, message, hint, isMultiline }: FailureInfo): Failure =>
    new Failure(code, `cannot ${toSingleLine(step.name)}: ${message}`, hint, { isMultiline });
  try {
    const input = { ...step.input, dryRun: true };
    const { failure, guards } = (await deps.operations().perform(getRequester(parent), step.mutation, input))
      .operation;
    if (step.stage === 'services') return failure?.code === 'NOT_ALLOWED' ? toRefusal(failure) : [];
    if (failure && !guardNames.some((name) => name === failure.code)) return toRefusal(failure);
    return guards.filter(({ guard }) => !isProtectionGuard({ guard }) && !step.overrides?.includes(guard));
  } catch (error) {
    if (error instanceof Failure) return toRefusal(toFailureInfo(error));
    throw error;
  }
};

const warnAboutTakeover = (deps: RebuildDeps, { context, warnings }: RebuildPlan): Warning[] => [
  ...listSourcesToPause(
    deps,
    context,
    warnings.flatMap(({ target }) => target ?? []),
  ).map(({ stack }) => ({
    code: 'SYNC_PAUSED' as const,
    message: `${stack} follows git and is paused, because a sync would create its missing services and reset its placements; to resume: ${sh`skep stack resume ${stack}`}`,
    target: stack,
  })),
  ...(deps.declarations.find(context.from.id)
    ? [notRestored('the fleet document is not restored; apply it again')]
    : []),
];

/** @throws Failure with everything that stands in the way. The operation then still has its warnings. */
export const validateRebuild = async (
  deps: RebuildDeps,
  plan: RebuildPlan,
  operation: Operation,
): Promise<ValidationResult> => {
  const { context, steps } = plan;
  if (context.lost.observedAt === null || context.lost.nodes.length === 0)
    throw new Failure(
      'NOT_FOUND',
      `Skep has not stored the services and nodes of ${context.from.name}`,
      'deploy your stack files instead',
    );
  checkEmpty(deps, context);
  const limit = createConcurrencyLimit(maxConcurrentDryRuns);
  // The other steps need the hosts to have left.
  const results = await Promise.all(
    steps
      .filter(({ stage }) => stage !== 'join' && stage !== 'nodes')
      .map((step) => limit(() => dryRunStep(deps, operation, step))),
  );
  const guards = results.flatMap((result) => (result instanceof Failure ? [] : result));
  const warnings = [...plan.warnings, ...warnAboutTakeover(deps, plan)];
  const refusal = joinRefusals([...plan.refusals, ...results.filter((result) => result instanceof Failure)]);
  if (!refusal) return { guards: mergeGuards([...checkAnonymousData(deps, context), ...guards]), warnings };
  operation.warnings = warnings;
  throw refusal;
};
