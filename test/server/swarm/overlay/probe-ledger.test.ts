// Which sequences of probe results confirm a loss.
import { expect, it } from 'vitest';
import type { CheckedDataPath } from '../../../../server/hosts/preflight/check-data-paths.ts';
import { createProbeLedger } from '../../../../server/swarm/overlay/probe-ledger.ts';

const confirmMs = 35_000;
const rightSource = { state: 'NO_MISMATCH', isSeen: true };
const mismatch = { advertised: '10.0.0.1', actual: '10.0.0.9', target: '10.0.0.2', isTranslated: false };
const probes = {
  open: { result: { state: 'OPEN' } },
  blocked: { result: { state: 'BLOCKED' } },
  inconclusive: { result: { state: 'INCONCLUSIVE', isPortOpen: false } },
  'size-unknown': { result: { state: 'INCONCLUSIVE', isPortOpen: true } },
  narrow: { result: { state: 'MTU_LOW', mtu: 1_400 } },
  'small-open': { result: { state: 'OPEN' }, isSmall: true },
  'gossip-open': { result: { state: 'OPEN' }, isGossipPortOpen: true },
  'gossip-blocked': { result: { state: 'OPEN' }, isGossipPortOpen: false },
  'wrong-source': { result: { state: 'WRONG_SOURCE', mismatch }, source: { state: 'MISMATCH' } },
  'source-unknown': { result: { state: 'OPEN' }, source: { state: 'UNKNOWN' } },
};
type ProbeName = keyof typeof probes;

const record = (
  ledger: ReturnType<typeof createProbeLedger>,
  name: ProbeName,
  atMs: number,
  ids = ['a', 'b'],
) => {
  const [from, to] = ids.map((id) => ({ host: { id }, address: id }));
  const link = { from, to, requiredMtu: 1_500, source: rightSource, ...probes[name] };
  return ledger.record([link as unknown as CheckedDataPath], [], confirmMs, new Date(atMs));
};

it.each<[ProbeName[], string[]]>([
  [['blocked'], []],
  [['blocked', 'blocked'], ['BLOCKED']],
  [['blocked', 'inconclusive'], []],
  [['blocked', 'inconclusive', 'blocked'], ['BLOCKED']],
  [['blocked', 'open', 'blocked'], []],
  [['blocked', 'size-unknown', 'blocked'], []],
  [['narrow', 'size-unknown', 'narrow'], ['MTU_LOW']],
  [['narrow', 'small-open', 'narrow'], ['MTU_LOW']],
  [['narrow', 'blocked', 'narrow'], ['MTU_LOW']],
  [['narrow', 'open', 'narrow'], []],
  [['gossip-blocked', 'open', 'gossip-blocked'], ['GOSSIP_BLOCKED']],
  [['gossip-blocked', 'gossip-open', 'gossip-blocked'], []],
  [['wrong-source', 'source-unknown', 'wrong-source'], ['WRONG_SOURCE']],
  [['wrong-source', 'open', 'wrong-source'], []],
])('%j, 40 seconds apart, confirms %j', (names, kinds) => {
  const ledger = createProbeLedger();
  const confirmed = names.flatMap((name, index) => record(ledger, name, index * 40_000).confirmed);
  expect(confirmed.map(({ kind }) => kind)).toEqual(kinds);
});

it('tests a suspect less often while its retests are inconclusive', () => {
  const ledger = createProbeLedger();
  record(ledger, 'blocked', 0);
  const seconds: number[] = [];
  for (let second = 1; second <= 3_600; second++)
    if (ledger.listDueRetests([], { isUsed: () => true, confirmMs }, second * 1_000).length > 0) {
      seconds.push(second);
      record(ledger, 'inconclusive', second * 1_000);
    }
  const gaps = seconds.map((second, index) => second - (seconds[index - 1] ?? 0));
  expect([gaps[0], gaps[1], gaps.at(-1)]).toEqual([35, 35, 300]);
});

it('confirms the wrong sources of one sender together', () => {
  const ledger = createProbeLedger();
  record(ledger, 'wrong-source', 0);
  record(ledger, 'wrong-source', 20_000, ['a', 'c']);
  record(ledger, 'wrong-source', 20_000, ['b', 'c']);
  record(ledger, 'blocked', 20_000, ['a', 'd']);
  const { confirmed } = record(ledger, 'wrong-source', 40_000);
  expect(confirmed.map(({ from, to }) => from + to)).toEqual(['ab', 'ac']);
});
