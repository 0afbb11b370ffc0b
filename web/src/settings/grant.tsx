// Form fields for a grant: a role, additional permissions, and the clusters that it applies to.
import '../style/guide.css';
import '../style/form.css';
import { PermissionsDocument, type PermissionsQuery, type Role } from '../../generated/documents.ts';
import { useSituation } from '../frame/situation.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { roleNames } from '../session/role.ts';
import { useViewer } from '../session/viewer.tsx';
import { Checkbox } from '../ui/field.tsx';

export type Grant = { role: Role; permissions: readonly string[]; clusters: readonly string[] };

export const defaultGrant: Grant = { role: 'VIEWER', permissions: [], clusters: [] };

/** Converts a grant to mutation input. */
export const toGrantInput = ({ role, permissions, clusters }: Grant) => ({
  role,
  permissions: permissions.length > 0 ? [...permissions] : null,
  clusters: role !== 'OWNER' && clusters.length > 0 ? [...clusters] : null,
});

const roleDescriptions: readonly (readonly [Role, string])[] = [
  ['VIEWER', 'Sees state and activity, but no logs, environment values or config contents'],
  ['OPERATOR', 'Also deploys services, reads logs and drains nodes'],
  ['ADMIN', 'Also manages hosts, clusters, secrets, keys and accounts'],
  ['OWNER', 'Every permission: also host access, shells, config contents and other owners'],
];

/** Returns why the viewer cannot change this key, account or session, or null. */
export const useOwnerError = (target: { isOwner: boolean }): string | null =>
  useViewer().isOwner || !target.isOwner ? null : 'Only an owner can do this';

/** Returns a function that formats cluster ids as names, such as `production, staging`. */
export const useClusterNames = (): ((ids: readonly string[] | null) => string) => {
  const { clusters } = useSituation();
  return (ids) =>
    ids === null ? 'All' : ids.map((id) => clusters.find((other) => other.id === id)?.name ?? id).join(', ');
};

/** Returns a function that lists the permissions that a role below owner does not include. */
export const useExtraPermissions = (): ((role: Role) => PermissionsQuery['permissions']) => {
  const { data } = useLiveQuery(PermissionsDocument, {}, { topics: [] });
  return (role) => (data?.permissions ?? []).filter(({ roles }) => !roles.includes(role));
};

const toggleItem = (items: readonly string[], item: string, isOn: boolean): string[] =>
  isOn ? [...items, item] : items.filter((other) => other !== item);

export const GrantFields = ({ grant, onChange }: { grant: Grant; onChange: (grant: Grant) => void }) => {
  const viewer = useViewer();
  const { clusters } = useSituation();
  const extraPermissions = useExtraPermissions()(grant.role);
  const canGrant = (role: Role): boolean => role !== 'OWNER' || viewer.isOwner;
  const isOwnerGrant = grant.role === 'OWNER';
  return (
    <>
      <fieldset>
        <legend>Role</legend>
        <div className="choices">
          {roleDescriptions.map(([role, text]) => (
            <label key={role}>
              <input
                type="radio"
                name="role"
                checked={grant.role === role}
                disabled={!canGrant(role)}
                onChange={() => onChange({ ...grant, role, permissions: [] })}
              />
              <b>{roleNames[role]}</b>
              <small>{canGrant(role) ? text : 'Only an owner can give this role'}</small>
            </label>
          ))}
        </div>
      </fieldset>
      {!isOwnerGrant && clusters.length > 1 && (
        <fieldset>
          <legend>Clusters</legend>
          <div className="checks cols">
            {clusters.map(({ id, name }) => (
              <Checkbox
                key={id}
                label={name}
                isOn={grant.clusters.includes(id)}
                onChange={(isOn) => onChange({ ...grant, clusters: toggleItem(grant.clusters, id, isOn) })}
              />
            ))}
          </div>
          <p className="note">{viewer.clusters === null ? 'None selected: all.' : 'Select at least one.'}</p>
        </fieldset>
      )}
      {!isOwnerGrant && (
        <details className="past">
          <summary>
            {grant.permissions.length > 0
              ? `${grant.permissions.length} more permissions`
              : 'More permissions'}
          </summary>
          <div className="group">
            {extraPermissions.map(({ name, description }) => (
              <Checkbox
                key={name}
                label={<code>{name}</code>}
                text={`${description}${viewer.permissions.includes(name) ? '' : ' You do not have it, so you cannot give it.'}`}
                isOn={grant.permissions.includes(name)}
                onChange={(isOn) =>
                  viewer.permissions.includes(name) &&
                  onChange({ ...grant, permissions: toggleItem(grant.permissions, name, isOn) })
                }
              />
            ))}
          </div>
        </details>
      )}
    </>
  );
};
