// Shows the grants of keys, accounts and sessions.
import type { GrantPartsFragment } from '../../generated/documents.ts';
import { useSituation } from '../frame/situation.tsx';
import { roleNames } from '../session/role.ts';
import { useViewer } from '../session/viewer.tsx';
import { plural } from '../ui/format.ts';

/** Returns why the viewer cannot change this key, account or session, or null. */
export const useOwnerError = (target: { isOwner: boolean }): string | null =>
  useViewer().isOwner || !target.isOwner ? null : 'Only an owner can do this';

/** Returns a function that formats cluster ids as names, such as `production, staging`. */
export const useClusterNames = (): ((ids: readonly string[] | null) => string) => {
  const { clusters } = useSituation();
  return (ids) =>
    ids === null ? 'All' : ids.map((id) => clusters.find((other) => other.id === id)?.name ?? id).join(', ');
};

/** One line for each grant, such as `Operator and secret:write for shop-* on production`. */
export const GrantList = ({ grants }: { grants: readonly GrantPartsFragment[] }) => {
  const formatClusters = useClusterNames();
  const describe = ({ role, permissions, clusters, stacks }: GrantPartsFragment): string => {
    const extra = permissions.length > 1 ? plural(permissions.length, 'permission') : permissions[0];
    const scope = [
      stacks && `for ${stacks.join(', ') || 'no stack'}`,
      clusters && `on ${formatClusters(clusters) || 'no cluster'}`,
    ].filter(Boolean);
    return [roleNames[role], ...(extra ? [`and ${extra}`] : []), ...scope].join(' ');
  };
  return grants.map((grant) => (
    <div key={JSON.stringify(grant)} title={grant.permissions.join(', ') || undefined}>
      {describe(grant)}
    </div>
  ));
};
