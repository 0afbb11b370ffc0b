// Follows the updates that Swarm has rolled back.
import { useMemo } from 'react';
import { RolledBackUpdatesDocument, type RolledBackUpdatesQuery } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';

export type RolledBackUpdates = NonNullable<RolledBackUpdatesQuery['stacks']>[number]['rolledBackUpdates'];

/** Returns them by the name of their stack. Nothing is read while no service of `services` is rolled back. */
export const useRolledBackUpdates = (
  cluster: string,
  services: readonly { updateStatus: { state: string } | null }[],
): ReadonlyMap<string, RolledBackUpdates> => {
  const pause = !services.some(({ updateStatus }) => updateStatus?.state === 'ROLLBACK_COMPLETED');
  const { data } = useLiveQuery(
    RolledBackUpdatesDocument,
    { cluster },
    { topics: ['service', 'operation'], pause },
  );
  return useMemo(
    () => new Map(pause ? [] : data?.stacks?.map(({ name, rolledBackUpdates }) => [name, rolledBackUpdates])),
    [data, pause],
  );
};
