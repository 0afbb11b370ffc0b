// Chooses and plans the target of rollbackStack: a stored version, or else Docker's previous specs.

import { sh } from '../../../../../shared/shell-quote.ts';
import type { Guard, Operation, Warning } from '../../../../operations/operation.ts';
import type { Database } from '../../../../platform/database/database.ts';
import { Failure, ignoreFailure } from '../../../../platform/failure.ts';
import { serviceSubject } from '../../../../platform/finding.ts';
import { requireCluster } from '../../../../swarm/clusters/find.ts';
import type { ResourceDeps } from '../../../../swarm/nodes/impact/read-resources.ts';
import { isGoodVersion, type Version, type VersionContent } from '../../../../swarm/versions/version.ts';
import type { RollbackPlan } from '../deployment.ts';
import { readLastGoodServices, type StackHistory } from '../history.ts';
import { refuseReboundVolumes } from '../plan/bound-volumes.ts';
import { findMissingPermissions, getCallerRights, type StacksDeps } from '../plan/checks.ts';
import type { ClusterState, StackPlan } from '../plan/plan-stack.ts';
import { isServiceStep } from '../plan/step.ts';
import { listReleasedServices } from '../releases/release.ts';
import { listAddedNetworks, planRollback, type RollbackTarget } from './plan-rollback.ts';
import {
  findLastDeployment,
  findServicesChangedSince,
  listCreatedObjects,
  toPreviousSpecsTarget,
} from './previous-specs.ts';
import {
  createRefusal,
  findDefaultTarget,
  findNumberedTarget,
  type LiveState,
  warnOfBadVersion,
} from './rollback-target.ts';

export type RollbackDeps = StacksDeps & ResourceDeps & { db: Database };
type TargetChoice = { target: RollbackTarget; guards: Guard[]; warnings: Warning[] };

/** A rollback saves the state that it replaces without checking it, even if that is a good release that was scaled. */
const isKnownToRun = async (
  history: StackHistory,
  version: Version,
  content: VersionContent,
): Promise<boolean> => {
  if (version.cause !== 'OBSERVED' || version.outcome !== 'UNVERIFIED') return isGoodVersion(version);
  const before = history.versions.find(({ number }) => number < version.number);
  const good = before && isGoodVersion(before) ? await history.read(before) : null;
  return good !== null && (await listReleasedServices(good, content)).length === 0;
};

const chooseVersion = async (
  { versions }: RollbackDeps,
  history: StackHistory,
  version: Version,
): Promise<TargetChoice> => {
  const content = await versions.readContent(version);
  return {
    target: { number: version.number, content },
    guards: [],
    warnings: (await isKnownToRun(history, version, content)) ? [] : [warnOfBadVersion(version)],
  };
};

/** @throws Failure NO_PREVIOUS_SPEC */
const choosePreviousSpecs = async (
  { db }: RollbackDeps,
  plan: RollbackPlan,
  { objects }: ClusterState,
): Promise<TargetChoice> => {
  const { clusterId, stack } = plan;
  const { deployment, done, wasRolledBack } = await findLastDeployment(db, clusterId, stack, objects);
  const target = await toPreviousSpecsTarget(stack, objects, done);
  if (wasRolledBack && !done.some((change) => isServiceStep(change) && change.did !== 'REMOVE'))
    throw createRefusal(stack, `the last change of ${stack} was a rollback`);
  if (target.content.services.length === 0)
    throw new Failure(
      'NO_PREVIOUS_SPEC',
      `${stack} has no earlier version`,
      sh`see: skep stack history ${stack}`,
    );
  plan.done = done;
  const changed = deployment ? await findServicesChangedSince(db, { ...deployment, done }) : [];
  return {
    target,
    guards: [
      ...changed.map((name) => ({
        guard: 'CHANGED_SINCE' as const,
        message: `${name} was changed after the deployment, and Docker keeps only the version before that change`,
        title: `${name} was changed after the deployment`,
        subjects: [
          serviceSubject({ serviceId: null, name }, 'returns only to the version before that change'),
        ],
      })),
      ...done
        .filter((change) => isServiceStep(change) && change.did === 'REMOVE')
        .map(({ name }) => ({
          guard: 'SERVICE_NOT_STORED' as const,
          message: `the deployment removed ${name}, which cannot be restored because its spec is not stored`,
          title: `${name} cannot be restored`,
          subjects: [
            serviceSubject(
              { serviceId: null, name },
              'was removed by the deployment, and its spec is not stored',
            ),
          ],
        })),
    ],
    warnings: [],
  };
};

/**
 * Chooses the target, and records it in `plan`.
 * @throws Failure NO_PREVIOUS_SPEC
 */
export const chooseTarget = async (
  deps: RollbackDeps,
  plan: RollbackPlan,
  state: ClusterState,
  history: StackHistory,
  live: LiveState | null,
): Promise<TargetChoice> => {
  const { stack } = plan;
  // Programs rely on this code, although NOT_FOUND would fit better.
  if (history.versions.length === 0 && !state.objects.services.some((service) => service.stack === stack))
    throw new Failure('NO_PREVIOUS_SPEC', `there is no stack ${stack}`, 'see: skep stack ls');
  const findDefault = (): Promise<Version | null> => findDefaultTarget(history, live);
  const version = plan.to == null ? await findDefault() : findNumberedTarget(history, plan.to);
  plan.version = version?.number ?? null;
  plan.isDefaultTarget = plan.to == null || version === (await findDefault().catch(ignoreFailure));
  return version ? chooseVersion(deps, history, version) : choosePreviousSpecs(deps, plan, state);
};

export const planTarget = async (
  deps: RollbackDeps,
  operation: Operation,
  plan: RollbackPlan,
  {
    state,
    history,
    target,
    credentials,
  }: { state: ClusterState; history: StackHistory; target: RollbackTarget; credentials: string | null },
): Promise<StackPlan> => {
  const rights = getCallerRights(deps, operation, { cluster: plan.clusterId, stack: plan.stack });
  const added =
    target.number === null
      ? listCreatedObjects(plan.done, state.objects)
      : listAddedNetworks(plan.stack, target, state.objects);
  const planned = await planRollback(deps, history, state, target, {
    ...rights,
    credentials,
    trustsReferences: rights.mayUseFormerObjects && (plan.isDefaultTarget ?? true),
    removable: added.filter((step) => findMissingPermissions([step], rights.hasPermission).length === 0),
    readLastGoodServices: () => readLastGoodServices(history, target.content),
  });
  const cluster = requireCluster(deps.clusters, plan.clusterId);
  const volumeProblems = await refuseReboundVolumes(deps, cluster, planned, rights.hasPermission);
  return { ...planned, volumeProblems };
};
