// Loads the audit log page by page, newest first. New records are prepended automatically.
import { useCallback, useEffect, useRef, useState } from 'react';
import { type AuditFilter, HistoryDocument, type HistoryQuery } from '../../generated/documents.ts';
import { useLiveState } from '../live/live.tsx';
import { type ApiError, tryRequest } from '../live/transport.ts';

export type AuditRecord = HistoryQuery['auditLog']['edges'][number]['node'];

type AuditLogState = {
  records: readonly AuditRecord[];
  /** The cursor of the next page, or null if there is none. */
  nextCursor: string | null;
  errors: readonly ApiError[];
  isLoading: boolean;
};

const initialState: AuditLogState = { records: [], nextCursor: null, errors: [], isLoading: true };

/** The debounce delay between an audit event and the refetch. */
const debounceMs = 300;

export const useAuditLog = (
  filter: AuditFilter,
): AuditLogState & { more: () => void; reload: () => void } => {
  const [state, setState] = useState<AuditLogState>(initialState);
  const key = JSON.stringify(filter);
  /** Responses for an earlier filter are discarded. */
  const currentKey = useRef(key);
  currentKey.current = key;
  const fetchPage = useCallback(
    async (
      after: string | null,
      merge: (previous: AuditLogState, page: AuditLogState) => AuditLogState,
    ): Promise<void> => {
      setState((previous) => ({ ...previous, isLoading: true }));
      const { data, errors } = await tryRequest(HistoryDocument, {
        filter: JSON.parse(key) as AuditFilter,
        after,
      });
      if (currentKey.current !== key) return;
      const page = data?.auditLog;
      if (!page) return setState((previous) => ({ ...previous, errors, isLoading: false }));
      const { hasNextPage, endCursor } = page.pageInfo;
      const records = page.edges.map(({ node }) => node);
      const next = { records, nextCursor: hasNextPage ? endCursor : null, errors, isLoading: false };
      setState((previous) => merge(previous, next));
    },
    [key],
  );
  const reload = useCallback(() => void fetchPage(null, (_, page) => page), [fetchPage]);
  useEffect(() => {
    setState(initialState);
    reload();
  }, [reload]);
  const tick = useLiveState(({ ticks }) => ticks.audit);
  const handledTick = useRef(tick);
  useEffect(() => {
    if (handledTick.current === tick) return;
    const timer = setTimeout(() => {
      handledTick.current = tick;
      void fetchPage(null, (previous, page) => {
        const newestSeq = previous.records[0]?.seq ?? 0;
        const newRecords = page.records.filter(({ seq }) => seq > newestSeq);
        // There may be more new records than fit on one page, so the page replaces the list.
        if (newRecords.length === page.records.length) return page;
        return { ...previous, records: [...newRecords, ...previous.records], errors: [], isLoading: false };
      });
    }, debounceMs);
    return () => clearTimeout(timer);
  }, [tick, fetchPage]);
  const more = useCallback(() => {
    if (state.nextCursor === null || state.isLoading) return;
    void fetchPage(state.nextCursor, (previous, page) => {
      const oldestSeq = previous.records.at(-1)?.seq ?? Number.POSITIVE_INFINITY;
      return {
        ...page,
        records: [...previous.records, ...page.records.filter(({ seq }) => seq < oldestSeq)],
      };
    });
  }, [fetchPage, state.nextCursor, state.isLoading]);
  return { ...state, more, reload };
};
