// Resolves the names of services, because tasks refer to them only by id.
import { useRef } from 'react';
import { ServiceNamesDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';

type ServiceNameInfo = { name: string; stack: string | null };

/** @returns a function that looks up a service by id. It uses a shortened id while the name is unknown. */
export const useServiceNames = (
  cluster: string,
  ids: readonly (string | null)[],
): ((id: string) => ServiceNameInfo) => {
  const uniqueIds = [...new Set(ids.filter((id) => id !== null))].sort();
  const { data } = useLiveQuery(
    ServiceNamesDocument,
    { cluster, ids: uniqueIds },
    { topics: [], pause: uniqueIds.length === 0 },
  );
  // Names that were already resolved stay available while others are being fetched.
  const { current: cache } = useRef(new Map<string, ServiceNameInfo>());
  for (const { node } of data?.services?.edges ?? []) cache.set(node.id, node);
  return (id) => cache.get(id) ?? { name: id.slice(0, 12), stack: null };
};
