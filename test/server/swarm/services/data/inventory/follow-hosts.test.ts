// The records of a host's data follow it to its new node, but not to a node of which it is a copy.
import { expect, it } from 'vitest';
import { followHosts } from '../../../../../../server/swarm/services/data/inventory/follow-hosts.ts';
import type { DataRecord } from '../../../../../../server/swarm/services/data/inventory/record.ts';

/** Returns the node of the record after its host has begun to report the node `new`. */
const followToNode = async (otherHosts: readonly object[]): Promise<string> => {
  const report = { swarm: { nodeId: 'new', clusterId: 'c' } };
  const host = { id: 'h', status: 'CONNECTED', revokedAt: null, report };
  const cluster = { id: 'c', nodes: new Map([['new', { id: 'new', hostId: 'h', hostname: 'w1' }]]) };
  const record = { hostId: 'h', clusterId: 'c', nodeId: 'old', hostname: 'w2', serviceId: null, move: null };
  let { nodeId } = record;
  await followHosts({
    hosts: { find: () => host, listByNode: () => [host, ...otherHosts] },
    clusters: { find: () => cluster },
    inventory: {
      listAll: () => [record],
      apply: async ({ saved }: { saved: DataRecord[] }) => {
        nodeId = saved[0]?.nodeId ?? nodeId;
      },
    },
  } as unknown as Parameters<typeof followHosts>[0]);
  return nodeId;
};

it('moves a record to the node as which its host has joined again', async () => {
  expect(await followToNode([])).toBe('new');
});

it('keeps the record of a copy that reconnects before its original', async () => {
  expect(await followToNode([{ id: 'original', status: 'DISCONNECTED', revokedAt: null }])).toBe('old');
});
