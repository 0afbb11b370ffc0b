import { createPublicKey, type KeyObject, verify } from 'node:crypto';

/** Returns the public key of a private key, as SPKI DER in base64url. */
export const exportPublicKey = (privateKey: KeyObject): string =>
  createPublicKey(privateKey).export({ type: 'spki', format: 'der' }).toString('base64url');

/**
 * Returns false if the signature is invalid, or the key is malformed or not Ed25519.
 * @param publicKey SPKI DER in base64url.
 */
export const verifySignature = (publicKey: string, text: string, signature: string): boolean => {
  try {
    const key = createPublicKey({ key: Buffer.from(publicKey, 'base64url'), format: 'der', type: 'spki' });
    return (
      key.asymmetricKeyType === 'ed25519' &&
      verify(null, Buffer.from(text), key, Buffer.from(signature, 'base64url'))
    );
  } catch {
    return false;
  }
};
