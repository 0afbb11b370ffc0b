// Provides the signed-in principal, a user or an API key, and its permissions.
import { createContext, type ReactNode, useContext } from 'react';
import type { Permission } from '../../../shared/permissions.ts';
import type { ViewerQuery } from '../../generated/documents.ts';
import { anywhere, findPermissionError, hasWholeCluster, type PlaceFilter, wholeCluster } from './grants.ts';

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

/** @returns a message if the viewer lacks the permission in one of the places, and otherwise null. */
export type CheckPermission = (permission: Permission | null, ...places: PlaceFilter[]) => string | null;

/** Without a place, any grant that is not limited to stacks counts. Signing in belongs to no place. */
const getDefaultPlace = (permission: Permission): PlaceFilter =>
  permission === 'session:create' ? anywhere : wholeCluster();

/** @param defaultPlace applies to checks that name no place. */
export const usePermission = (defaultPlace?: PlaceFilter): CheckPermission => {
  const { grants } = useViewer();
  return (permission, ...places) =>
    permission === null
      ? null
      : ((places.length > 0 ? places : [defaultPlace ?? getDefaultPlace(permission)])
          .map((place) => findPermissionError(grants, permission, place))
          .find(Boolean) ?? null);
};

/** @param cluster an id. Without it, any cluster counts. */
export const useHasWholeCluster = (cluster?: string): boolean => hasWholeCluster(useViewer().grants, cluster);
