// Plans a deployment and collects every known problem with it. Deployments and rollbacks both use it.

import { carryOverPin } from '../../../../../shared/service-pins.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { combineByCause, type ServiceWarning } from '../../../../operations/shared-cause.ts';
import { Failure } from '../../../../platform/failure.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Approval } from '../../../../swarm/approvals/approval.ts';
import {
  getApprovedAccess,
  markApproved,
  withRootFlags,
} from '../../../../swarm/approvals/approved-findings.ts';
import { requireCluster } from '../../../../swarm/clusters/find.ts';
import { findInvalidSetting } from '../../../../swarm/clusters/object-rules/host-access.ts';
import { isInStacks } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import { findPinConflict } from '../../../../swarm/services/data/pins/rules.ts';
import { readServiceOptions } from '../../../../swarm/services/options.ts';
import type { Service } from '../../../../swarm/services/swarm-service.ts';
import type { VersionContent } from '../../../../swarm/versions/version.ts';
import { indexByName } from '../by-name.ts';
import {
  createForeignPrefixTest,
  filterOwnedObjects,
  listExistingStacks,
  type ObjectScopes,
  refuseForeignNames,
} from '../stack-scope.ts';
import { readStackState, type StackState } from '../stack-state.ts';
import {
  checkServiceAcceptable,
  checkUpdateCanProgress,
  countDisplacedTasks,
  createClassifier,
  explainPendingTasks,
  normalizeStack,
  type StacksDeps,
} from './checks.ts';
import { collectDeployWarnings } from './deploy-warnings.ts';
import {
  findUnusedVersions,
  type ValueComparisonContext,
  warnOfUncomparedValues,
  withVersions,
} from './file-versions.ts';
import { findForeignNameProblems, listSharedNetworks, warnOfSharedNames } from './network-names.ts';
import { warnOfFullSubnets, warnOfNewNetworks } from './network-warnings.ts';
import { getOutsideAccess } from './outside-access.ts';
import { planObjects } from './plan-objects.ts';
import { findOrphanedServices, planServices, type ServicePlanOptions } from './plan-services.ts';
import { markEarlyRemovals } from './prune-order.ts';
import { createRemoveStep, type StackStep } from './step.ts';
import { assertAgentsAllowStack, checkStepAccess } from './step-access.ts';
import { findSwarmPortProblems } from './swarm-ports.ts';

export type StackPlan = {
  /** The stack, with the names that its secrets and configs have in the cluster. */
  stack: Stack;
  steps: StackStep[];
  /** The first step that the cluster would reject. */
  refusal: { step: StackStep; failure: Failure } | null;
  /** The problems of the steps that are about existing volumes with other options. No approval ends them. */
  volumeProblems?: string[];
  /** The cluster state that the stack was compared with. */
  current: StackState;
  /** The warnings that are not about a line of the files. Those are in `stack`. */
  warnings: Warning[];
};

export type PlanStackOptions = ServicePlanOptions &
  Pick<ValueComparisonContext, 'mayWrite' | 'knownChanges'> & {
    hasPermission: (permission: string) => boolean;
    /** The stacks that the caller is limited to, or null if there is no limit. */
    stackScope: readonly string[] | null;
    /** The stacks whose networks, secrets and configs the caller may change. The default is no limit. */
    objectScopes?: ObjectScopes;
    /** The approvals of the stack that count for the caller. */
    approvals?: readonly Approval[];
    /** The command that a refusal names for approving what the stack lacks. */
    approveCommand: string;
    mayUseFormerObjects?: boolean;
    /** Earlier states of the stack whose outside objects the caller may use again. */
    formerContents?: readonly VersionContent[];
  };

export type ClusterState = { objects: StackState; allServices: Service[] };

