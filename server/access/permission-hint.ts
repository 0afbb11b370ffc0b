// Tells a key or user how to get a missing permission, with a command to paste.
import { coversPlace, formatGrant, type GrantSpec, type Place } from '../../shared/grants.ts';
import { quoteForShell, sh } from '../../shared/shell-quote.ts';
import { findSimpleGrant, type Grants } from './grants.ts';
import { roles, stackPermissions } from './permissions.ts';
import { nameRole } from './step-access.ts';

/** `name` is what the command takes: the id of a key whose name is not unique. */
export type HintRecipient = { kind: 'key' | 'account' | 'oidc'; name: string; grants: Grants };

const includes = (permissions: readonly string[], permission: string): boolean =>
  permissions.includes(permission);

const formatCommand = (group: string, name: string, flag: string, values: readonly string[]): string =>
  [sh`skep ${group} update ${name}`, ...values.map((value) => `${flag} ${quoteForShell(value)}`)].join(' ');

const addPermissions = (grant: GrantSpec, added: readonly string[]): GrantSpec => ({
  ...grant,
  permissions: [...new Set([...grant.permissions, ...added])].filter(
    (name) => !includes(roles[grant.role], name),
  ),
});

/** Returns the grants with the permissions added, or a hint if that would widen a limit to clusters or stacks. */
const widenGrants = (
  grants: Grants,
  required: readonly string[],
  place: Place | 'anywhere',
): GrantSpec[] | string => {
  const usable = grants.filter(({ clusters, stacks }) => clusters?.length !== 0 && stacks?.length !== 0);
  const fitsStacks = required.every((permission) => includes(stackPermissions, permission));
  const candidates = usable.filter(
    (grant) => (fitsStacks || grant.stacks === null) && (place === 'anywhere' || coversPlace(grant, place)),
  );
  const target = candidates.find(({ stacks }) => stacks !== null) ?? candidates[0];
  if (!target)
    return grants.some(({ stacks }) => stacks !== null)
      ? `ask ${nameRole(required)}, or use a key or an account that is not limited to stacks`
      : 'use a key or an account that is not limited to clusters';
  const hasStackGrants = usable.some(({ stacks }) => stacks !== null);
  // A team that also sees the whole cluster gets another stack, not the permission for the cluster.
  if (
    hasStackGrants &&
    fitsStacks &&
    target.stacks === null &&
    place !== 'anywhere' &&
    place.stack !== null
  ) {
    const clusters = target.clusters && place.cluster !== null ? [place.cluster] : null;
    // A deployment also needs the operator's other permissions, such as the one for its default network.
    const role = required.includes('service:write') ? 'operator' : 'viewer';
    return [...usable, addPermissions({ role, permissions: [], clusters, stacks: [place.stack] }, required)];
  }
  const widened = addPermissions(target, required);
  const isUnchanged = formatGrant(widened) === formatGrant(addPermissions(target, []));
  if (isUnchanged && !target.hasLegacyStackLimits)
    return 'use a key or an account that is not limited to clusters';
  return usable.map((grant) => (grant === target ? widened : grant));
};

/**
 * The command grants what the recipient has and what is missing, and nothing else. It is the end of the hint.
 * @param ownerSetupHint how to create the first owner, or null if there is one.
 */
export const formatPermissionHint = (
  { kind, name, grants }: HintRecipient,
  required: readonly string[],
  place: Place | 'anywhere',
  ownerSetupHint: string | null,
): string => {
  const widened = widenGrants(grants, required, place);
  if (typeof widened === 'string') return widened;
  const extra = widened.flatMap(({ permissions }) => permissions);
  const texts = widened.map(formatGrant);
  const isSimple = findSimpleGrant(grants) !== null;
  if (kind === 'oidc') {
    const setting = isSimple ? `permissions: [${extra.join(', ')}]` : `grants: ${JSON.stringify(texts)}`;
    return `set this for your group in the server’s SKEP_OIDC_GROUPS file, restart the server and sign in again: ${setting}`;
  }
  const command =
    kind === 'account' && isSimple
      ? formatCommand('account', name, '--permission', extra)
      : formatCommand(kind, name, '--grant', texts);
  const remedy = `update your ${kind}: ${command}`;
  if (extra.every((permission) => includes(roles.admin, permission))) return `an admin can ${remedy}`;
  return ownerSetupHint === null ? `an owner can ${remedy}` : `${ownerSetupHint}. That owner can ${remedy}`;
};
