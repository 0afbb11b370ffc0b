// The git sources of a cluster's stacks, and their states.
import { GitSourcesDocument, type GitSourcesQuery } from '../../../generated/documents.ts';
import { useLiveQuery } from '../../live/live.tsx';
import { formatEnum } from '../../ui/format.ts';
import type { StateName } from '../../ui/state.tsx';

export type GitSource = GitSourcesQuery['gitSources'][number];

const noSources: readonly GitSource[] = [];

/** @param stack selects one stack. Nothing is requested while it is empty. */
export const useGitSources = (cluster: string | undefined, stack?: string) => {
  const { data, ...query } = useLiveQuery(
    GitSourcesDocument,
    { cluster: cluster ?? '', stack: stack ?? null },
    { topics: ['gitSource', 'operation'], pause: cluster === undefined || stack === '' },
  );
  return { ...query, sources: data?.gitSources ?? noSources };
};

const syncStates: Readonly<Record<string, readonly [StateName, string]>> = {
  SYNCED: ['ok', 'Synced'],
  PENDING: ['busy', 'Pending'],
  SYNCING: ['busy', 'Syncing'],
  OUT_OF_SYNC: ['off', 'Out of sync'],
  WAITING: ['warn', 'Waiting'],
  FAILED: ['bad', 'Failed'],
  UNKNOWN: ['warn', 'Unknown'],
};

export const getSyncState = ({ state, pause, syncWarnings }: GitSource): readonly [StateName, string] => {
  if (pause && state !== 'SYNCING') return ['off', 'Paused'];
  const [is, text] = syncStates[state] ?? ['off', formatEnum(state)];
  return [state === 'OUT_OF_SYNC' && syncWarnings.length > 0 ? 'warn' : is, text];
};

/** @param stack the stack to follow, or to follow with other options. */
export const getFollowPath = (cluster: string, stack?: string): string =>
  `/deploy/${cluster}/git${stack ? `?name=${encodeURIComponent(stack)}` : ''}`;
