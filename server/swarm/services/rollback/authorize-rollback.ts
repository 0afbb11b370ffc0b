// Checks the spec to which a rollback would return. Service rollbacks, stack rollbacks and restores all use it.
import type { HostAccessPermissions } from '../../../../shared/spec-policy/authorize.ts';
import { classifyService } from '../../../../shared/spec-policy/classify.ts';
import { differsOnlyInPlacement, hasPlacement } from '../../../../shared/spec-policy/placement.ts';
import { Failure } from '../../../platform/failure.ts';
import { requireCluster } from '../../clusters/find.ts';
import { findSuitableManagers } from '../../clusters/managers/suitable-managers.ts';
import { authorizeHostAccess } from '../../clusters/object-rules/host-access.ts';
import type { ServicesDeps } from '../deps.ts';
import type { ServiceRead } from '../read.ts';

/**
 * @returns the entries that the agent must allow in addition to the command.
 * @throws Failure FORBIDDEN, NOT_ALLOWED
 */
export const authorizeRollback = (
  { service, stored }: ServiceRead,
  permissions: HostAccessPermissions,
): string[] => {
  const { spec, previous, hostNetworks, isFromOlderAgent } = stored;
  if (previous === null) return [];
  const allowances = authorizeHostAccess(
    classifyService(previous, { hostNetworks: new Set(hostNetworks) }),
    permissions,
  );
  if (
    isFromOlderAgent &&
    !hasPlacement(previous) &&
    hasPlacement(spec) &&
    differsOnlyInPlacement(previous, spec)
  )
    throw new Failure(
      'NOT_ALLOWED',
      `the previous spec of ${service.name} has no Placement, and Docker's rollback to it can crash the managers`,
      'update the agents, which then roll back another way: skep host update',
    );
  return allowances;
};

/**
 * Authorizes the rollback and checks that a manager's agent allows it.
 * @throws Failure from `authorizeRollback` or `findSuitableManagers`.
 */
export const assertCanRollBack = (
  { managers, clusters }: Pick<ServicesDeps, 'managers' | 'clusters'>,
  clusterId: string,
  read: ServiceRead,
  permissions: HostAccessPermissions,
): void => {
  const allowances = authorizeRollback(read, permissions);
  findSuitableManagers(managers, requireCluster(clusters, clusterId), ['RollBackService', ...allowances]);
};
