// The server's key pair: agents pin it when they enrol.
import { createHash, createPrivateKey, generateKeyPairSync, hkdfSync, sign } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

import { exportPublicKey } from '../../../shared/signature.ts';
import { type RetiredKey, selectRetiredKeys } from '../../audit/signing-keys.ts';

export type ServerIdentity = ReturnType<typeof openServerIdentity>;
export type ServerKey = ReturnType<typeof parseServerKey>;
/** What is stored with a derived key must be listed in features/admin/key-rotation/keyed-columns.ts. */
export type KeyPurpose =
  | 'registries'
  | 'versions'
  | 'webhooks'
  | 'repositories'
  | 'git sources'
  | 'unlock keys'
  | 'second factors'
  | 'hash keys';

/**
 * Returns why agents would reject a server with this key file, or null.
 * @param activeKey the public key of the active server.
 */
export const validateKeyFile = (file: string, activeKey: string | null): string | null => {
  if (activeKey === null) return null;
  if (!existsSync(file)) return `${file} is missing: copy it from the active server`;
  return exportPublicKey(createPrivateKey(readFileSync(file))) === activeKey
    ? null
    : `${file} is not the key of the active server: copy it from there`;
};

/** Returns a new private key in PEM. */
export const generateServerKey = (): string =>
  generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();

/** SHA-256 of the public key's DER, base64url: the last part of an enrolment secret. */
export const computeKeyPin = (publicKey: string): string =>
  createHash('sha256').update(publicKey, 'base64url').digest('base64url');

export const parseServerKey = (pem: string | Buffer) => {
  const privateKey = createPrivateKey(pem);
  const publicKey = exportPublicKey(privateKey);
  return {
    /** Ed25519, SPKI DER in base64url. */
    publicKey,
    pin: computeKeyPin(publicKey),
    /** Ed25519 signature over the text, base64url. */
    sign: (text: string): string => sign(null, Buffer.from(text), privateKey).toString('base64url'),
    /** Derives a 32-byte key for one purpose from the private key (HKDF with SHA-256, RFC 5869). */
    derive: (purpose: KeyPurpose): Buffer =>
      Buffer.from(
        hkdfSync('sha256', privateKey.export({ type: 'pkcs8', format: 'der' }), '', `skep: ${purpose}`, 32),
      ),
  };
};

/**
 * @param file the private key (PEM, mode 0600). It is created if it is missing.
 * @param retiredKeys as the database lists them.
 * @throws Error if the file has a retired key.
 */
export const openServerIdentity = ({
  id,
  file,
  retiredKeys,
}: {
  id: string;
  file: string;
  retiredKeys: readonly RetiredKey[];
}) => {
  const isNew = !existsSync(file);
  if (isNew) writeFileSync(file, generateServerKey(), { mode: 0o600, flag: 'wx' });
  const key = parseServerKey(readFileSync(file));
  if (retiredKeys.some(({ publicKey }) => publicKey === key.publicKey))
    throw new Error(`${file} was replaced by skep-server rotate-key: put the new key there`);
  return {
    ...key,
    id,
    /** Whether the key was just created. Agents that were enrolled earlier reject a new key. */
    isNew,
    retiredKeys: selectRetiredKeys(key.publicKey, retiredKeys),
  };
};
