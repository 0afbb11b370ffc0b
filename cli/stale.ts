// What commands do while the managers of a cluster cannot be read.
import { formatTime } from '../shared/format-time.ts';
import { toSingleLine } from '../shared/printable.ts';
import { ClusterStalenessDocument, UnrecordedClustersDocument } from './generated/documents.ts';
import type { Session } from './session.ts';

/** This is a request of its own, because servers up to 0.5.0 and keys for stacks fail it. */
const isUnrecorded = (session: Session): Promise<boolean> =>
  session.request(UnrecordedClustersDocument, {}).then(
    ({ clusters }) => clusters.some((cluster) => cluster.isUnrecorded),
    () => false,
  );

/** Servers up to 0.3.0 do not report the time, and the keys for stacks of 0.2.0 may not read it. */
export const warnStale = async (session: Session, name: string): Promise<void> => {
  const response = await session.request(ClusterStalenessDocument, {}).catch(() => null);
  const cluster = response?.clusters.find((candidate) => candidate.name === name);
  const since = cluster?.staleSince ?? cluster?.servicesStaleSince;
  const cause = (await isUnrecorded(session))
    ? 'The server cannot write to its database'
    : `Cannot read ${toSingleLine(name)} now`;
  session.err(
    `Warning: ${cause}; showing the last known state${since ? `, as of ${formatTime(since)}` : ''}`,
  );
};

/** Whether a request failed because no manager can be read. */
export const isUnreadableError = (error: unknown): boolean =>
  ['CLUSTER_UNREACHABLE', 'NO_LEADER', 'SWARM_LOCKED'].includes(Object(error).code);
