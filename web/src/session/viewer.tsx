// Provides the signed-in principal, a user or an API key, and its permissions.
import { createContext, type ReactNode, useContext } from 'react';
import type { ViewerQuery } from '../../generated/documents.ts';
import { formatPermissionError } from './permission-error.ts';

export type Viewer = ViewerQuery['viewer'];

const ViewerContext = createContext<Viewer | null>(null);

export const ViewerProvider = ({ viewer, children }: { viewer: Viewer; children: ReactNode }) => (
  <ViewerContext.Provider value={viewer}>{children}</ViewerContext.Provider>
);

export const useViewer = (): Viewer => {
  const viewer = useContext(ViewerContext);
  if (!viewer) throw new Error('useViewer outside of a ViewerProvider');
  return viewer;
};

/**
 * Returns a function that checks a permission. It returns a message if the viewer lacks the permission, and
 * otherwise null.
 */
export const usePermission = (): ((permission: string | null) => string | null) => {
  const { permissions, role } = useViewer();
  return (permission) =>
    permission === null || permissions.includes(permission) ? null : formatPermissionError(permission, role);
};
