// The server's key pair: agents pin it when they enrol.
import { createHash, createPrivateKey, generateKeyPairSync, hkdfSync, sign } from 'node:crypto';
import { lstatSync, readFileSync, statSync } from 'node:fs';

import { getErrorMessage } from '../../../shared/error-message.ts';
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

type KeyFile =
  { kind: 'valid'; key: ServerKey } | { kind: 'missing' | 'invalid' | 'unreadable'; message: string };

/** A link without a target, such as a secret that is not mounted, is unreadable and not missing. */
export const readKeyFile = (file: string): KeyFile => {
  let pem: Buffer;
  try {
    if (!lstatSync(file, { throwIfNoEntry: false }))
      return { kind: 'missing', message: `${file} is missing` };
    if (!statSync(file).isFile()) return { kind: 'unreadable', message: `${file} is not a file` };
    pem = readFileSync(file);
  } catch (error) {
    return { kind: 'unreadable', message: `cannot read ${file}: ${getErrorMessage(error)}` };
  }
  try {
    return { kind: 'valid', key: parseServerKey(pem) };
  } catch {
    return { kind: 'invalid', message: `${file} is ${pem.length === 0 ? 'empty' : 'not a private key'}` };
  }
};

/** @throws Error that names the file. */
export const loadServerKey = (file: string): ServerKey => {
  const found = readKeyFile(file);
  if (found.kind !== 'valid') throw new Error(found.message);
  return found.key;
};

/**
 * Returns why a standby could not take over with this key file, or null.
 * @param activeKey the public key of the active server.
 */
export const validateKeyFile = (file: string, activeKey: string | null): string | null => {
  if (activeKey === null) return null;
  const found = readKeyFile(file);
  if (found.kind !== 'valid') return `${found.message}: copy it from the active server`;
  return found.key.publicKey === activeKey
    ? null
    : `${file} is not the key of the active server: copy it from there`;
};

/**
 * @param file the private key in PEM.
 * @param retiredKeys as the database lists them.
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
  const key = loadServerKey(file);
  return { ...key, id, retiredKeys: selectRetiredKeys(key.publicKey, retiredKeys) };
};
