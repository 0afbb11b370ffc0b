// Resolves the permissions that the user typed for a key or an account.
import { ViewerDocument } from './generated/documents.ts';
import type { Session } from './session.ts';

/** `all` expands to the caller's own permissions, because even the admin role lacks some. */
export const resolvePermissions = async (
  session: Session,
  permissions: string[] | undefined,
): Promise<string[] | undefined> =>
  permissions?.includes('all') ? (await session.request(ViewerDocument, {})).viewer.permissions : permissions;
