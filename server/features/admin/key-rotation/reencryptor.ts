// Decrypts values with the old server key and encrypts them with the new one, and counts them.
import type { KeyPurpose, ServerKey } from '../../../hosts/agents/server-identity.ts';
import { createSeal, type Seal } from '../../../platform/seal.ts';

export type Reencryptor = ReturnType<typeof createReencryptor>;

export const createReencryptor = (oldKey: ServerKey, newKey: ServerKey) => {
  const counts = { reencrypted: 0, unreadable: 0 };
  const seals = new Map<KeyPurpose, { from: Seal; to: Seal }>();
  const getSeals = (purpose: KeyPurpose): { from: Seal; to: Seal } => {
    const pair = seals.get(purpose) ?? {
      from: createSeal(oldKey.derive(purpose)),
      to: createSeal(newKey.derive(purpose)),
    };
    seals.set(purpose, pair);
    return pair;
  };

  /** Returns null if an even earlier key encrypted the value. The caller leaves it, because that key may come back. */
  const decrypt = (purposes: readonly KeyPurpose[], sealed: string, context: string) => {
    for (const purpose of purposes) {
      const { from, to } = getSeals(purpose);
      const text = from.decrypt(sealed, context);
      if (text === null) continue;
      counts.reencrypted += 1;
      return { text, newSeal: to };
    }
    counts.unreadable += 1;
    return null;
  };

  return {
    counts,
    decrypt,
    reencrypt: (purposes: readonly KeyPurpose[], sealed: string, context: string): string => {
      const opened = decrypt(purposes, sealed, context);
      return opened ? opened.newSeal.encrypt(opened.text, context) : sealed;
    },
  };
};
