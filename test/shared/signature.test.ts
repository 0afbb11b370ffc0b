// Verifies signatures of the server's key. Corrupt input fails verification without throwing.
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

it('is true only for a matching text, key and signature', () => {
  const { publicKey, signature } = keysOf('ed25519');
  expect(verifySignature(publicKey, 'text', signature)).toBe(true);
  expect(verifySignature(publicKey, 'other', signature)).toBe(false);
  expect(verifySignature(publicKey, 'text', 'AAAA')).toBe(false);
  for (const damaged of ['', 'no key', publicKey.slice(0, -8)])
    expect(verifySignature(damaged, 'text', signature), damaged).toBe(false);
  const other = keysOf('ed448');
  expect(verifySignature(other.publicKey, 'text', other.signature)).toBe(false);
});
