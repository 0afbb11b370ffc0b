// Shows the grants of keys, accounts and sessions.
import {
  type GrantPartsFragment,
  PermissionsDocument,
  type PermissionsQuery,
} from '../../generated/documents.ts';
import { useSituation } from '../frame/situation.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { roleNames } from '../session/role.ts';
import { useViewer } from '../session/viewer.tsx';
import { plural } from '../ui/format.ts';

/** Returns why the viewer cannot change this key, account or session, or null. */
export const useOwnerError = (target: { isOwner: boolean }): string | null =>
  useViewer().isOwner || !target.isOwner ? null : 'Only an owner can do this';

/** Returns a function that formats cluster ids as names, such as `production, staging`. */
export const useClusterNames = (): ((ids: readonly string[] | null) => string) => {
  const situation = useSituation();
  const clusters = [...situation.clusters, ...situation.replacedClusters];
  return (ids) =>
    ids === null ? 'All' : ids.map((id) => clusters.find((other) => other.id === id)?.name ?? id).join(', ');
};

export type Permission = PermissionsQuery['permissions'][number];

export const usePermissionList = (): readonly Permission[] =>
  useLiveQuery(PermissionsDocument, {}, { topics: [] }).data?.permissions ?? [];

/** A stored grant can repeat permissions that its role has anyway. */
export const listExtraPermissions = (
  all: readonly Permission[],
  grant: { role: GrantPartsFragment['role']; permissions: readonly string[] },
): string[] =>
  all
    .filter(({ name, roles }) => grant.permissions.includes(name) && !roles.includes(grant.role))
    .map(({ name }) => name);

/** One line for each grant, such as `Operator and secret:write for shop-* on production`. */
export const GrantList = ({ grants }: { grants: readonly GrantPartsFragment[] }) => {
  const formatClusters = useClusterNames();
  const all = usePermissionList();
  const describe = (grant: GrantPartsFragment): string => {
    const { role, clusters, stacks } = grant;
    const permissions = listExtraPermissions(all, grant);
    const extra = permissions.length > 1 ? plural(permissions.length, 'permission') : permissions[0];
    const scope = [
      stacks && `for ${stacks.join(', ') || 'no stack'}`,
      clusters && `on ${formatClusters(clusters) || 'no cluster'}`,
    ].filter(Boolean);
    return [roleNames[role], ...(extra ? [`and ${extra}`] : []), ...scope].join(' ');
  };
  return grants.map((grant) => (
    <div key={JSON.stringify(grant)} title={listExtraPermissions(all, grant).join(', ') || undefined}>
      {describe(grant)}
    </div>
  ));
};
