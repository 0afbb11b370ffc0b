// A restored database does not know which enrolments were revoked after its backup. They are therefore suspended: they
// admit no host until a user confirms them.
import type { Enrolment as Row } from '../../prisma/generated/client.ts';
import type { Clock } from '../../shared/clock.ts';
import type { Database, Transaction } from '../platform/database/database.ts';
import { hasUnfinishedJoin } from './auto-join.ts';
import { parseJoinSettings } from './join-lines.ts';
import type { Hosts } from './registry.ts';

export type SuspendedEnrolment = Omit<Row, 'hash'>;
export type SuspendedEnrolments = Awaited<ReturnType<typeof openSuspendedEnrolments>>;

/** The install script recognizes "is suspended after a restore", and waits. */
export const describeSuspension = (id: string): string =>
  `the install command is suspended after a restore of the server (enrolment ${id}), so this host waits until an admin confirms the command`;

/** A database limits the number of parameters of a statement. */
const maxIdsPerStatement = 500;

const liftSuspension = async (tx: Transaction, ids: readonly string[]): Promise<void> => {
  for (let start = 0; start < ids.length; start += maxIdsPerStatement)
    await tx.enrolment.updateMany({
      where: { id: { in: ids.slice(start, start + maxIdsPerStatement) } },
      data: { suspendedAt: null },
    });
};

/**
 * Suspends the enrolments of a restored database. That includes those that have ended, because a later restore of an
 * older backup would reopen them, and it trusts every enrolment that is not suspended here.
 * @param confirmedIds the enrolments that are known not to have been revoked.
 */
export const suspendEnrolments = (db: Database, confirmedIds: readonly string[], now: Date): Promise<void> =>
  db.write(async (tx) => {
    await tx.enrolment.updateMany({
      where: { revokedAt: null, suspendedAt: null },
      data: { suspendedAt: now },
    });
    await liftSuspension(tx, confirmedIds);
  });

/** Caches the suspended enrolments. Only a start of the server adds any. */
export const openSuspendedEnrolments = async ({
  db,
  hosts,
  listReturnableIds,
  clock,
}: {
  db: Database;
  hosts: Hosts;
  /** Lists the enrolments through which a removed host may return. */
  listReturnableIds: () => Promise<string[]>;
  clock: Clock;
}) => {
  const rows = await db.read.enrolment.findMany({
    where: {
      suspendedAt: { not: null },
      revokedAt: null,
      OR: [{ usedAt: null, expiresAt: { gt: clock.now() } }, { joinJson: { not: null } }],
    },
    omit: { hash: true },
    orderBy: { createdAt: 'desc' },
  });
  const suspended = new Map(rows.map((row) => [row.id, row]));
  // Ephemeral hosts return, and enrolled hosts join, even after their enrolment has expired.
  const idsWithHosts = new Set([
    ...hosts
      .list()
      .filter((host) => (host.isEphemeral && !host.revokedAt) || hasUnfinishedJoin(host))
      .map(({ enrolmentId }) => enrolmentId),
    ...(rows.length > 0 ? await listReturnableIds() : []),
  ]);
  const listeners: (() => void)[] = [];

  const has = (id: string): boolean => {
    const row = suspended.get(id);
    if (!row) return false;
    const hasUses = row.usedAt === null || parseJoinSettings(row)?.ephemeralMinutes != null;
    return idsWithHosts.has(id) || (hasUses && row.expiresAt > clock.now());
  };

  return {
    /** Whether the enrolment is suspended, and could admit a host if it were not. */
    has,
    /** Lists the enrolments for which `has` is true, newest first. */
    list: (): SuspendedEnrolment[] => [...suspended.values()].filter(({ id }) => has(id)),
    /** Call it with each enrolment that was confirmed or revoked, once that is committed. */
    remove: (id: string): void => {
      if (suspended.delete(id)) for (const listener of listeners) listener();
    },
    onChange: (listener: () => void): void => void listeners.push(listener),
  };
};
