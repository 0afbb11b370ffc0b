// Reports roles. Clients of earlier releases know three roles, so they see an owner as an admin.
import type { RoleName } from '../permissions.ts';
import { RoleEnum } from './enums.ts';

export const toReportedRole = (role: RoleName): RoleName => (role === 'owner' ? 'admin' : role);

export const roleFieldOptions = {
  type: RoleEnum,
  description: 'ADMIN for an owner: see `isOwner`.',
  resolve: ({ role }: { role: RoleName }): RoleName => toReportedRole(role),
};

export const isOwnerFieldOptions = {
  description: 'True if it has the role OWNER.',
  resolve: ({ role }: { role: RoleName }): boolean => role === 'owner',
};
