// Broken gossip, from the peers that agents report, with exact times. test/server/swarm/overlay has whole systems.
import { expect, it } from 'vitest';
import { detectBrokenGossip } from '../../../../../server/features/monitoring/problems/detect-network-gossip.ts';
import { groupGossipGaps } from '../../../../../server/swarm/overlay/assess-network.ts';
import { createGossipTracker } from '../../../../../server/swarm/overlay/gossip.ts';

type Views = Record<string, string[] | null | undefined>;
const all = ['m1', 'w1', 'w2'];
const healthy: Views = { m1: all, w1: all, w2: all };
const without = (name: string): Views =>
  Object.fromEntries(all.map((own) => [own, own === name ? [own] : all.filter((other) => other !== name)]));

/** Returns a function that gives the problem that would be opened at that second. A node's address is its name. */
const createObserver = () => {
  let current: Views = {};
  const findByMember = (id: string): any => ({
    name: id,
    status: 'CONNECTED',
    report: {
      addresses: [{ address: id }],
      swarm: { localState: 'ACTIVE', nodeId: id, nodeAddress: id },
      overlay: { gossipPeers: current[id] },
    },
  });
  const hosts = { findByMember };
  const track = createGossipTracker(hosts);
  let blamedIds: ReadonlySet<string> = new Set();
  return (second: number, views: Views, down: string[] = []): string | undefined => {
    current = views;
    const nodes = all.map((id) => ({
      id,
      status: { state: down.includes(id) ? 'DOWN' : 'READY' },
      managerStatus: id === 'm1' ? {} : null,
      faults: blamedIds.has(id) ? { network: { cause: 'GOSSIP_BROKEN' } } : {},
    }));
    const cluster: any = { id: 'c', name: 'shop', nodes: new Map(nodes.map((node) => [node.id, node])) };
    const group = groupGossipGaps(
      cluster,
      track(cluster, second * 1_000),
      [],
      () => ['back'],
      second * 1_000,
    );
    blamedIds = group.blamedIds;
    const findings = detectBrokenGossip({ cluster, hosts, inMaintenance: new Map() }, group, {
      service: () => null,
    });
    return findings.find(({ graceMs }) => graceMs === 0)?.what;
  };
};

it('names a node that stays cut off, also while agents restart, until it is listed again', () => {
  const observe = createObserver();
  expect(observe(0, without('w2'))).toBeUndefined();
  expect(observe(120, without('w2'))).toBe('overlay networks of shop do not reach w2');
  expect(observe(130, {})).toBe('overlay networks of shop do not reach w2');
  expect(observe(140, healthy)).toBeUndefined();
});

it.each([
  ['another worker', { w1: ['m1', 'w1'] }],
  ['the manager', { m1: ['m1', 'w1'] }],
  ['the node itself', { w2: ['m1', 'w2'] }],
])('names the cut-off node from the start if %s reports its first gap earlier', (_, firstViews) => {
  const observe = createObserver();
  observe(0, { ...healthy, ...firstViews });
  observe(20, without('w2'));
  expect(observe(120, without('w2'))).toBe('overlay networks of shop do not reach w2');
});

it('blames no node while its peers do not reach each other either', () => {
  const observe = createObserver();
  observe(0, without('w2'));
  expect(observe(120, { m1: ['m1'], w1: ['w1'], w2: ['w2'] })).toBe(
    'overlay networks of shop do not work between w2 and m1, w1',
  );
});

it('finds a cut-off node in a cluster whose other nodes have too many peers to report', () => {
  const observe = createObserver();
  const views = { m1: null, w1: null, w2: ['w2'] };
  observe(0, views);
  expect(observe(120, views)).toContain('w2');
});

it('reports nothing for nodes that restart in turn, are down, or have an older agent', () => {
  const observe = createObserver();
  // The manager always lacks one node, but never the same one for long.
  for (const [turn, name] of ['w1', 'w2', 'w1', 'w2'].entries())
    for (const second of [0, 99])
      expect(
        observe(turn * 100 + second, { ...healthy, m1: all.filter((other) => other !== name) }),
      ).toBeUndefined();
  for (const second of [1_000, 2_000]) expect(observe(second, without('w2'), ['w2'])).toBeUndefined();
  for (const second of [3_000, 4_000])
    expect(observe(second, { ...without('w2'), w2: undefined })).toBeUndefined();
});
