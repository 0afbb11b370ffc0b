// Remembers the public keys of replaced hosts, so that the server recognizes an old machine that is started again.
import type { Database, Transaction } from '../platform/database/database.ts';
import { Failure } from '../platform/failure.ts';
import type { Host } from './host.ts';

export type ReplacedHost = Pick<Host, 'name' | 'publicKey'>;
export type FindReplacedHost = (hostId: string) => Promise<ReplacedHost | null>;

const toSettingKey = (hostId: string): string => `replacedHost:${hostId}`;

/** A revoked key may be stolen, so it proves nothing. */
export const storeReplacedHost = async (
  tx: Transaction,
  { id, name, publicKey, revokedAt }: Host,
): Promise<void> => {
  if (revokedAt) return;
  await tx.setting.create({ data: { key: toSettingKey(id), value: JSON.stringify({ name, publicKey }) } });
};

/** @param hostId comes from an agent that has proved nothing yet. */
export const findReplacedHost = async (db: Database, hostId: string): Promise<ReplacedHost | null> => {
  // PostgreSQL rejects this character, and no id has it.
  if (hostId.includes('\0')) return null;
  const row = await db.read.setting.findUnique({ where: { key: toSettingKey(hostId) } });
  return row && JSON.parse(row.value);
};

/** Agents of every release know this code, and try again every ten seconds. */
export const hostReplaced = ({ name }: ReplacedHost): Failure =>
  new Failure(
    'UNAUTHENTICATED',
    `this machine was replaced as the host ${name}, so the server refuses its agent. Its engine may still run old tasks and hold the swarm’s secrets`,
    'on the old machine, make the engine leave the swarm and stop the agent. Its volumes stay',
  );
