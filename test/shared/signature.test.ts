// Signatures of the server's key: whatever is damaged is not signed, and nothing is thrown.
import { generateKeyPairSync, sign } from 'node:crypto';
import { expect, it } from 'vitest';
import { verifySignature } from '../../shared/signature.ts';

const keysOf = (type: 'ed25519' | 'ed448') => {
  const { publicKey, privateKey } = generateKeyPairSync(type as 'ed25519');
  return {
    publicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64url'),
    signature: sign(null, Buffer.from('text'), privateKey).toString('base64url'),
  };
};

it('is true for the text, key and signature that belong together, and for nothing else', () => {
  const { publicKey, signature } = keysOf('ed25519');
  expect(verifySignature(publicKey, 'text', signature)).toBe(true);
  expect(verifySignature(publicKey, 'other', signature)).toBe(false);
  expect(verifySignature(publicKey, 'text', 'AAAA')).toBe(false);
  for (const damaged of ['', 'no key', publicKey.slice(0, -8)])
    expect(verifySignature(damaged, 'text', signature), damaged).toBe(false);
  const other = keysOf('ed448');
  expect(verifySignature(other.publicKey, 'text', other.signature)).toBe(false);
});
