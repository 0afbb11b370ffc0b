// API keys for frontends and scripts. They are stored hashed. There are few, so all are cached in memory.

import { hash, randomBytes, timingSafeEqual } from 'node:crypto';
import type { ApiKey as Row } from '../../prisma/generated/client.ts';
import { groupBy } from '../../shared/group-by.ts';
import type { Platform } from '../platform/platform.ts';
import { createExpiryNotifier } from './expiry-notifier.ts';
import { type Grants, ownerGrants, parseGrantsColumn } from './grants.ts';
import { findAmbiguousKeys, qualifyKeyName } from './key-names.ts';
import type { Principal } from './principals.ts';

export type ApiKey = Principal & {
  kind: 'API_KEY';
  createdAt: Date;
  /** The id of the actor that created the key, or null if it was created at the first start. */
  createdById: string | null;
  lastUsedAt: Date | null;
  revokedAt: Date | null;
};

export type NewApiKey = Pick<ApiKey, 'name' | 'grants' | 'expiresAt' | 'createdById'>;

/** The format is `skep_key_<id>_<secret>`. The prefix lets secret scanners find keys. */
const keyPattern = /^skep_key_([a-z0-9]{8})_([A-Za-z0-9_-]{43})$/;
const sha256 = (text: string): Buffer => hash('sha256', text, 'buffer');
/** The last use is stored at most once a minute, because a write per request would be too expensive. */
const lastUsedStepMs = 60_000;

const toApiKey = ({ hash: _, ...row }: Row): ApiKey => ({ ...parseGrantsColumn(row), kind: 'API_KEY' });

/** Generates the id before the key is created, so that the intent record can name it. */
export const newKeyId = (): string => randomBytes(5).readUIntBE(0, 5).toString(36).padStart(8, '0').slice(-8);

export type ApiKeys = Awaited<ReturnType<typeof createApiKeys>>;

