// Decides what the viewer's grants allow. The server has the last word; this only disables and hides things.
import { coversCluster, isInStackScope } from '../../../shared/grants.ts';
import type { Permission } from '../../../shared/permissions.ts';
import type { ViewerQuery } from '../../generated/documents.ts';
import { formatPermissionError, formatPlaceError } from './permission-error.ts';

export type Grant = ViewerQuery['viewer']['grants'][number];

/**
 * Where a permission is needed. `cluster` is an id. Null means that the object belongs to no cluster or to no
 * stack, and a missing key accepts any.
 */
export type PlaceFilter = { cluster?: string | null | undefined; stack?: string | null | undefined };

export const anywhere: PlaceFilter = {};

/** @param cluster any cluster if undefined. */
export const wholeCluster = (cluster?: string | null): PlaceFilter => ({ cluster, stack: null });

export const toServicePlace = (service: { clusterId: string; stack: string | null }): PlaceFilter => ({
  cluster: service.clusterId,
  stack: service.stack,
});

/** The label that Docker sets on the objects of a stack. */
export const stackLabel = 'com.docker.stack.namespace';

/** Returns the place of a network, secret or config. */
export const toObjectPlace = (object: {
  cluster: { id: string };
  labels: readonly { key: string; value: string }[];
}): PlaceFilter => ({
  cluster: object.cluster.id,
  stack: object.labels.find(({ key }) => key === stackLabel)?.value ?? null,
});

const matchesPlace = (grant: Grant, { cluster, stack }: PlaceFilter): boolean =>
  (cluster === undefined || coversCluster(grant, cluster)) &&
  (stack === undefined || isInStackScope(grant.stacks, stack));

/** Whether a grant covers more than stacks there, so that nodes and the cluster's state can be read. */
export const hasWholeCluster = (grants: readonly Grant[], cluster?: string): boolean =>
  grants.some((grant) => matchesPlace(grant, wholeCluster(cluster)));

/** Returns the names and patterns that the grants have in a cluster, or in any. */
export const listGrantedStacks = (grants: readonly Grant[], cluster?: string | null): string[] => [
  ...new Set(grants.flatMap((grant) => (matchesPlace(grant, { cluster }) && grant.stacks) || [])),
];

/** @returns null if a single grant covers both the permission and the place. */
export const findPermissionError = (
  grants: readonly Grant[],
  permission: Permission,
  place: PlaceFilter,
): string | null => {
  const holders = grants.filter(({ effectivePermissions }) => effectivePermissions.includes(permission));
  if (holders.some((grant) => matchesPlace(grant, place))) return null;
  if (holders.length > 0)
    return formatPlaceError(permission, place, listGrantedStacks(holders, place.cluster));
  return formatPermissionError(
    permission,
    grants.every(({ role }) => role === 'VIEWER'),
  );
};
