// The pin of a certificate, in the format of curl's --pinnedpubkey.
import { createHash, X509Certificate } from 'node:crypto';

/** The SHA-256 of the public key, so a renewal with the same key keeps the pin. @param certificate PEM or DER. */
export const computePin = (certificate: string | Buffer): string => {
  const key = new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' });
  return `sha256//${createHash('sha256').update(key).digest('base64')}`;
};
