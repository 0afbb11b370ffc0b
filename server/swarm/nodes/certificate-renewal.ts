// Infers from the updates of a demoted node whether it has a worker's certificate. Docker does not show a certificate's
// role, but each renewal updates the node twice: requested and issued. The first request usually precedes the change
// of the role and so gets a manager's certificate, and the engine then renews again.
import type { NodeEvent } from '../../../protocol/results/cluster.ts';
import { getEventTime } from '../clusters/changes/node-event-log.ts';

/** `ROLE_PENDING` means that the managers have not committed the new role, so no renewal can succeed yet. */
export type RenewalState = 'ROLE_PENDING' | 'RENEWED' | 'UNKNOWN';

/** An engine repeats a request that takes this long, and each repetition updates the node (swarmkit ca/certificates.go). */
const requestTimeoutMs = 5_000;
/** The demotion, the first request and its certificate. */
const updatesUntilFirstCertificate = 3;
/** The first renewal and the node's new session cause up to three updates after the change of the role. */
const maxFirstUpdates = 3;
/** The new session usually starts this soon after the change of the role. */
const newSessionMs = 1_000;

const getTimeMs = (event: NodeEvent): number => getEventTime(event).getTime();

const isPlainUpdate = ({ attributes }: NodeEvent): boolean =>
  Object.keys(attributes).every((key) => key === 'name');

/** @param updates those of the node, starting with the demotion. */
export const inferRenewal = (updates: readonly NodeEvent[]): RenewalState => {
  const [demotion] = updates;
  if (!demotion) return 'UNKNOWN';
  const index = updates.findLastIndex(({ attributes }) => attributes['role.new'] === 'worker');
  const roleChange = updates[index];
  if (!roleChange) return 'ROLE_PENDING';
  if (getTimeMs(roleChange) - getTimeMs(demotion) >= requestTimeoutMs) return 'UNKNOWN';
  const laterUpdates = updates.slice(index + 1).filter(isPlainUpdate);
  if (laterUpdates.length > maxFirstUpdates) return 'RENEWED';
  // A busy manager can issue the first certificate so late that it looks like the second.
  if (updates.slice(0, index).filter(isPlainUpdate).length < updatesUntilFirstCertificate) return 'UNKNOWN';
  const newSessionEndMs = getTimeMs(roleChange) + newSessionMs;
  return laterUpdates.filter((event) => getTimeMs(event) > newSessionEndMs).length >= 2
    ? 'RENEWED'
    : 'UNKNOWN';
};
