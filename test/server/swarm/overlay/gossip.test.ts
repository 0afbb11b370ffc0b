// When a gap in gossip begins and ends, for each thing that an agent can report.
import { expect, it } from 'vitest';
import { maxGossipPeers } from '../../../../protocol/report.ts';
import {
  createGossipTracker,
  gossipGraceMs,
  maxUnconfirmedMs,
} from '../../../../server/swarm/overlay/gossip.ts';

/** `peers` is null for too many, and absent for no report. A node's address is its name. */
type Report = { peers?: string[] | null; status?: string };

const createTracker = (ids: readonly string[]) => {
  let getReport: (id: string) => Report;
  const track = createGossipTracker({
    findByMember: (id): any => ({
      status: getReport(id).status ?? 'CONNECTED',
      report: {
        swarm: { localState: 'ACTIVE', nodeId: id, nodeAddress: id },
        overlay: { gossipPeers: getReport(id).peers },
      },
    }),
  });
  const cluster: any = { nodes: new Map(ids.map((id) => [id, { id, status: { state: 'READY' } }])) };
  return (nowMs: number, reports: (id: string) => Report) => {
    getReport = reports;
    return track(cluster, nowMs);
  };
};

const both = { peers: ['a', 'b'] };
const alone = { peers: ['a'] };
const tooMany = { peers: null };
const offline = { status: 'DISCONNECTED' };

// The columns say whether a lacks b afterwards: without an earlier gap, after a lasting one, and ten minutes later.
it.each<[string, Report, Report, boolean, boolean, boolean]>([
  ['a lists b', both, both, false, false, false],
  ['a lists b, which has no report', both, {}, false, false, false],
  ['a has too many peers', tooMany, both, false, false, false],
  ['a has too many peers, and b has no report', tooMany, {}, false, false, false],
  ['a lacks b', alone, both, true, true, true],
  ['a lacks b, which has too many peers', alone, tooMany, true, true, true],
  ['a lacks b, whose agent is offline', alone, { ...both, ...offline }, true, true, true],
  ['a lacks b, which has no report', alone, {}, false, true, false],
  ['a lacks b, which gossips under another address', alone, { peers: ['x'] }, false, true, false],
  ['a has no report', {}, both, false, true, false],
  ['a gossips under another address', { peers: ['x'] }, both, false, true, false],
  ['the agent of a is offline', { ...alone, ...offline }, both, false, true, false],
  ['the offline agent of a had too many peers', { ...tooMany, ...offline }, both, false, true, false],
])('%s', (_, a, b, begins, lasts, lastsLong) => {
  const hasGap = (track: ReturnType<typeof createTracker>, nowMs: number): boolean =>
    track(nowMs, (id) => (id === 'a' ? a : b)).gaps.some(({ from, to }) => from === 'a' && to === 'b');
  const broken = createTracker(['a', 'b']);
  for (const nowMs of [0, gossipGraceMs]) broken(nowMs, (id) => (id === 'a' ? alone : both));
  expect([
    hasGap(createTracker(['a', 'b']), 0),
    hasGap(broken, gossipGraceMs + 5_000),
    hasGap(broken, gossipGraceMs + maxUnconfirmedMs),
  ]).toEqual([begins, lasts, lastsLong]);
});

it.each([3, 100, 101, 102, 150])('finds and ends the gaps of a cut-off node among %i', (size) => {
  const ids = Array.from({ length: size }, (_, index) => `n${index}`);
  const toReport = (peers: string[]): Report => ({ peers: peers.length > maxGossipPeers ? null : peers });
  const [all, others] = [toReport(ids), toReport(ids.slice(1))];
  const cutOff = (id: string): Report => (id === 'n0' ? { peers: ['n0'] } : others);
  const track = createTracker(ids);
  track(0, cutOff);
  const { gaps } = track(130_000, cutOff);
  expect(gaps.filter(({ from, isLasting }) => from === 'n0' && isLasting)).toHaveLength(size - 1);
  const repaired = track(135_000, () => all);
  expect(repaired.gaps).toEqual([]);
  expect(repaired.areConnected('n0', 'n1')).toBe(true);
});
