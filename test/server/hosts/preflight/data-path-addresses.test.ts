// How long the server relies on the data path address with which a host joined.
import { expect, it } from 'vitest';
import type { Host } from '../../../../server/hosts/host.ts';
import { createDataPathAddresses } from '../../../../server/hosts/preflight/data-path-addresses.ts';

const createHost = (nodeId: string, nodeAddress: string): Host =>
  ({ id: 'host', report: { addresses: [], swarm: { nodeId, nodeAddress } } }) as unknown as Host;

it.each([
  ['is unchanged', createHost('a', '10.0.0.1'), '10.1.0.1'],
  ['has joined again', createHost('b', '10.0.0.1'), '10.0.0.1'],
  ['has got another address by a restart', createHost('a', '10.0.0.2'), '10.0.0.2'],
])('knows the address of a host that %s', (_, host, address) => {
  const addresses = createDataPathAddresses({} as never);
  addresses.remember(createHost('a', '10.0.0.1'), '10.1.0.1');
  expect(addresses.getKnown(host).address).toBe(address);
});
