// Limits the audit records in a response to those that the caller may see.
import { wholeCluster } from '../../../shared/grants.ts';
import type { Context } from '../../graphql/context.ts';
import type { AuditScope } from '../scope.ts';

export const getAuditScope = (
  { principals, clusters, requester: { actor, scope } }: Context,
  permission: 'audit:read' | 'operation:read',
): AuditScope => {
  const whole = principals.getClusterScope(actor, permission, false);
  if (whole === null || !scope?.includesStackGrants) return whole;
  // Every role has both permissions.
  const stackRecords = principals
    .getGrants(actor)
    .filter((grant) => !grant.hasLegacyStackLimits)
    .flatMap((grant) => {
      const clusterIds = grant.clusters ?? clusters.list().map(({ id }) => id);
      return (grant.stacks ?? []).map((stack) => ({ stack, clusterIds }));
    });
  return [...whole, ...stackRecords];
};

export const seesAllRecords = (
  { principals, requester }: Pick<Context, 'principals' | 'requester'>,
  clusterId: string | null,
): boolean => principals.authorize(requester.actor, 'audit:read', wholeCluster(clusterId));
