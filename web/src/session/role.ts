// Names the roles.
import type { Role } from '../../generated/documents.ts';

type RoleFields = { role: Role; isOwner: boolean };

export const roleNames: Readonly<Record<Role, string>> = {
  VIEWER: 'Viewer',
  OPERATOR: 'Operator',
  ADMIN: 'Admin',
  OWNER: 'Owner',
};

/** The API reports an owner as an admin with `isOwner`. */
export const getRole = ({ role, isOwner }: RoleFields): Role => (isOwner ? 'OWNER' : role);

export const formatRole = (principal: RoleFields): string => roleNames[getRole(principal)];
