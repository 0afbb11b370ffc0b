// Enrolments are expiring secrets with which agents register their keys. Each is valid for one host or
// several.

import { createHash, createPublicKey, randomBytes } from 'node:crypto';
import type { Enrolment as Row } from '../../prisma/generated/client.ts';
import { revokedSecretMessage } from '../../protocol/messages.ts';
import type { FailedAttemptLimiter } from '../access/rate-limits.ts';
import type { AuditDeps } from '../audit/deps.ts';
import { failpoint } from '../platform/failpoints.ts';
import { Failure, remedy } from '../platform/failure.ts';
import { nextStep } from '../platform/next-step.ts';
import { skep } from '../platform/steps/skep.ts';
import type { ServerIdentity } from './agents/server-identity.ts';
import { createAutoJoin } from './auto-join.ts';
import type { Host } from './host.ts';
import { toHostName } from './host-name.ts';
import { type JoinLineSettings, type JoinLines, parseJoinSettings } from './join-lines.ts';
import { createHost, findFreeName } from './new-host.ts';
import type { Hosts } from './registry.ts';
import { describeSuspension, type SuspendedEnrolments } from './suspended-enrolments.ts';

/**
 * This is long enough to type a command on a host, and too short to be useful if the secret is found later.
 */
export const enrolmentMinutes = 15;

export type Enrolment = Omit<Row, 'hash'>;

export const enrolmentStates = ['OPEN', 'USED', 'EXPIRED', 'REVOKED', 'SUSPENDED'] as const;

/** A suspension is left out: see `getState`. */
const getEnrolmentState = (
  { revokedAt, usedAt, expiresAt }: Enrolment,
  now: Date,
): (typeof enrolmentStates)[number] => {
  if (revokedAt !== null) return 'REVOKED';
  if (usedAt !== null) return 'USED';
  return expiresAt > now ? 'OPEN' : 'EXPIRED';
};

/** The condition for rows in the state OPEN. */
const whereOpen = (now: Date) => ({
  revokedAt: null,
  suspendedAt: null,
  usedAt: null,
  expiresAt: { gt: now },
});

/** A shorter prefix of an id could match a mistyped name. */
export const minIdPrefixLength = 4;
const idPrefixPattern = new RegExp(`^[0-9a-f]{${minIdPrefixLength},12}$`);

export const newEnrolmentId = (): string => randomBytes(6).toString('hex');
const sha256 = (token: string): string => createHash('sha256').update(token).digest('hex');
/** The id is deterministic, so an agent that retries gets the same host. packages/install/agent.sh derives it too. */
const deriveHostId = (enrolmentId: string, publicKey: string): string =>
  `host_${sha256(`${enrolmentId} ${publicKey}`).slice(0, 16)}`;
const secretPattern = /^skep_enr_([0-9a-f]{12})\.([A-Za-z0-9_-]{43})$/;

const isEd25519 = (publicKey: string): boolean => {
  try {
    const key = createPublicKey({ key: Buffer.from(publicKey, 'base64url'), format: 'der', type: 'spki' });
    return key.asymmetricKeyType === 'ed25519';
  } catch {
    return false;
  }
};

// The install script recognizes "install command is full", and waits.
const lineIsFull = (id: string): Failure =>
  new Failure(
    'NOT_FOUND',
    `the install command is full (enrolment ${id}), so this host waits until Skep removes one of the others`,
  );

export type Enrolments = ReturnType<typeof createEnrolments>;

