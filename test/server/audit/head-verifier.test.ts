// The server checks the signature of each witnessed head once, however many agents hold it.
import { generateKeyPairSync, sign } from 'node:crypto';
import { expect, it } from 'vitest';
import { formatAuditHead } from '../../../protocol/head-text.ts';
import { createIsOurHead } from '../../../server/hosts/agents/head-verifier.ts';
import type { ServerIdentity } from '../../../server/hosts/agents/server-identity.ts';

it('verifies the heads of a full agent once, and accepts no changed one', () => {
  const keys = generateKeyPairSync('ed25519');
  let verifications = 0;
  const identity = {
    id: 'server',
    retiredKeys: [],
    get publicKey() {
      verifications += 1;
      return keys.publicKey.export({ type: 'spki', format: 'der' }).toString('base64url');
    },
  };
  const isOurs = createIsOurHead(identity as unknown as ServerIdentity);
  const heads = Array.from({ length: 666 }, (_, seq) => {
    const head = {
      server: 'server',
      generation: 'first',
      seq,
      hash: 'a'.repeat(64),
      at: '2027-01-01T00:00:00.000Z',
    };
    return {
      ...head,
      signature: sign(null, Buffer.from(formatAuditHead(head)), keys.privateKey).toString('base64url'),
    };
  });
  expect([heads.every(isOurs), heads.every(isOurs), verifications]).toEqual([true, true, 666]);
  expect(heads.slice(0, 3).some((head) => isOurs({ ...head, hash: 'b'.repeat(64) }))).toBe(false);
});
