// The names of a cluster's networks: services tell ids alone.
import { NetworkNamesDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';

/** `nameOf` an id; while it is not known, the beginning of the id. */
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
