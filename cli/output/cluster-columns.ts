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

export const clusterColumns: Column<ClusterFieldsFragment>[] = [
  ['ID', ({ id }) => id],
  ['NAME', ({ name }) => name],
  ['STATE', formatClusterState],
  ['NODES', ({ counts }) => `${counts.ready}/${counts.nodes}`],
  ['MANAGERS', ({ quorum }) => `${quorum.reachable}/${quorum.managers}`],
  ['CAN LOSE', ({ quorum }) => (quorum.tolerates < 0 ? 'quorum lost' : String(quorum.tolerates))],
  ['ADOPTED', ({ adoptedAt }) => (adoptedAt === null ? 'no' : formatTimeAgo(adoptedAt))],
];