export const createApiKeys = async ({
  db,
  events,
  clock,
  listUsers = () => [],
}: Omit<Platform, 'log'> & { listUsers?: () => readonly Pick<Principal, 'id' | 'name'>[] }) => {
  const rows = await db.read.apiKey.findMany({ orderBy: { createdAt: 'asc' } });
  const keys = new Map<string, { key: ApiKey; hash: Buffer }>(
    rows.map((row) => [row.id, { key: toApiKey(row), hash: Buffer.from(row.hash, 'hex') }]),
  );
  const expiryNotifier = createExpiryNotifier(clock, (id) => keys.get(id)?.key.expiresAt);

  const isKeyValid = (key: ApiKey): boolean =>
    key.revokedAt === null && (key.expiresAt === null || key.expiresAt > clock.now());

  const isValid = (id: string): boolean => {
    const entry = keys.get(id);
    return entry !== undefined && isKeyValid(entry.key);
  };
  const list = (): readonly ApiKey[] => [...keys.values()].map(({ key }) => key);

  const updateActorNames = (): void => {
    const ambiguous = findAmbiguousKeys(list(), listUsers(), isValid);
    for (const entry of keys.values())
      entry.key = {
        ...entry.key,
        actorName: ambiguous.has(entry.key.id) ? qualifyKeyName(entry.key) : undefined,
      };
  };
  updateActorNames();

  const findBySecret = (presented: string): { key: ApiKey } | null => {
    const [, id = '', secret = ''] = keyPattern.exec(presented) ?? [];
    const entry = keys.get(id);
    return entry && timingSafeEqual(sha256(secret), entry.hash) ? entry : null;
  };

  const touch = (entry: { key: ApiKey }): void => {
    const now = clock.now();
    if (entry.key.lastUsedAt && now.getTime() - entry.key.lastUsedAt.getTime() < lastUsedStepMs) return;
    entry.key = { ...entry.key, lastUsedAt: now };
    const { id } = entry.key;
    // This is only informational, so a failure must not fail the request.
    db.write(async (tx) => void (await tx.apiKey.update({ where: { id }, data: { lastUsedAt: now } }))).catch(
      () => undefined,
    );
  };

  return {
    /** Returns the key for a presented secret if it is currently valid. */
    authenticate: (presented: string): ApiKey | null => {
      const entry = findBySecret(presented);
      if (!entry || !isKeyValid(entry.key)) return null;
      touch(entry);
      return entry.key;
    },
    /** Returns when the key expired. Only the right secret reveals that, and not for a revoked key. */
    findExpiry: (presented: string): Date | null => {
      const key = findBySecret(presented)?.key;
      return key && key.revokedAt === null && !isKeyValid(key) ? key.expiresAt : null;
    },
    /** Whether this is the right secret of a revoked key. */
    isRevoked: (presented: string): boolean => Boolean(findBySecret(presented)?.key.revokedAt),
    use: (id: string): ApiKey | null => {
      const entry = keys.get(id);
      if (!entry || !isKeyValid(entry.key)) return null;
      touch(entry);
      return entry.key;
    },
    find: (id: string): ApiKey | null => keys.get(id)?.key ?? null,
    isValid,
    list,
    /** Call it when a user was added, because a key may have that name. */
    updateActorNames,
    /** Whether a new key would appear in histories with its id after its name. */
    isAmbiguous: (key: Pick<ApiKey, 'id' | 'name' | 'createdById'>): boolean =>
      findAmbiguousKeys([...list(), key], listUsers(), isValid).has(key.id),
    /** Returns the keys that a user or key created, directly or through other keys, including those that have ended. */
    listCreatedBy: (creatorId: string): ApiKey[] => {
      const byCreator = groupBy(list(), ({ createdById }) => createdById);
      const created = new Set(byCreator.get(creatorId));
      // The iterator of a set also visits the entries that are added meanwhile.
      for (const { id } of created) for (const key of byCreator.get(id) ?? []) created.add(key);
      return [...created];
    },
    /** @returns the secret, which is shown only once. */
    create: async (id: string, { grants, ...rest }: NewApiKey): Promise<{ key: ApiKey; secret: string }> => {
      const secret = randomBytes(32).toString('base64url');
      const hash = sha256(secret);
      const data = {
        ...rest,
        grantsJson: JSON.stringify(grants),
        id,
        hash: hash.toString('hex'),
        createdAt: clock.now(),
      };
      const key = await events.transact(
        async (tx) => toApiKey(await tx.apiKey.create({ data })),
        (created) => {
          keys.set(id, { key: created, hash });
          updateActorNames();
        },
      );
      return { key, secret: `skep_key_${id}_${secret}` };
    },
    /** Ends the key's open streams, because they were authorized with its former grants. */
    setGrants: async (id: string, grants: Grants): Promise<void> => {
      await events.transact(
        async (tx) =>
          void (await tx.apiKey.updateMany({ where: { id }, data: { grantsJson: JSON.stringify(grants) } })),
        () => {
          const entry = keys.get(id);
          if (entry) entry.key = { ...entry.key, grants };
        },
      );
      expiryNotifier.notifyEnded(id, 'GRANTS_CHANGED');
    },
    revoke: async (id: string): Promise<void> => {
      const revokedAt = clock.now();
      await events.transact(
        async (tx) =>
          void (await tx.apiKey.updateMany({ where: { id, revokedAt: null }, data: { revokedAt } })),
        () => {
          const entry = keys.get(id);
          if (entry && !entry.key.revokedAt) entry.key = { ...entry.key, revokedAt };
          updateActorNames();
        },
      );
      expiryNotifier.notifyEnded(id);
    },
    onEnd: expiryNotifier.onEnd,
  };
};

/** The first key of a new database. Its name is older than the role owner, and scripts rely on it. */
export const firstKey: NewApiKey = {
  grants: ownerGrants,
  name: 'first admin',
  expiresAt: null,
  createdById: null,
};

/** Whether `skep-server sign-in-link` created the key. It lasts for one session, and its secret is discarded. */
export const isSignInLinkKey = ({ createdById, expiresAt }: ApiKey): boolean =>
  createdById === null && expiresAt !== null;
