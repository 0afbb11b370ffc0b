// The keys of hashes that are stored without their input, so that a rotation cannot compute them again. It hashes
// each stored one with a new key instead, and the server applies the same keys to new hashes. Equal inputs then still
// have equal hashes, and the old server key no longer confirms a guess.

import { createHmac } from 'node:crypto';
import type { ServerKey } from '../../../hosts/agents/server-identity.ts';
import type { Database } from '../../../platform/database/database.ts';
import { readSetting } from '../../../platform/database/metadata.ts';
import { createSeal } from '../../../platform/seal.ts';

export type HashKeys = {
  operationInputs: string;
  environments: string;
  /** In base64. */
  gitInputs: string;
  /** One key for each rotation, oldest first. */
  rotations: readonly string[];
};

/** The key of the setting, and the context of its encryption. It exists after the first rotation. */
export const hashKeysSetting = 'hashKeys';

export const rehash = (hash: string, rotations: HashKeys['rotations']): string =>
  rotations.reduce((inner, key) => createHmac('sha256', key).update(inner).digest('hex'), hash);

export const sealHashKeys = (hashKeys: HashKeys, serverKey: ServerKey): string =>
  createSeal(serverKey.derive('hash keys')).encrypt(JSON.stringify(hashKeys), hashKeysSetting);

export const readHashKeys = async (db: Database, serverKey: ServerKey): Promise<HashKeys> => {
  const sealed = await readSetting(db, hashKeysSetting);
  const json =
    sealed === null ? null : createSeal(serverKey.derive('hash keys')).decrypt(sealed, hashKeysSetting);
  if (json !== null) return JSON.parse(json);
  return {
    operationInputs: serverKey.sign('skep: hashes of inputs'),
    environments: serverKey.sign('skep: digests of environments'),
    gitInputs: serverKey.derive('git sources').toString('base64'),
    rotations: [],
  };
};

export const hashGitInputs = ({ gitInputs, rotations }: HashKeys, text: string): string =>
  rehash(createSeal(Buffer.from(gitInputs, 'base64')).digest(text), rotations);
