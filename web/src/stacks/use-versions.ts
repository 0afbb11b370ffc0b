// Follows the stored versions of a stack.
import { StackVersionsDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';

/** An empty name is a stack that does not exist yet. */
export const useStackVersions = (cluster: string, stack: string, options: { pollSeconds?: number } = {}) => {
  const { data, ...query } = useLiveQuery(
    StackVersionsDocument,
    { cluster, stack },
    { topics: ['operation'], pause: stack === '', ...options },
  );
  return { ...query, versions: data?.stackVersions ?? [] };
};
