// What the test of one direction concludes from the responses of two agents: source addresses and fragments.
import { describe, expect, it } from 'vitest';
import {
  createDataPathChecker,
  type DataPathLink,
} from '../../../../server/hosts/preflight/check-data-paths.ts';
import { checkGuessedAddresses } from '../../../../server/hosts/preflight/data-path-findings.ts';
import { blameWrongSources } from '../../../../server/swarm/overlay/blame.ts';

const [advertised, second, target, gateway] = ['10.0.0.1', '10.0.0.9', '10.0.0.2', '10.0.0.254'];
const allow = ['CountDatagrams', 'SendDatagrams', 'SendProbes', 'ReadDataPathAddresses'];

type Network = {
  routeSource?: string;
  /** What the receiver sees. The default is the route's source. */
  seen?: string[];
  /** The source addresses from which 7946/tcp is open. The default is all. */
  gossipFrom?: string[];
  older?: 'sender' | 'receiver';
  /** The data path addresses that the engines reveal. */
  revealed?: string[];
  hasArrived?: (packetBytes: number) => boolean;
};

const createProbe = (network: Network) => {
  const toEnd = (id: string, address: string, others: string[]) => {
    const addresses = [address, ...others].map((each) => ({ address: each, interface: 'eth0' }));
    const capabilities = network.older === id ? [] : ['source-probes'];
    const report = { allow, capabilities, addresses, swarm: { nodeId: id, nodeAddress: address } };
    return { host: { id, report }, address, mtu: 1_500, isGuessed: false };
  };
  const state = { count: 0, atMs: 0, inspectCount: 0 };
  const read = async (_: string, body: any) => {
    const { routeSource = advertised, seen = [routeSource], gossipFrom, revealed = [advertised] } = network;
    const isOpenFrom = (source: string): boolean => gossipFrom?.includes(source) ?? true;
    switch (body.kind) {
      case 'SendProbes':
        if (body.sourceProbe)
          return { connection: { routeSource, localPort: isOpenFrom(routeSource) ? 40_000 : null } };
        return { outcomes: [{ outcome: isOpenFrom(body.probes[0].source) ? 'CONNECTED' : 'SILENT' }] };
      case 'ReadDataPathAddresses':
        state.inspectCount += 1;
        return { addresses: revealed };
      case 'CountDatagrams':
        return { count: state.count, atMs: ++state.atMs, peerAddresses: body.connection && seen };
      default:
        if (network.hasArrived?.(body.bytes + 28) ?? true) state.count += body.count;
        return { error: null };
    }
  };
  const checker = createDataPathChecker({ commands: { read }, clock: { monotonicMs: () => 0 } } as never);
  const ends = { from: toEnd('sender', advertised, [second]), to: toEnd('receiver', target, []) };
  const link = { ...ends, port: 4_789, requiredMtu: 1_500 } as unknown as DataPathLink;
  const probe = async () => (await checker.probe([link], new AbortController().signal))[0]?.result;
  return { probe, state };
};

const open = { state: 'OPEN' };
const wrongSource = (actual: string, { isTranslated = false, isGuessed = false } = {}) => ({
  state: 'WRONG_SOURCE',
  mismatch: { advertised, actual, target, isTranslated },
  isGuessed,
});
const never = (): boolean => false;

describe('the source address', () => {
  const routeSource = second;

  it.each<[string, Network, object]>([
    ['a host with several addresses that sends from the right one', {}, open],
    ['a route with another source', { routeSource }, wrongSource(second)],
    ['NAT on the way', { seen: [gateway], revealed: [] }, wrongSource(gateway, { isTranslated: true })],
    ['NAT that restores the advertised address', { routeSource, seen: [advertised] }, open],
    ['NAT that changes the port', { routeSource, seen: [] }, open],
    ['another node that uses the same port', { seen: [gateway, advertised] }, open],
    ['a --data-path-addr', { routeSource, revealed: [second] }, open],
    [
      'an engine that reveals nothing',
      { routeSource, revealed: [] },
      wrongSource(second, { isGuessed: true }),
    ],
    [
      'a firewall that admits only the advertised address',
      { routeSource, gossipFrom: [advertised], hasArrived: never },
      wrongSource(second),
    ],
    ['a data network without the gossip port', { routeSource, gossipFrom: [] }, wrongSource(second)],
    ['a route that leads nowhere', { routeSource, gossipFrom: [], hasArrived: never }, { state: 'BLOCKED' }],
    ['an older sender', { routeSource, older: 'sender' }, open],
    ['an older receiver', { routeSource, older: 'receiver' }, open],
  ])('%s', async (_, network, expected) => {
    expect(await createProbe(network).probe()).toMatchObject(expected);
  });

  it('is no guess after it has worked, and only a mismatch makes Docker log an inspect', async () => {
    const network: Network = { revealed: [] };
    const { probe, state } = createProbe(network);
    expect([await probe(), state.inspectCount]).toEqual([open, 0]);
    network.routeSource = second;
    expect([await probe(), await probe()]).toEqual([wrongSource(second), wrongSource(second)]);
    expect(state.inspectCount).toBe(1);
  });

  it.each([
    ['a sender with two peers', ['xa', 'xb'], false, 'x'],
    ['a node to which all managers respond through a tunnel', ['ax', 'bx', 'cx'], false, 'x'],
    ['one path that may get company', ['ax'], false, ''],
    ['one path that has stayed alone', ['ax'], true, 'a'],
  ])('blame for %s', (_, paths, isComplete, expected) => {
    const blamed = blameWrongSources(
      paths.map(([from = '', to = '']) => ({ from, to })),
      () => isComplete,
    );
    expect([...blamed].join('')).toBe(expected);
  });
});

it.each([
  ['a known address', false, 'OPEN', []],
  ['a guessed address', true, 'OPEN', ['DATA_PATH_ADDRESS_ASSUMED']],
  ['a guessed address that was not tested', true, 'UNSUPPORTED', []],
])('the findings for %s', (_, isGuessed, state, codes) => {
  const from = { host: { name: 'sender' }, address: advertised, isGuessed };
  const to = { host: { name: 'receiver' }, address: target, isGuessed: false };
  const findings = checkGuessedAddresses([{ from, to, result: { state } }] as never);
  expect(findings.map(({ code }) => code)).toEqual(codes);
});

describe('a path whose MTU is 1,400', () => {
  it.each<[string, (packetBytes: number) => boolean, object]>([
    // The sender's kernel forbids fragmentation unless it has fragmented the datagram itself.
    ['is open if its router fragments', (bytes) => bytes <= 1_400 || bytes > 1_500, open],
    [
      'is narrow if it drops large packets or fragments',
      (bytes) => bytes <= 1_400,
      { state: 'MTU_LOW', mtu: 1_400 },
    ],
  ])('%s', async (_, hasArrived, expected) => {
    expect(await createProbe({ hasArrived }).probe()).toEqual(expected);
  });
});
