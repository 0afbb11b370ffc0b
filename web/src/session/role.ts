// Names the roles.
import type { Role } from '../../generated/documents.ts';
import { formatList } from '../ui/format.ts';

type RoleFields = { role: Role; isOwner: boolean };

export const roleNames: Readonly<Record<Role, string>> = {
  VIEWER: 'Viewer',
  OPERATOR: 'Operator',
  ADMIN: 'Admin',
  OWNER: 'Owner',
};

/** The API reports an owner as an admin with `isOwner`. */
const getRole = ({ role, isOwner }: RoleFields): Role => (isOwner ? 'OWNER' : role);

export const formatRole = (principal: RoleFields): string => roleNames[getRole(principal)];

/** Returns text such as `Operator of shop and blog`. */
export const describeGrant = ({ role, stacks }: { role: Role; stacks: readonly string[] | null }): string =>
  stacks === null ? roleNames[role] : `${roleNames[role]} of ${formatList(stacks)}`;
