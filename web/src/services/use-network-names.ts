// Resolves the names of a cluster's networks, because services refer to them only by id.
import { NetworkNamesDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';

/** `getNetworkName` returns a shortened id while the name is unknown. */
export const useNetworkNames = (
  cluster: string,
): { getNetworkName: (id: string) => string; names: string[]; isLoaded: boolean } => {
  const { data, errors } = useLiveQuery(NetworkNamesDocument, { cluster }, { topics: ['network'] });
  const names = new Map(data?.networks.edges.map(({ node }) => [node.id, node.name]));
  return {
    getNetworkName: (id) => names.get(id) ?? id.slice(0, 12),
    names: [...names.values()],
    isLoaded: data !== undefined || errors.length > 0,
  };
};
