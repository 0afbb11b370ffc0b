// Verifies the signatures of agents.
import { createPublicKey, type KeyObject, verify } from 'node:crypto';
import { promisify } from 'node:util';

const verifyAsync = promisify(verify);

/** The bytes that precede the 32-byte Ed25519 key in its SPKI DER (RFC 8410, 4). */
const ed25519SpkiPrefix = Buffer.from('302a300506032b6570032100', 'hex');

/** OpenSSL takes longer to detect a DER's key type than to check a signature. A JWK states the type. */
const importPublicKey = (publicKey: string): KeyObject => {
  const key = Buffer.from(publicKey, 'base64url');
  const isEd25519 = key.length === ed25519SpkiPrefix.length + 32 && key.indexOf(ed25519SpkiPrefix) === 0;
  if (!isEd25519) return createPublicKey({ key, format: 'der', type: 'spki' });
  const x = key.toString('base64url', ed25519SpkiPrefix.length);
  return createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' });
};

/**
 * Verifies in the thread pool, because a thousand agents at once would block the event loop for 100 ms.
 * @param publicKey Ed25519, SPKI DER in base64url.
 * @throws the error of node:crypto if the key is invalid.
 */
export const verifyAgentSignature = async (
  publicKey: string,
  text: string,
  signature: string,
): Promise<boolean> =>
  verifyAsync(null, Buffer.from(text), importPublicKey(publicKey), Buffer.from(signature, 'base64url'));
