// The table of clusters, for `skep cluster ls` and `skep status`.
import type { ClusterFieldsFragment } from '../generated/documents.ts';
import { type Column, capitalize, formatTimeAgo } from './print.ts';

/**
 * Having few managers is a valid choice, so AT_RISK alone is not shown as a problem, unlike a service without
 * tasks. `skep problems` has the details.
 */
export const formatClusterState = ({
  state,
  isHealthy,
}: Pick<ClusterFieldsFragment, 'state' | 'isHealthy'>): string =>
  state !== 'HEALTHY' && state !== 'AT_RISK' ? capitalize(state) : isHealthy ? 'Healthy' : 'Has problems';

/** The numbers of a cluster that cannot be read are those of its last read. An election is no lost quorum. */
const formatTolerance = ({ state, quorum }: ClusterFieldsFragment): string => {
  if (state === 'UNREACHABLE') return 'unknown';
  if (state === 'NO_LEADER') return 'no leader';
  return quorum.tolerates < 0 ? 'quorum lost' : String(quorum.tolerates);
};

export const clusterColumns: Column<ClusterFieldsFragment>[] = [
  ['ID', ({ id }) => id],
  ['NAME', ({ name }) => name],
  ['STATE', formatClusterState],
  ['NODES', ({ state, counts }) => `${state === 'UNREACHABLE' ? '?' : counts.ready}/${counts.nodes}`],
  [
    'MANAGERS',
    ({ state, quorum }) => `${state === 'UNREACHABLE' ? '?' : quorum.reachable}/${quorum.managers}`,
  ],
  ['CAN LOSE', formatTolerance],
  ['ADOPTED', ({ adoptedAt }) => (adoptedAt === null ? 'no' : formatTimeAgo(adoptedAt))],
];
