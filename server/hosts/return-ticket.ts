// What Skep stores about a removed ephemeral host, so that it can return.
import type { Transaction } from '../platform/database/database.ts';
import type { AutoJoin, Host, InterruptedJoin } from './host.ts';

export type ReturnTerms = {
  /** A user had drained or paused its node. */
  isDrained: boolean;
  /** A user had taken it out of its cluster, so it returns without joining. */
  isTakenOut: boolean;
  /** Set if it left by itself. It returns only with another boot id. */
  leftBootId: string | null;
};

/** It is stored as JSON with the former host. */
export type ReturnTicket = ReturnTerms &
  Pick<Host, 'publicKey' | 'engineId'> & {
    enrolmentId: string;
    enrolledAt: string;
    autoJoin?: AutoJoin;
    interruptedJoin?: InterruptedJoin;
  };

/** The engine must leave a node that was removed. One that Skep could not find may still become the host's node. */
const toInterruptedJoin = ({ autoJoin }: Host): InterruptedJoin => {
  if (autoJoin?.state !== 'WAITING' || autoJoin.nodeId) return {};
  const { abandonedNodeId, removedNodeId, operationId, earlierOperationId } = autoJoin;
  return abandonedNodeId
    ? { removedNodeId: abandonedNodeId }
    : { removedNodeId, operationId, earlierOperationId };
};

/** Returns null for a host that must not return. */
export const toReturnJson = (host: Host, terms: ReturnTerms | null): string | null => {
  const { publicKey, engineId, enrolmentId, enrolledAt, autoJoin, revokedAt, quarantine } = host;
  if (terms === null || enrolmentId === null || revokedAt || quarantine) return null;
  const ticket: ReturnTicket = {
    ...terms,
    publicKey,
    engineId,
    enrolmentId,
    enrolledAt: enrolledAt.toISOString(),
    interruptedJoin: toInterruptedJoin(host),
    ...(terms.isTakenOut &&
      autoJoin && { autoJoin: { ...autoJoin, removal: undefined, isNamedByUser: undefined } }),
  };
  return JSON.stringify(ticket);
};

/** Gives the use of an ephemeral host back to its install command. */
export const releaseEnrolmentUse = async (
  tx: Transaction,
  { isEphemeral, enrolmentId }: Host,
): Promise<void> => {
  if (!isEphemeral || enrolmentId === null) return;
  await tx.enrolment.updateMany({
    where: { id: enrolmentId },
    data: { hostsLeft: { increment: 1 }, usedAt: null },
  });
};
