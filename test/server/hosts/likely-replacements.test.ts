// Which hosts seem to replace each other when many share a hostname.
import { expect, it } from 'vitest';
import type { Host } from '../../../server/hosts/host.ts';
import { listLikelyReplacements } from '../../../server/hosts/likely-replacements.ts';

it('pairs namesakes by address, without comparing each with all others', () => {
  const count = 300;
  let reads = 0;
  const createHost = (status: string, index: number, enrolledAtMs: number): Host => {
    const address = `10.0.${index >> 8}.${index % 256}`;
    return {
      id: `${status} ${index}`,
      status,
      report: { hostname: 'ubuntu', addresses: [{ address }], swarm: { nodeAddress: address } },
      get enrolledAt() {
        reads += 1;
        return new Date(enrolledAtMs);
      },
      lastSeenAt: new Date(enrolledAtMs + 1),
      retiredAt: null,
      replaces: [],
    } as unknown as Host;
  };
  const indexes = Array.from({ length: count }, (_, index) => index);
  const pairs = listLikelyReplacements([
    ...indexes.map((index) => createHost('DISCONNECTED', index, index)),
    ...indexes.map((index) => createHost('CONNECTED', index, 1_000)),
    // All old hosts fit this one equally well.
    createHost('CONNECTED', count, 1_000),
  ]);
  expect(pairs.map(({ old, replacement }) => [old.id, replacement.id])).toEqual(
    indexes.map((index) => [`DISCONNECTED ${index}`, `CONNECTED ${index}`]),
  );
  expect(reads).toBeLessThan(50 * count);
});
