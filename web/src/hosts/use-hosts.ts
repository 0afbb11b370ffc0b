// Lists all hosts that the user may see.
import { HostListDocument } from '../../generated/documents.ts';
import { type LiveQueryResult, useLiveList } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { useAutoJoinPolling } from './auto-join.tsx';
import type { HostSummary } from './state.ts';

const noHosts: readonly HostSummary[] = [];

export const useHosts = ({
  pause = false,
} = {}): Omit<LiveQueryResult<unknown>, 'data'> & { hosts: readonly HostSummary[] } => {
  const [polling, observeHosts] = useAutoJoinPolling();
  const { items = noHosts, ...result } = useLiveList(HostListDocument, {}, ({ hosts }) => hosts, {
    ...polling,
    topics: ['host'],
    partialTopic: 'host',
    pause: usePermission()('host:read') !== null || pause,
  });
  observeHosts(items);
  return { hosts: items, ...result };
};
