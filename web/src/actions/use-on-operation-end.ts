// Lets a page refetch data that has no events, once an operation that it started has ended.
import { useEffect, useState } from 'react';
import { isFinal } from '../../../shared/operation-states.ts';
import { OperationProgressDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';

/** Pass `watch` to `onStart` of the action's dialog. */
export const useOnOperationEnd = (
  onEnd: () => void,
): { isRunning: boolean; watch: (operation: { id: string }) => void } => {
  const [id, setId] = useState<string | null>(null);
  const { data } = useLiveQuery(
    OperationProgressDocument,
    { id: id ?? '' },
    { topics: ['operation'], pause: id === null },
  );
  const hasEnded = data?.operation != null && isFinal(data.operation.state);
  // biome-ignore lint/correctness/useExhaustiveDependencies: this must run once for each operation
  useEffect(() => {
    if (!hasEnded) return;
    setId(null);
    onEnd();
  }, [hasEnded]);
  return { isRunning: id !== null, watch: (operation) => setId(operation.id) };
};
