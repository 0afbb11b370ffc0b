// Parses and formats the roles and permissions of keys and accounts.
import { type Role, ViewerDocument } from './generated/documents.ts';
import type { Session } from './session.ts';
import { parseEnum } from './values.ts';

export const parseRole = parseEnum('VIEWER', 'OPERATOR', 'ADMIN', 'OWNER');

export const formatRole = ({ role, isOwner }: { role: Role; isOwner?: boolean }): string =>
  isOwner ? 'owner' : role.toLowerCase();

/** `all` expands to the caller's own permissions, because even the admin role lacks some. */
export const resolvePermissions = async (
  session: Session,
  permissions: string[] | undefined,
): Promise<string[] | undefined> =>
  permissions?.includes('all') ? (await session.request(ViewerDocument, {})).viewer.permissions : permissions;
