// The server's key pair: agents pin it when they enrol.
import { createHash, createPrivateKey, generateKeyPairSync, hkdfSync, sign } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

import { exportPublicKey } from '../../../shared/signature.ts';

export type ServerIdentity = ReturnType<typeof openServerIdentity>;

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

/** @param file the private key (PEM, mode 0600). It is created if it is missing. */
export const openServerIdentity = ({ id, file }: { id: string; file: string }) => {
  const isNew = !existsSync(file);
  if (isNew) {
    const { privateKey } = generateKeyPairSync('ed25519');
    writeFileSync(file, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600, flag: 'wx' });
  }
  const privateKey = createPrivateKey(readFileSync(file));
  const publicKey = exportPublicKey(privateKey);
  return {
    id,
    /** Whether the key was just created. Agents that were enrolled earlier reject a new key. */
    isNew,
    /** Ed25519, SPKI DER in base64url. */
    publicKey,
    /** SHA-256 of the public key's DER, base64url: the last part of an enrolment secret. */
    pin: createHash('sha256').update(publicKey, 'base64url').digest('base64url'),
    /** Ed25519 signature over the text, base64url. */
    sign: (text: string): string => sign(null, Buffer.from(text), privateKey).toString('base64url'),
    /** Derives a 32-byte key for one purpose from the private key (HKDF with SHA-256, RFC 5869). */
    derive: (purpose: string): Buffer =>
      Buffer.from(
        hkdfSync('sha256', privateKey.export({ type: 'pkcs8', format: 'der' }), '', `skep: ${purpose}`, 32),
      ),
  };
};
