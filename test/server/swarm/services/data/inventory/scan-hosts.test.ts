// When failed scans make the volumes of an ephemeral host unknown.
import { expect, it } from 'vitest';
import { Failure } from '../../../../../../server/platform/failure.ts';
import { createHostScanner } from '../../../../../../server/swarm/services/data/inventory/scan-hosts.ts';

const [first, second] = [{}, {}];
const scan = (connection: object | null, state = 'READY') => ({ connection, state });

it.each([
  ['unknown after a minute of failures', [scan(first), scan(first), scan(first)], false],
  ['known if the agent was away in between', [scan(first), scan(null), scan(second)], true],
  ['known if the agent has reconnected between two scans', [scan(first), scan(first), scan(second)], true],
  ['known if the node was down in between', [scan(first), scan(first, 'DOWN'), scan(first)], true],
  ['unknown a minute after the return', [scan(first), scan(second), scan(second), scan(second)], false],
])('the volumes are %s', async (_, scans, isKnown) => {
  const host = {
    id: 'host',
    isEphemeral: true,
    status: 'CONNECTED',
    volumesReadAt: new Date(0),
    report: { allow: ['ReadVolumes'] },
  };
  let index = 0;
  const scanner = createHostScanner({
    hosts: {
      findByNode: () => host,
      listByNode: () => [host],
      change: async (_id: string, fields: object) => Object.assign(host, fields),
    },
    agentConnections: { get: () => scans[index]?.connection },
    commands: { read: () => Promise.reject(new Failure('HOST_OFFLINE', 'no response')) },
    inventory: { listOnNode: () => [], listVanished: () => [] },
    clock: { monotonicMs: () => index * 35_000 },
  } as never);
  for (const { connection, state } of scans) {
    host.status = connection ? 'CONNECTED' : 'DISCONNECTED';
    await scanner.scanNode('cluster', { id: 'node', status: { state } } as never, () => false);
    index += 1;
  }
  expect(host.volumesReadAt !== null).toBe(isKnown);
});