export const createEnrolments = ({
  db,
  events,
  audit,
  hosts,
  joinLines,
  suspendedEnrolments,
  identity,
  attempts,
  clock,
}: AuditDeps & {
  hosts: Hosts;
  joinLines: JoinLines;
  suspendedEnrolments: SuspendedEnrolments;
  identity: ServerIdentity;
  /** Counts wrong secrets by source address. */
  attempts: FailedAttemptLimiter;
}) => {
  /** A full line of ephemeral hosts can still add hosts, because each one that is removed returns its use. */
  const whereUsable = (now: Date) => {
    const ephemeralIds = joinLines
      .list()
      .filter(({ ephemeralMinutes, expiresAt }) => ephemeralMinutes !== null && expiresAt > now)
      .map(({ id }) => id);
    return { revokedAt: null, expiresAt: { gt: now }, OR: [{ usedAt: null }, { id: { in: ephemeralIds } }] };
  };

  /** Adds the enrolments that have ended, but whose hosts wait for a confirmation. */
  const whereUsableOrSuspended = (now: Date) => {
    const ended = suspendedEnrolments.list().filter(({ expiresAt, usedAt }) => expiresAt <= now || usedAt);
    return { OR: [whereUsable(now), { id: { in: ended.map(({ id }) => id) } }] };
  };

  const refuseSecret = (message: string, isSecretRevoked = false): Failure =>
    new Failure(
      'NOT_FOUND',
      message,
      remedy(
        'create a new one with createEnrolment',
        nextStep('Create a new install command', skep.addHosts()),
      ),
      { isSecretRevoked },
    );
  // The install script recognizes "enrolment secret is".
  const invalidSecret = (cause = 'unknown, used or expired'): Failure =>
    refuseSecret(`the enrolment secret is ${cause}`);

  /** Only the holder of the secret learns that it is used up or expired. */
  const explainRejection = async (id: string, hash: string, now: Date): Promise<Failure> => {
    const enrolment = await db.read.enrolment.findFirst({ where: { id, hash } });
    const state = enrolment && getEnrolmentState(enrolment, now);
    if (state === 'USED') return invalidSecret(`used up (enrolment ${id})`);
    return state === 'EXPIRED' ? invalidSecret(`expired (enrolment ${id})`) : invalidSecret();
  };

  /**
   * Only the holder of the secret learns that it is revoked. That is no guess, so it does not count towards the
   * rate limit: a retrying agent would otherwise lock out the other hosts at its address.
   */
  const assertNotRevoked = async (id: string, hash: string): Promise<void> => {
    if ((await db.read.enrolment.count({ where: { id, hash, revokedAt: { not: null } } })) > 0)
      throw refuseSecret(`${revokedSecretMessage} (enrolment ${id})`, true);
  };

  /**
   * Handles a retry after a crash that lost the response: the same key with the same secret is the same
   * enrolment.
   */
  const findEnrolledHost = async (
    id: string,
    hash: string,
    publicKey: string,
    now: Date,
  ): Promise<Host | null> => {
    const spent = await db.read.enrolment.findFirst({
      where: { id, hash, hostId: { not: null }, expiresAt: { gt: now } },
    });
    // The fallback finds a host that an earlier server version enrolled.
    const host = spent?.hostId ? (hosts.find(deriveHostId(id, publicKey)) ?? hosts.find(spent.hostId)) : null;
    return host && host.publicKey === publicKey && !host.revokedAt ? host : null;
  };

  return {
    /** @returns the secret, which is shown only once: `skep_enr_<id>.<secret>.<the server's pin>`. */
    create: async ({
      id,
      hostName,
      hosts: hostsLeft,
      minutes,
      createdById,
      join = null,
    }: {
      id: string;
      hostName: string | null;
      /** How many hosts can use it. */
      hosts: number;
      minutes: number;
      createdById: string;
      join?: JoinLineSettings | null;
    }): Promise<{ secret: string; expiresAt: Date }> => {
      const secret = randomBytes(32).toString('base64url');
      const now = clock.now();
      const expiresAt = new Date(now.getTime() + minutes * 60_000);
      const data = { id, hostName, hash: sha256(secret), createdAt: now, createdById, expiresAt, hostsLeft };
      const joinJson = join && JSON.stringify(join);
      await events.transact(
        async (tx) => tx.enrolment.create({ data: { ...data, joinJson } }),
        joinLines.cache,
      );
      return { secret: `skep_enr_${id}.${secret}.${identity.pin}`, expiresAt };
    },
    getState: (enrolment: Enrolment): (typeof enrolmentStates)[number] =>
      suspendedEnrolments.has(enrolment.id) ? 'SUSPENDED' : getEnrolmentState(enrolment, clock.now()),
    /** Lists the newest 1,000 that match. */
    list: ({ onlyOpen, createdById }: { onlyOpen: boolean; createdById?: string }): Promise<Enrolment[]> =>
      db.read.enrolment.findMany({
        where: {
          ...(onlyOpen && whereUsableOrSuspended(clock.now())),
          ...(createdById !== undefined && { createdById }),
        },
        omit: { hash: true },
        orderBy: { createdAt: 'desc' },
        take: 1_000,
      }),
    find: (id: string): Promise<Enrolment | null> =>
      db.read.enrolment.findUnique({ where: { id }, omit: { hash: true } }),
    /** Returns the matches by id, else by the name of an open one, else by any name, else by id prefix. */
    findByReference: async (reference: string): Promise<Enrolment[]> => {
      // PostgreSQL rejects this character.
      if (reference.includes('\0')) return [];
      const conditions = [
        { id: reference },
        { hostName: reference, ...whereUsableOrSuspended(clock.now()) },
        { hostName: reference },
        ...(idPrefixPattern.test(reference) ? [{ id: { startsWith: reference } }] : []),
      ];
      for (const where of conditions) {
        const matches = await db.read.enrolment.findMany({
          where,
          omit: { hash: true },
          orderBy: { createdAt: 'desc' },
        });
        if (matches.length > 0) return matches;
      }
      return [];
    },
    /**
     * Lists the hosts that it added, by name, except forgotten ones. If the migration found no audit record of a
     * host, the host's id still shows which enrolment it was derived from.
     */
    listHosts: ({ id, hostId }: Enrolment): Host[] =>
      hostId === null
        ? []
        : hosts
            .sorted()
            .filter((host) =>
              host.enrolmentId === null
                ? host.id === deriveHostId(id, host.publicKey)
                : host.enrolmentId === id,
            ),
    /** Returns the id of the enrolment that added the host, if it is still open. See `listHosts` for older hosts. */
    findOpenIdByHost: async ({ id: hostId, enrolmentId, publicKey }: Host): Promise<string | null> => {
      const open = await db.read.enrolment.findMany({
        where: { ...whereUsable(clock.now()), ...(enrolmentId !== null && { id: enrolmentId }) },
        select: { id: true },
      });
      return open.find(({ id }) => id === enrolmentId || deriveHostId(id, publicKey) === hostId)?.id ?? null;
    },
    /** @returns false if it was already revoked. */
    revoke: async (id: string, revokedAt: Date): Promise<boolean> => {
      const revoked = await events.transact(
        async (tx) => {
          const { count } = await tx.enrolment.updateMany({
            where: { id, revokedAt: null },
            data: { revokedAt },
          });
          return count === 1 ? tx.enrolment.findUnique({ where: { id } }) : null;
        },
        (row) => {
          if (row) joinLines.cache(row);
          suspendedEnrolments.remove(id);
        },
      );
      return revoked !== null;
    },
    /** Ends the suspension that a restore has started. */
    confirm: async (id: string): Promise<void> => {
      await events.transact(
        async (tx) => tx.enrolment.update({ where: { id }, data: { suspendedAt: null } }),
        (row) => {
          joinLines.cache(row);
          suspendedEnrolments.remove(id);
        },
      );
    },
    /**
     * @throws Failure NOT_FOUND if the secret is unknown, revoked, suspended, used or expired; only a correct one learns which;
     * ENGINE_CLAIMED; KEY_KNOWN; RATE_LIMITED.
     */
    redeem: async ({
      secret,
      publicKey,
      hostname,
      engineId,
      sourceAddress,
    }: {
      secret: string;
      publicKey: string;
      hostname: string;
      engineId: string | null;
      sourceAddress: string | null;
    }): Promise<Host> => {
      await attempts.check(sourceAddress);
      const rejectSecret = async (failure = invalidSecret()): Promise<never> => {
        await attempts.recordFailure(sourceAddress);
        throw failure;
      };
      const [, id, token] = secretPattern.exec(secret) ?? [];
      if (id === undefined || token === undefined) return rejectSecret();
      if (!isEd25519(publicKey))
        throw new Failure('BAD_USER_INPUT', 'publicKey must be an Ed25519 key in SPKI DER, base64url');
      const now = clock.now();
      await assertNotRevoked(id, sha256(token));
      const existing = await findEnrolledHost(id, sha256(token), publicKey, now);
      if (existing) return existing;
      await failpoint('enrolment.beforeSpend');
      let usedUp: Enrolment | undefined;
      const enrolled = await events.transact(
        async (tx, emit): Promise<Host | null> => {
          // The update itself spends the secret, so only one of several concurrent attempts finds it unused,
          // and none does after a revocation.
          const spent = await tx.enrolment.updateMany({
            where: { id, hash: sha256(token), ...whereOpen(now) },
            data: { hostsLeft: { decrement: 1 } },
          });
          if (spent.count !== 1) return null;
          const enrolment = await tx.enrolment.findUniqueOrThrow({ where: { id } });
          const join = parseJoinSettings(enrolment);
          const host: Host = {
            ...createHost({
              id: deriveHostId(id, publicKey),
              name: findFreeName(hosts, toHostName(enrolment.hostName ?? hostname)),
              publicKey,
              engineId,
              enrolmentId: id,
              enrolledAt: now,
            }),
            isEphemeral: join?.ephemeralMinutes != null,
            ...(join && { autoJoin: createAutoJoin(now) }),
          };
          const isSpent = enrolment.hostsLeft <= 0;
          const updated = await tx.enrolment.update({
            where: { id },
            data: { hostId: host.id, ...(isSpent ? { usedAt: now } : {}) },
          });
          if (isSpent) usedUp = updated;
          const added = await hosts.add(tx, emit, host);
          await audit.append(tx, emit, {
            phase: 'OBSERVED',
            action: 'enrolHost',
            actor: { kind: 'AGENT', id: host.id, name: host.name },
            targets: [
              { kind: 'HOST', id: host.id, name: host.name },
              { kind: 'ENROLMENT', id, name: id },
            ],
            sourceAddress,
          });
          await failpoint('enrolment.spent');
          return added;
        },
        (host) => {
          if (usedUp) joinLines.cache(usedUp);
          if (host) hosts.markAdded(host);
        },
      );
      if (!enrolled) {
        await assertNotRevoked(id, sha256(token));
        // A machine that waits for a confirmation or a free use retries with the right secret, and must not lock out its neighbours.
        const where = { id, hash: sha256(token), ...whereUsable(now) };
        const usable = await db.read.enrolment.findFirst({ where });
        if (usable?.suspendedAt) throw new Failure('NOT_FOUND', describeSuspension(id));
        if (usable) throw lineIsFull(id);
        return rejectSecret(await explainRejection(id, sha256(token), now));
      }
      await failpoint('enrolment.beforeAnswer');
      return enrolled;
    },
  };
};
