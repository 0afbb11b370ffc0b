// Encrypts the secrets that the server needs to read back, such as signing keys, before they are stored in
// the database. It uses AES-256-GCM (NIST SP 800-38D) with a key derived from the server's key, so a copy of
// the database does not reveal them.
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes } from 'node:crypto';

export type Seal = ReturnType<typeof createSeal>;

const [ivBytes, tagBytes] = [12, 16];

/** @param key 32 bytes. */
export const createSeal = (key: Buffer) => ({
  /** @param context identifies what the secret belongs to. Decryption requires the same context. */
  encrypt: (text: string, context: string): string => {
    const iv = randomBytes(ivBytes);
    const cipher = createCipheriv('aes-256-gcm', key, iv).setAAD(Buffer.from(context));
    const ciphertext = Buffer.concat([cipher.update(text, 'utf8'), cipher.final()]);
    return Buffer.concat([iv, cipher.getAuthTag(), ciphertext]).toString('base64');
  },
  /** Identifies a text. Without the key, it cannot be used to check a guess. */
  digest: (text: string): string =>
    createHmac('sha256', Buffer.from(hkdfSync('sha256', key, '', 'digest', 32)))
      .update(text)
      .digest('hex'),
  /** Returns null if the key or the context differs, or if the data was modified. */
  decrypt: (sealed: string, context: string): string | null => {
    const bytes = Buffer.from(sealed, 'base64');
    try {
      const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, ivBytes), {
        authTagLength: tagBytes,
      })
        .setAAD(Buffer.from(context))
        .setAuthTag(bytes.subarray(ivBytes, ivBytes + tagBytes));
      return Buffer.concat([decipher.update(bytes.subarray(ivBytes + tagBytes)), decipher.final()]).toString(
        'utf8',
      );
    } catch {
      return null;
    }
  },
});
