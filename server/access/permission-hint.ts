// Tells a key or user how to get a missing permission, with a command to paste.
import { quoteForShell } from '../../shared/shell-quote.ts';
import { type RoleName, roles, stackPermissions } from './permissions.ts';

export type HintRecipient = {
  kind: 'key' | 'account' | 'oidc';
  name: string;
  role: RoleName;
  permissions: readonly string[];
  clusters: readonly string[] | null;
  stacks?: readonly string[] | null;
};

const includes = (permissions: readonly string[], permission: string): boolean =>
  permissions.includes(permission);

const repeatFlag = (flag: string, values: readonly string[] | null | undefined): string[] =>
  (values ?? []).flatMap((value) => [flag, value]);

const formatCommand = (command: string, name: string, flags: readonly string[]): string => {
  const args = name.startsWith('-') ? [...flags, '--', name] : [name, ...flags];
  return `skep ${command} ${args.map(quoteForShell).join(' ')}`;
};

/**
 * The command grants what the recipient has and what is missing, and nothing else. It is the end of the hint.
 * @param ownerSetupHint how to create the first owner, or null if there is one.
 */
export const formatPermissionHint = (
  { kind, name, role, permissions, clusters, stacks }: HintRecipient,
  required: readonly string[],
  ownerSetupHint: string | null,
): string => {
  if (stacks && required.some((permission) => !includes(stackPermissions, permission)))
    return 'use a key that is not limited to stacks';
  const missing = required.filter((permission) => !includes([...roles[role], ...permissions], permission));
  if (missing.length === 0 || clusters?.length === 0)
    return 'use a key or an account that is not limited to clusters';

  const extra = [...new Set([...permissions, ...missing])].filter((other) => !includes(roles[role], other));
  if (kind === 'oidc')
    return `set this for your group in the server’s SKEP_OIDC_GROUPS file, restart the server and sign in again: permissions: [${extra.join(', ')}]`;

  const permissionFlags = repeatFlag('--permission', extra);
  const scopeFlags = [...repeatFlag('--for-cluster', clusters), ...repeatFlag('--for-stack', stacks)];
  // A key cannot be changed, so it is replaced.
  const remedy =
    kind === 'key'
      ? `create a key to use instead: ${formatCommand('key create', name, ['--role', role, ...scopeFlags, ...permissionFlags])}`
      : `update your account: ${formatCommand('account update', name, permissionFlags)}`;
  if (extra.every((permission) => includes(roles.admin, permission))) return `an admin can ${remedy}`;
  return ownerSetupHint === null ? `an owner can ${remedy}` : `${ownerSetupHint}. That owner can ${remedy}`;
};
