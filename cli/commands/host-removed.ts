// The ephemeral hosts that Skep has removed: `skep host ls --removed`, and finding one to revoke.
import { RemovedHostsDocument, type RemovedHostsQuery } from '../generated/documents.ts';
import { isUnknownQueryError } from '../older-server.ts';
import { type Column, formatTimeAgo, printList } from '../output/print.ts';
import { ambiguousNameError, fetchAllHosts, fitsHost, pickHostToRemove } from '../resolve-names.ts';
import type { Session } from '../session.ts';

type RemovedHost = RemovedHostsQuery['removedHosts'][number];

const columns: Column<RemovedHost>[] = [
  ['ID', ({ id }) => id],
  ['NAME', ({ name }) => name],
  ['LINE', ({ enrolmentId }) => enrolmentId],
  ['CAUSE', ({ hasLeft }) => (hasLeft ? 'Left' : 'Vanished')],
  ['REMOVED', ({ removedAt }) => formatTimeAgo(removedAt)],
];

/** Servers up to 0.3.0 remove no hosts. */
const fetchRemovedHosts = (session: Session, reference: string | null): Promise<RemovedHost[]> =>
  session.request(RemovedHostsDocument, { reference }).then(
    ({ removedHosts }) => removedHosts,
    (error: unknown) => (isUnknownQueryError(error) ? [] : Promise.reject(error)),
  );

export const printRemovedHosts = async (session: Session): Promise<void> => {
  const hosts = await fetchRemovedHosts(session, null);
  printList(session, hosts, columns);
  if (hosts.length >= 1_000) session.err('Only the newest 1,000 are listed.');
  if (hosts.length > 0) session.hint('To keep one from returning: skep host revoke ID');
};

/** A name means a removed host only if no current host has it. */
export const resolveHostToRevoke = async (
  session: Session,
  reference: string,
): Promise<{ id: string; name: string }> => {
  const hosts = await fetchAllHosts(session);
  const isCurrent = hosts.some((host) => host.id === reference || fitsHost(host, reference));
  const removed = isCurrent ? [] : await fetchRemovedHosts(session, reference);
  if (removed.length > 1)
    throw ambiguousNameError(reference, removed, ({ name, removedAt }) => [
      name,
      `removed ${formatTimeAgo(removedAt)}`,
    ]);
  return removed[0] ?? pickHostToRemove(hosts, reference);
};
