// Says whether a node counts as up. Docker's status lags behind a dead leader, and does not change without a quorum.
import type { Cluster, ObservedNode } from '../cluster.ts';

/** Returns since when the node has been down by Docker's status or by its health, or null if it is not. */
export const findDownSince = ({
  status,
  health,
  downSince,
  updatedAt,
}: Pick<ObservedNode, 'status' | 'updatedAt'> & Partial<Pick<ObservedNode, 'health' | 'downSince'>>):
  | string
  | null => {
  if (status.state === 'DOWN') return downSince ?? updatedAt;
  // The health of a node that is Ready again follows a moment later.
  return status.state !== 'READY' && health?.state === 'DOWN' ? (health.since ?? updatedAt) : null;
};

/** Returns null if the managers cannot be read, and no agent confirms that the node's engine runs. */
export const isNodeUp = (
  { readError }: Cluster,
  { status, health, hostId }: ObservedNode,
): boolean | null => {
  if (!readError || status.state !== 'READY') return status.state === 'READY';
  if (health.state === 'DOWN') return false;
  const isUnconfirmed =
    health.cause === 'AGENT_SILENT' ||
    health.cause === 'ENGINE_DOWN' ||
    (hostId === null && health.state === 'UNKNOWN');
  return isUnconfirmed ? null : true;
};
