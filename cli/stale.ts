// What commands do while the managers of a cluster cannot be read.
import type { Session } from './session.ts';

export const warnStale = (session: Session, cluster: string): void =>
  session.err(`Warning: Cannot read ${cluster} now; showing the last known state`);

/** Whether a request failed because no manager can be read. */
export const isUnreadableError = (error: unknown): boolean =>
  ['CLUSTER_UNREACHABLE', 'NO_LEADER', 'SWARM_LOCKED'].includes(Object(error).code);
