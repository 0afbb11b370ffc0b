// Loads the maintenances that have not ended.
import { MaintenancesDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';

/** The subjects and steps of their findings make a much larger page exceed the server's cost limit. */
const pageSize = 30;

export const useOpenMaintenances = () => {
  const { data, ...query } = useLiveQuery(
    MaintenancesDocument,
    { open: true, first: pageSize },
    { topics: ['operation'] },
  );
  return { ...query, operations: data?.operations.edges.map(({ node }) => node) ?? [] };
};