/** @throws Failure if a read fails. */
export const readClusterState = async (
  deps: StacksDeps,
  clusterId: string,
  stack: string,
): Promise<ClusterState> => {
  const [objects, allServices] = await Promise.all([
    readStackState(deps, clusterId, stack),
    deps.services.all(clusterId),
  ]);
  return { objects, allServices };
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
  state?: ClusterState,
): Promise<StackPlan> => {
  const { objects: clusterObjects, allServices } =
    state ?? (await readClusterState(deps, clusterId, parsedStack.name));
  const { stackScope, approvals = [], formerContents = [], approveCommand } = options;
  const { usable: current, findForeignVolume } = getOutsideAccess(
    parsedStack.name,
    { objects: clusterObjects, allServices },
    { stackScope, approvals, formerContents },
  );
  const { objectScopes = { NETWORK: null, SECRET: null, CONFIG: null } } = options;
  const normalized = await normalizeStack(parsedStack);
  // Comparing a value with another stack's secret would let the caller guess it.
  const stack = await withVersions(
    { deps, clusterId, ...options },
    normalized,
    filterOwnedObjects(clusterObjects, objectScopes),
  ).catch((error: unknown) => {
    if (error instanceof Failure && error.code === 'NOT_ALLOWED')
      assertAgentsAllowStack(deps, clusterId, normalized, current);
    throw error;
  });
  const classify = createClassifier(stack, current);
  const steps = [
    ...planObjects(stack, current, stackScope && approveCommand),
    ...(await planServices(deps, clusterId, stack, current, options)),
  ];
  refuseForeignNames(steps, clusterObjects, { ...objectScopes, SERVICE: stackScope }, allServices);
  const sharedNetworks = listSharedNetworks(stack.name, current, allServices);
  const restoresOwnState = options.isRollback && formerContents.length > 0;
  const hasForeignPrefix =
    stackScope && !restoresOwnState
      ? createForeignPrefixTest(stackScope, listExistingStacks(clusterObjects, allServices))
      : null;
  const removed = new Set(steps.filter(({ does }) => does === 'REMOVE').map(({ id }) => id));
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
  const deployed = indexByName(current.services);
  const orphans = findOrphanedServices(stack, current);
  const removedFirstIds = markEarlyRemovals(deps, clusterId, steps, current).map(({ id }) => id);
  const rootContext = { stack: stack.name, approvals: deps.approvals.list(clusterId) };
  let refusal: StackPlan['refusal'] = null;
  const warnings = warnOfNewNetworks(deps, clusterId, stack, {
    existing: clusterObjects.networks,
    isLimited: stackScope !== null,
  });
  const unsent: ServiceWarning[] = [];
  await mapInSlices(stack.services, async (service) => {
    const planned = serviceSteps.get(service.name);
    if (!planned?.write) return;
    const before = knownById.get(planned.id ?? '') ?? null;
    planned.findings = markApproved(classify(service), approvals);
    planned.approveCommand = withRootFlags(approveCommand, planned.findings, rootContext);
    const { allowances, denial } = checkStepAccess(deps, clusterId, options.hasPermission, planned);
    planned.write.needs = allowances;
    planned.write.approvedAccess = getApprovedAccess(planned.findings);
    // An unchanged service that the caller may not write must not fail the deployment.
    if (denial && (planned.reason === 'RENEW_CREDENTIALS' || planned.reason === 'RESUME_UPDATE')) {
      Object.assign(planned, { does: 'KEEP', reason: null, write: null, restarts: 0, stops: 0 });
      const cause = `is unchanged and is not sent again, so it keeps its registry credentials and update state: ${denial.message}`;
      unsent.push({
        code: 'SERVICES_KEEP_CREDENTIALS',
        message: `${service.name} ${cause}`,
        target: planned.id,
        service: { serviceId: planned.id, name: service.name },
        cause: `the service ${cause}`,
      });
    }
    if (planned.does === 'KEEP') return;
    const pinned = { ...service, spec: carryOverPin(planned.write.spec, service.spec) };
    const failure =
      findInvalidSetting(planned.findings) ??
      findPinConflict(deps.pins, clusterId, pinned.spec, deployed.get(service.name)?.spec ?? null) ??
      (await checkServiceAcceptable(projectedDeps, clusterId, service, before, stackScope)) ??
      (planned.id && planned.restarts > planned.stops
        ? await checkUpdateCanProgress(deps, clusterId, service, planned.id)
        : null);
    if (failure) {
      const orphan = orphans.find(({ name }) => name === failure.details.conflictingService);
      const message = `${failure.message}${orphan ? ', which the files no longer have; remove it with --prune' : ''}`;
      planned.problems.push(message);
      refusal ??= {
        step: planned,
        failure: new Failure(failure.code, message, failure.hint, {
          ...failure.details,
          ...(orphan && { orphanedService: orphan.name }),
        }),
      };
    }
    const foreign = findForeignVolume(service);
    if (foreign)
      planned.problems.push(
        `a key for stacks cannot use the volume ${foreign}; give it a name that starts with ${parsedStack.name}_ and that no other stack can have, or ask for an approval: ${approveCommand}`,
      );
    if (hasForeignPrefix)
      planned.problems.push(
        ...findForeignNameProblems(service, before, sharedNetworks, hasForeignPrefix),
        ...findSwarmPortProblems(requireCluster(deps.clusters, clusterId), service.spec, before),
      );
    if (planned.id)
      planned.restarts = Math.max(planned.restarts, countDisplacedTasks(deps, clusterId, pinned, planned.id));
    const pendingReason = explainPendingTasks(
      deps,
      clusterId,
      pinned,
      planned.id,
      stackScope,
      removedFirstIds,
    );
    if (pendingReason) planned.waits = pendingReason;
  });
  warnings.push(
    ...combineByCause(unsent),
    ...warnOfFullSubnets(deps, requireCluster(deps.clusters, clusterId), stack, steps, current),
  );
  // After the update, a service's current spec becomes its previous spec.
  const updated = new Set(steps.filter(({ write }) => write).map(({ id }) => id));
  const afterwards = remaining.map((service) =>
    updated.has(service.id) ? { ...service, previous: service } : service,
  );
  const unused = findUnusedVersions(parsedStack, stack, current, afterwards).filter(
    ({ kind }) => options.mayWrite[kind],
  );
  steps.push(...unused.map((object) => createRemoveStep(object.kind, object)));
  const fileWarnings = [
    ...stack.warnings,
    ...warnOfUncomparedValues(stack, current, options),
    ...(await collectDeployWarnings(stack, current)),
    ...warnOfSharedNames(stack, sharedNetworks, (service) => isInStacks(stackScope, service)),
  ];
  return { stack: { ...stack, warnings: fileWarnings }, steps, refusal, current, warnings };
};
