// Loads the maintenances that have not ended.
import { MaintenancesDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';

export const useOpenMaintenances = () => {
  const { data, ...query } = useLiveQuery(MaintenancesDocument, { open: true }, { topics: ['operation'] });
  return { ...query, operations: data?.operations.edges.map(({ node }) => node) ?? [] };
};
