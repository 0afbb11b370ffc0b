// The ephemeral hosts that Skep has removed and that may still return. They are only in the database.
import type { FormerHost as Row } from '../../prisma/generated/client.ts';
import type { AuditDeps } from '../audit/deps.ts';
import type { Transaction } from '../platform/database/database.ts';
import { Failure } from '../platform/failure.ts';
import { createAutoJoin } from './auto-join.ts';
import { createHost, findFreeName } from './new-host.ts';
import type { Hosts } from './registry.ts';
import type { ReturnTicket } from './return-ticket.ts';
import { describeSuspension } from './suspended-enrolments.ts';

export type RemovedHost = ReturnTicket & { id: string; name: string; removedAt: Date; returnsUntil: Date };
export type RemovedHosts = ReturnType<typeof createRemovedHosts>;

const returnPeriodMs = 30 * 24 * 3_600_000;

const fromRow = ({ id, name, forgottenAt, returnJson }: Row): RemovedHost => ({
  ...(JSON.parse(returnJson ?? '') as ReturnTicket),
  id,
  name,
  removedAt: forgottenAt,
  returnsUntil: new Date(forgottenAt.getTime() + returnPeriodMs),
});

/**
 * The expiry of the line does not matter, because it only limits who can enrol.
 * @throws Failure UNAUTHENTICATED
 */
const takeEnrolmentUse = async (
  tx: Transaction,
  { id, enrolmentId }: RemovedHost,
  now: Date,
): Promise<void> => {
  const line = await tx.enrolment.findUnique({ where: { id: enrolmentId } });
  if (!line || line.revokedAt)
    throw new Failure(
      'UNAUTHENTICATED',
      'this host was removed, and its install command is unknown or revoked',
    );
  if (line.suspendedAt) throw new Failure('UNAUTHENTICATED', describeSuspension(enrolmentId));
  if (line.hostsLeft < 1)
    throw new Failure(
      'UNAUTHENTICATED',
      'this host was removed, and waits for a free use of its install command',
    );
  const hostsLeft = line.hostsLeft - 1;
  await tx.enrolment.update({
    where: { id: enrolmentId },
    data: { hostsLeft, hostId: id, usedAt: hostsLeft === 0 ? now : null },
  });
};

export const createRemovedHosts = ({ db, events, audit, hosts, clock }: AuditDeps & { hosts: Hosts }) => {
  const whereReturnable = () => ({
    returnJson: { not: null },
    forgottenAt: { gt: new Date(clock.now().getTime() - returnPeriodMs) },
  });
  /** PostgreSQL rejects this character, and no id or name has it. */
  const isStorable = (text: string): boolean => !text.includes('\0');

  return {
    find: async (id: string): Promise<RemovedHost | null> => {
      const row =
        isStorable(id) && (await db.read.formerHost.findFirst({ where: { id, ...whereReturnable() } }));
      return row ? fromRow(row) : null;
    },
    /** Lists the newest 1,000. @param reference an id or a name. */
    list: async (reference: string | null): Promise<RemovedHost[]> => {
      if (!isStorable(reference ?? '')) return [];
      const matches = reference === null ? {} : { OR: [{ id: reference }, { name: reference }] };
      const where = { ...matches, ...whereReturnable() };
      const rows = await db.read.formerHost.findMany({
        where,
        orderBy: { forgottenAt: 'desc' },
        take: 1_000,
      });
      return rows.map(fromRow);
    },
    /** Lists the enrolments through which a removed host may return. */
    listEnrolmentIds: async (): Promise<string[]> =>
      (await db.read.formerHost.findMany({ where: whereReturnable() })).map(
        (row) => fromRow(row).enrolmentId,
      ),
    revoke: async (id: string): Promise<void> => {
      await db.write((tx) => tx.formerHost.updateMany({ where: { id }, data: { returnJson: null } }));
    },
    /**
     * Makes it a host again, with its id and history. Its agent must have proved its key. It does nothing if the host
     * has returned or was revoked in the meantime.
     * @throws Failure UNAUTHENTICATED with the reason, or ENGINE_CLAIMED.
     */
    readmit: async (id: string, bootId: string, sourceAddress: string | null): Promise<void> => {
      await events.transact(
        async (tx, emit) => {
          const row = await tx.formerHost.findFirst({ where: { id, ...whereReturnable() } });
          if (!row) return null;
          const [removed, now] = [fromRow(row), clock.now()];
          const { publicKey, engineId, enrolmentId, isDrained } = removed;
          if (removed.leftBootId === bootId)
            throw new Failure('UNAUTHENTICATED', 'this host has left, and joins again after its next boot');
          await takeEnrolmentUse(tx, removed, now);
          const name = findFreeName(hosts, removed.name);
          const added = await hosts.add(tx, emit, {
            ...createHost({
              id,
              name,
              publicKey,
              engineId,
              enrolmentId,
              enrolledAt: new Date(removed.enrolledAt),
            }),
            isEphemeral: true,
            autoJoin:
              removed.autoJoin ??
              createAutoJoin(now, { isReturning: true, isDrained, ...removed.interruptedJoin }),
            // Only the hosts of nodes are scanned, and this one had no data when it was removed.
            volumesReadAt: removed.isTakenOut ? removed.removedAt : null,
            retiredAt: removed.isTakenOut ? removed.removedAt : null,
          });
          await audit.append(tx, emit, {
            phase: 'OBSERVED',
            action: 'hostReturned',
            actor: { kind: 'AGENT', id, name },
            targets: [
              { kind: 'HOST', id, name },
              { kind: 'ENROLMENT', id: enrolmentId, name: enrolmentId },
            ],
            sourceAddress,
          });
          return added;
        },
        (host) => host && hosts.markAdded(host),
      );
    },
  };
};
