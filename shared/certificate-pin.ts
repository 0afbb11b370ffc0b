// The pin of a certificate, in the format of curl's --pinnedpubkey.

/** The SHA-256 of the public key, so a renewal with the same key keeps the pin. @param certificate PEM or DER. */
export const computePin = (certificate: string | Buffer): string => {
  // Loaded on demand, because every command of `skep` imports this file.
  const { createHash, X509Certificate } = process.getBuiltinModule('node:crypto');
  const key = new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' });
  return `sha256//${createHash('sha256').update(key).digest('base64')}`;
};
