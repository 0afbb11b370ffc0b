// Which earlier node a join restores the settings of.
import { expect, it } from 'vitest';
import type { Host } from '../../../../server/hosts/host.ts';
import type { Cluster } from '../../../../server/swarm/clusters/cluster.ts';
import { findPreviousNode } from '../../../../server/swarm/membership/join/previous-node.ts';

const findPreviousId = (state: string, membership: Host['membership']): string | undefined => {
  const shared = {
    id: 'shared',
    hostId: 'other',
    status: { state },
    labels: { tier: 'mail' },
    availability: 'ACTIVE',
  };
  const cluster = {
    id: 'c',
    nodes: new Map(state === 'removed' ? [] : [['shared', shared]]),
  } as unknown as Cluster;
  const memberships = [
    { clusterId: 'c', nodeId: 'shared', settings: null },
    { clusterId: 'c', nodeId: 'own', settings: { labels: { zone: 'a' }, availability: 'ACTIVE' } },
  ];
  return findPreviousNode(cluster, { id: 'h', membership, memberships } as unknown as Host)?.nodeId;
};

it.each(['READY', 'DOWN', 'removed'])(
  'skips the node that a copy left to its original, which is %s',
  (state) => {
    expect(findPreviousId(state, null)).toBe('own');
  },
);

it('restores a node that the host ran until the end, also if an earlier host ran it too', () => {
  expect(findPreviousId('DOWN', { clusterId: 'c', nodeId: 'shared' })).toBe('shared');
});
