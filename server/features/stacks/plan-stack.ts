// Plans a deployment and collects every known problem with it. Used by the planStack query and before each
// deployment.
import type { Stack } from '../../../stack-file/stack.ts';
import { Failure } from '../../platform/failure.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { readServiceOptions } from '../../swarm/services/options.ts';
import type { HostAccessGrants } from '../../swarm/services/privileged.ts';
import { indexByName } from './by-name.ts';
import {
  checkServiceAcceptable,
  checkServiceAccess,
  checkUpdateCanProgress,
  countDisplacedTasks,
  createClassifier,
  explainPendingTasks,
  normalizeStack,
  type StacksDeps,
} from './checks.ts';
import { collectDeployWarnings } from './deploy-warnings.ts';
import { createVolumeCheck } from './foreign-volume.ts';
import { createStep, findOrphanedServices, planSteps, type StackStep } from './plan.ts';
import {
  createForeignPrefixTest,
  filterOwnedObjects,
  filterUsableObjects,
  refuseForeignNames,
} from './stack-scope.ts';
import { readStackState, type StackState } from './stack-state.ts';
import {
  findUnusedVersions,
  type ValueComparisonContext,
  warnOfUncomparedValues,
  withVersions,
} from './versions.ts';

export type StackPlan = {
  /** The stack, with the names that its secrets and configs have in the cluster. */
  stack: Stack;
  steps: StackStep[];
  /** The first step that the cluster would reject. */
  refusal: { step: StackStep; failure: Failure } | null;
  /** The cluster state that the stack was compared with. */
  current: StackState;
};

export type PlanStackOptions = { prune: boolean } & HostAccessGrants &
  Pick<ValueComparisonContext, 'mayWrite'> & {
    /** The stacks that the caller is limited to, or null if there is no limit. */
    stackScope: readonly string[] | null;
  };

/**
 * @param parsedStack the stack as the files declare it.
 * @throws Failure if a read fails.
 */
export const planStack = async (
  deps: StacksDeps,
  clusterId: string,
  parsedStack: Stack,
  options: PlanStackOptions,
): Promise<StackPlan> => {
  const [clusterObjects, allServices] = await Promise.all([
    readStackState(deps, clusterId, parsedStack.name),
    deps.services.all(clusterId),
  ]);
  const current = filterUsableObjects(clusterObjects, options.stackScope);
  // Comparing a value with another stack's secret would let the caller guess it.
  const stack = await withVersions(
    { deps, clusterId, ...options },
    await normalizeStack(parsedStack),
    filterOwnedObjects(clusterObjects, options.stackScope),
  );
  const classify = createClassifier(stack, current);
  const steps = await planSteps(stack, current, options.prune);
  if (options.stackScope)
    refuseForeignNames(
      steps,
      clusterObjects,
      options.stackScope,
      createForeignPrefixTest(options.stackScope, allServices),
    );
  const findForeignVolume =
    options.stackScope && createVolumeCheck(parsedStack.name, options.stackScope, allServices);
  const getServiceIds = (does: StackStep['does']): Set<string | null> =>
    new Set(
      steps
        .filter((candidate) => candidate.kind === 'SERVICE' && candidate.does === does)
        .map(({ id }) => id),
    );
  const [removed, updated] = [getServiceIds('REMOVE'), getServiceIds('UPDATE')];
  const remaining = allServices.filter(({ id }) => !removed.has(id));
  // Each service's ports are checked against all other services as they will be after this deployment.
  const desired = indexByName(stack.services);
  const stackServiceIds = new Set(current.services.map(({ id }) => id));
  const projected = await mapInSlices(remaining, (service) => {
    const desiredService = stackServiceIds.has(service.id) ? desired.get(service.name) : undefined;
    return desiredService ? { ...service, ...readServiceOptions(desiredService.spec, 'ports') } : service;
  });
  const projectedDeps = { ...deps, services: { ...deps.services, all: async () => projected } };
  const serviceSteps = indexByName(steps.filter(({ kind }) => kind === 'SERVICE'));
  const knownById = new Map(allServices.map((service) => [service.id, service]));
  const orphans = findOrphanedServices(stack, current);
  let refusal: StackPlan['refusal'] = null;
  await mapInSlices(stack.services, async (service) => {
    const planned = serviceSteps.get(service.name);
    if (!planned || planned.does === 'KEEP') return;
    const before = knownById.get(planned.id ?? '') ?? null;
    const failure =
      checkServiceAccess(deps, clusterId, classify(service), before !== null, options) ??
      (await checkServiceAcceptable(projectedDeps, clusterId, service, before, options.stackScope)) ??
      (planned.id && planned.restarts > 0
        ? await checkUpdateCanProgress(deps, clusterId, service, planned.id)
        : null);
    if (failure) {
      const orphan = orphans.find(({ name }) => name === failure.details.conflictingService);
      const message = `${failure.message}${orphan ? ', which the files no longer have; remove it with --prune' : ''}`;
      planned.problems.push(message);
      refusal ??= { step: planned, failure: new Failure(failure.code, message, failure.hint) };
    }
    const foreign = findForeignVolume?.(service);
    if (foreign)
      planned.problems.push(
        `a key for stacks cannot use the volume ${foreign}; give it a name that starts with ${parsedStack.name}_ and that no other stack can have`,
      );
    if (planned.id) planned.restarts ||= countDisplacedTasks(deps, clusterId, service, planned.id);
    const pendingReason = explainPendingTasks(deps, clusterId, service, planned.id, options.stackScope);
    if (pendingReason) planned.waits = pendingReason;
  });
  // After the update, a service's current spec becomes its previous spec.
  const afterwards = remaining.map((service) =>
    updated.has(service.id) ? { ...service, previous: service } : service,
  );
  const unused = findUnusedVersions(parsedStack, stack, current, afterwards).filter(
    ({ kind }) => options.mayWrite[kind],
  );
  steps.push(
    ...unused.map(
      ({ kind, id, name }): StackStep => ({ ...createStep(kind, name, null), id, does: 'REMOVE' }),
    ),
  );
  const warnings = [
    ...stack.warnings,
    ...warnOfUncomparedValues(stack, current, options.mayWrite),
    ...(await collectDeployWarnings(stack, current)),
  ];
  return { stack: { ...stack, warnings }, steps, refusal, current };
};
