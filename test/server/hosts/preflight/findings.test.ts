// The findings that a preflight derives from agent reports: addresses, engines, clocks, MTUs, names, and
// which hosts are paired.
import { describe, expect, it } from 'vitest';
import type { HostReport } from '../../../../protocol/report.ts';
import type { Host } from '../../../../server/hosts/host.ts';
import { checkBlockedPorts } from '../../../../server/hosts/preflight/blocked-ports.ts';
import { createDataPathChecker } from '../../../../server/hosts/preflight/check-data-paths.ts';
import { checkHostnames, checkHosts } from '../../../../server/hosts/preflight/check-hosts.ts';
import type { DataPathFault } from '../../../../server/hosts/preflight/data-path-faults.ts';
import { hasEngineFault, isEngineTooOld } from '../../../../server/hosts/preflight/engine-faults.ts';
import { selectMemberLinks } from '../../../../server/hosts/preflight/member-links.ts';
import { planProbeLinks } from '../../../../server/hosts/preflight/pairs.ts';
import type { ProbedLink, ProbeEnd } from '../../../../server/hosts/preflight/probe-ports.ts';
import type { ReadyHost } from '../../../../server/hosts/preflight/readiness.ts';
import { resolveHostAddresses } from '../../../../server/hosts/preflight/resolve-addresses.ts';

const hostOf = (name: string, addresses: Record<string, string>, hostname = name): Host => ({
  id: `host_${name}`,
  name,
  publicKey: '',
  engineId: null,
  status: 'CONNECTED',
  enrolledAt: new Date(0),
  enrolmentId: null,
  lastSeenAt: null,
  revokedAt: null,
  quarantine: null,
  membership: null,
  memberships: [],
  replaces: [],
  retiredAt: null,
  isEphemeral: false,
  volumesReadAt: null,
  renames: [],
  report: {
    hostname,
    addresses: Object.entries(addresses).map(([of, address]) => ({
      interface: of,
      address,
      prefixLength: 24,
    })),
    swarm: null,
  } as unknown as HostReport,
});
const nowhere = { advertiseAddr: null, dataPathAddr: null };
const codes = (findings: readonly { severity: string; code: string }[]): string[] =>
  findings.map(({ severity, code }) => `${severity} ${code}`);

describe('addresses', () => {
  const one = hostOf('one', { eth0: '10.0.0.1', docker0: '172.17.0.1' });
  const two = hostOf('two', { eth0: '10.0.0.2', eth1: '192.168.7.2' });

  it('a single address is used, also for the data path', () => {
    expect(resolveHostAddresses(one, nowhere, [])).toEqual({
      address: '10.0.0.1',
      dataPath: '10.0.0.1',
      findings: [],
    });
  });
  it('of several, the one in a network of the other hosts is probed, and a finding advises specifying it', () => {
    const beside = resolveHostAddresses(two, nowhere, ['192.168.7.9']);
    expect([beside.address, codes(beside.findings)]).toEqual(['192.168.7.2', ['WARNS ADDRESS_AMBIGUOUS']]);
    const none = resolveHostAddresses(two, nowhere, ['172.31.0.1']);
    expect([none.address, codes(none.findings)]).toEqual([null, ['WARNS ADDRESS_AMBIGUOUS']]);
    expect(none.findings[0]?.message).toContain('10.0.0.2 (eth0), 192.168.7.2 (eth1)');
  });
  it('an interface stands for its address', () => {
    const place = resolveHostAddresses(two, { advertiseAddr: 'eth1:2377', dataPathAddr: 'eth0' }, []);
    expect(place).toEqual({ address: '192.168.7.2', dataPath: '10.0.0.2', findings: [] });
  });
  it.each(['0.0.0.0', '127.0.0.1', '169.254.1.1', '::', 'eth9'])('%s names no host', (advertiseAddr) => {
    const { address, findings } = resolveHostAddresses(one, { ...nowhere, advertiseAddr: advertiseAddr }, []);
    expect([address, codes(findings)]).toEqual([null, ['BLOCKS ADDRESS_UNUSABLE']]);
  });
  it('one that the host does not have blocks, as the guard of a join does', () => {
    const { findings } = resolveHostAddresses(one, { ...nowhere, advertiseAddr: '203.0.113.5' }, []);
    expect(codes(findings)).toEqual(['BLOCKS ADDRESS_NOT_LOCAL']);
  });
  it('no address at all blocks', () => {
    expect(codes(resolveHostAddresses(hostOf('none', {}), nowhere, []).findings)).toEqual([
      'BLOCKS ADDRESS_UNUSABLE',
    ]);
  });
});

describe('hosts', () => {
  const ready = (name: string, more: Partial<ReadyHost> = {}): ReadyHost => ({
    id: `host_${name}`,
    name,
    address: null,
    dataPathAddress: null,
    engineVersion: '28.5.1',
    apiVersion: '1.51',
    clockAheadMs: 3,
    mtu: 1_500,
    ...more,
  });

  it('a healthy host has no findings', () => {
    expect(checkHosts([ready('a'), ready('b', { clockAheadMs: null, mtu: null })])).toEqual([]);
  });
  it('findings have the same group key if only their host differs', () => {
    const [a, b, c] = checkHosts([
      ready('a', { mtu: 1_400 }),
      ready('b', { mtu: 1_400 }),
      ready('c', { mtu: 1_300 }),
    ]).filter(({ code }) => code === 'MTU_LOW');
    expect(a?.groupKey).toBe(b?.groupKey);
    expect(a?.groupKey).not.toBe(c?.groupKey);
  });
  it('clocks: warns beyond a second, and explains the effect of an hour', () => {
    const [late, early] = checkHosts([
      ready('a', { clockAheadMs: -1_500 }),
      ready('b', { clockAheadMs: 3_700_000 }),
    ]);
    expect(codes([late, early] as never)).toEqual(['WARNS CLOCK_DIFFERENCE', 'WARNS CLOCK_DIFFERENCE']);
    expect(late?.message).toContain('1.5 s behind the server’s');
    expect(early?.message).toContain('As the leader, it would issue certificates that are not valid yet');
    expect(early?.message).not.toContain('a join fails');
  });
  it('clocks: one that is ahead blocks only beyond the life of a certificate', () => {
    const check = (days: number) => codes(checkHosts([ready('a', { clockAheadMs: days * 86_400_000 })]));
    expect([...check(89), ...check(91)]).toEqual(['WARNS CLOCK_DIFFERENCE', 'BLOCKS CLOCK_DIFFERENCE']);
  });
  it('clocks: a single host more than an hour behind blocks too, and none does if the server’s clock is wrong', () => {
    expect(codes(checkHosts([ready('a', { clockAheadMs: -7_199_960 })]))).toEqual([
      'BLOCKS CLOCK_DIFFERENCE',
    ]);
    expect(
      codes(checkHosts([ready('a', { clockAheadMs: 7_200_000 }), ready('b', { clockAheadMs: 7_200_010 })])),
    ).toEqual(['WARNS CLOCK_DIFFERENCE', 'WARNS CLOCK_DIFFERENCE']);
  });
  it('an IPv6 address among IPv4 ones blocks, even if only for the data path', () => {
    const others = ['a', 'b'].map((name, index) => ready(name, { address: `10.0.0.${index + 1}` }));
    for (const place of [{ address: 'fd00::5' }, { address: '10.0.0.5', dataPathAddress: 'fd00::5' }])
      expect(checkHosts([...others, ready('c', place)])).toMatchObject([
        { severity: 'BLOCKS', code: 'ADDRESS_FAMILY', hostId: 'host_c' },
      ]);
  });
  it('MTUs: below what VXLAN needs, and where hosts differ', () => {
    const findings = checkHosts([ready('a'), ready('b', { mtu: 1_400 })]);
    expect(codes(findings)).toEqual(['WARNS MTU_LOW', 'WARNS MTU_DIFFERS']);
    expect(findings[0]?.remedy).toContain('com.docker.network.driver.mtu=1350');
    expect(findings[1]?.message).toContain('1400 (b); 1500 (a)');
  });
  it('engines: known bugs with their source, and versions that are too old', () => {
    expect(
      codes(
        checkHosts([ready('a', { engineVersion: '20.10.23' }), ready('b', { engineVersion: '19.03.15' })]),
      ),
    ).toEqual(['WARNS ENGINE_FAULT', 'WARNS ENGINE_FAULT', 'BLOCKS ENGINE_UNSUPPORTED']);
    for (const { message } of checkHosts([ready('a', { engineVersion: '20.10.23' })]))
      expect(message).toMatch(/https:\/\/github\.com\/moby\//);
  });
  it.each([
    ['20.10.23', true],
    ['20.10.24', false],
    ['23.0.2', true],
    ['23.0.3', false],
    ['28.5.1', false],
    ['nonsense', false],
  ])('encrypted overlay networks of %s: %s', (version, has) => {
    expect(hasEngineFault(version, 'ENCRYPTED_OVERLAY')).toBe(has);
    expect(isEngineTooOld(version)).toBe(false);
  });
  it.each([
    ['20.10.24', true],
    ['23.0.12', true],
    ['23.0.13', false],
    ['24.0.9', true],
    ['25.0.5', true],
    ['25.0.6', false],
    ['26.1.3', true],
    ['26.1.4', false],
    ['27.0.1', false],
    ['nonsense', false],
  ])('join address of %s: %s', (version, has) => {
    expect(hasEngineFault(version, 'JOIN_ADDRESS')).toBe(has);
  });
  it.each([
    ['25.0.12', false],
    ['25.0.13', true],
    ['25.0.14', true],
    ['25.0.15', false],
    ['29.1.4', true],
    ['29.1.5', false],
  ])('stopping tasks of %s: %s', (version, has) => {
    expect(hasEngineFault(version, 'STOPPING_TASKS')).toBe(has);
  });
  it('a hostname that two hosts share identifies neither', () => {
    const hosts = [hostOf('a', {}, 'web'), hostOf('b', {}, 'web'), hostOf('c', {})];
    expect(checkHostnames(hosts)).toMatchObject([
      { severity: 'WARNS', code: 'HOSTNAME_TWICE', message: expect.stringContaining('a and b') },
    ]);
  });
});

describe('ports', () => {
  const ends: ProbeEnd[] = ['a', 'b', 'c'].map((name, index) => ({
    hostId: `host_${name}`,
    name,
    address: `10.0.0.${index + 1}`,
    dataPath: `10.0.0.${index + 1}`,
    isMember: false,
  }));
  const link = (from: number, to: number, more: Partial<ProbedLink> = {}): ProbedLink => ({
    from,
    to,
    port: 7_946,
    protocol: 'udp',
    isData: false,
    result: 'FILTERED',
    detail: 'no answer in time',
    taken: false,
    ...more,
  });

  it('one port that several cannot reach is one finding', () => {
    expect(checkBlockedPorts(ends, [link(0, 1), link(2, 1), link(1, 0, { result: 'OPEN' })])).toMatchObject([
      {
        severity: 'BLOCKS',
        code: 'PORT_BLOCKED',
        hostId: 'host_b',
        message: expect.stringContaining('7946/udp of host b (10.0.0.2) is FILTERED from a (10.0.0.1), c'),
        remedy: 'open 7946/udp on host b for 10.0.0.1, 10.0.0.3',
      },
    ]);
  });
  it('a join names all ports of one firewall at once, with those that it could not test', () => {
    const data = { port: 4_789, isData: true };
    const links = [
      link(0, 1, { protocol: 'tcp' }),
      link(0, 1),
      link(0, 1, data),
      link(1, 0, { port: 2_377, protocol: 'tcp', result: 'CLOSED' }),
      link(1, 0, { ...data, result: 'UNTESTABLE' }),
      link(0, 2, { result: 'OPEN' }),
      link(0, 2, data),
    ];
    const forAll = 'and every other node of the swarm';
    expect(checkBlockedPorts(ends, links, { isForJoin: true })).toMatchObject([
      { severity: 'BLOCKS', remedy: `open 7946/tcp, 7946/udp and 4789/udp on host b for 10.0.0.1 ${forAll}` },
      {
        severity: 'BLOCKS',
        remedy: `open 2377/tcp on host a for 10.0.0.2 ${forAll}, and also 4789/udp, which could not be tested`,
      },
      { severity: 'WARNS', remedy: `open 4789/udp on host c for 10.0.0.1 ${forAll}` },
    ]);
  });
  it('a member that may be behind NAT is not told to join again', () => {
    const translated = ends.map((end) => ({ ...end, isMember: true, movedTo: '192.168.0.9' }));
    expect(checkBlockedPorts(translated, [link(0, 1)])).toMatchObject([
      { remedy: expect.stringMatching(/^(?!.*skep swarm).*behind NAT/) },
    ]);
  });
  it('a member whose address changed is named with both addresses, and no firewall is blamed', () => {
    const moved = ends.map((end, index) =>
      index === 1 ? { ...end, isMember: true, movedTo: '10.0.0.99', isMoveEvident: true } : end,
    );
    expect(
      checkBlockedPorts(moved, [link(0, 1), link(2, 1, { port: 2_377, protocol: 'tcp' }), link(1, 0)]),
    ).toMatchObject([
      {
        severity: 'BLOCKS',
        code: 'ADDRESS_CHANGED',
        hostId: 'host_b',
        message: expect.stringMatching(/host b at 10\.0\.0\.2.*is now 10\.0\.0\.99/),
        remedy: expect.stringMatching(
          /^restart Docker on host b\..* skep swarm leave --temporary --host b && /,
        ),
      },
      { code: 'PORT_BLOCKED', hostId: 'host_a' },
    ]);
  });
  it('a host without a network is reported once, not for each port of each other host', () => {
    const pairs = [0, 1, 2].flatMap((from) =>
      [0, 1, 2].filter((to) => to !== from).map((to) => [from, to] as const),
    );
    const links = pairs.flatMap(([from, to]) =>
      [2_377, 7_946].map((port) =>
        from === 1
          ? link(from, to, { port, sendFailure: 'NO_ROUTE', detail: 'no route to the host' })
          : link(from, to, { port, ...(to === 1 ? {} : { result: 'OPEN' as const }) }),
      ),
    );
    const lost = [{ severity: 'BLOCKS', code: 'NO_ROUTE', hostId: 'host_b' }];
    expect(checkBlockedPorts(ends, links)).toMatchObject(lost);
    expect(checkBlockedPorts(ends, links)[0]?.message).toBe(
      'host b (10.0.0.2) is cut off: it reaches none of a, c, and they do not reach it',
    );
    // Of two hosts, too, only one.
    expect(
      checkBlockedPorts(
        ends,
        links.filter(({ from, to }) => from + to === 1),
      ),
    ).toMatchObject(lost);
  });
  it('the data path warns', () => {
    expect(codes(checkBlockedPorts(ends, [link(0, 1, { port: 4_789, isData: true })]))).toEqual([
      'WARNS PORT_BLOCKED',
    ]);
  });
  it('a missing route and the sender’s own firewall get a different remedy', () => {
    const [route, firewall] = checkBlockedPorts(ends, [
      link(0, 1, { sendFailure: 'NO_ROUTE', detail: 'no route to the host' }),
      link(2, 1, { sendFailure: 'OWN_FIREWALL', detail: 'the sender’s own firewall blocks it' }),
    ]);
    expect(route).toMatchObject({
      code: 'NO_ROUTE',
      remedy: 'add a route from a to 10.0.0.2, or choose another address for host b',
    });
    expect(firewall).toMatchObject({ remedy: 'allow outgoing traffic to 7946/udp of 10.0.0.2 on c' });
  });
});

describe('pairs', () => {
  const named = { isNamed: true, managerListenPort: null };
  it('members are not probed with each other, and only managers at 2377', () => {
    const { links, leftOut } = planProbeLinks(
      [named, { isNamed: false, managerListenPort: 2_377 }, { isNamed: false, managerListenPort: null }],
      4_789,
    );
    const summaries = links.map(({ from, to, port, protocol }) => `${from}${to} ${port}/${protocol}`);
    const always = (pair: string) => [`${pair} 7946/tcp`, `${pair} 7946/udp`, `${pair} 4789/udp`];
    expect(summaries.sort()).toEqual(
      [...always('01'), '01 2377/tcp', ...always('10'), ...always('02'), ...always('20')].sort(),
    );
    expect(leftOut).toBe(0);
  });
  it('of many hosts each is paired with the managers and ten others, and the rest is counted', () => {
    const manager = { isNamed: false, managerListenPort: 2_377 };
    const many = [manager, ...Array.from({ length: 99 }, () => named)];
    const { links, leftOut } = planProbeLinks(many, 4_789);
    const pairs = new Set(links.map(({ from, to }) => [from, to].sort().join(' ')));
    expect(pairs.size + leftOut).toBe((100 * 99) / 2);
    for (let host = 1; host < many.length; host += 1) {
      const others = links.filter(({ from, port }) => from === host && port === 7_946).map(({ to }) => to);
      expect(new Set(others).size).toBeGreaterThanOrEqual(11);
      expect(others).toContain(0);
    }
  });
});

describe('a data path on which all packets to and from w2 are lost', () => {
  const names = ['m1', 'w1', 'w2'];
  const hosts = names.map((name) => ({
    id: name,
    name,
    revokedAt: null,
    membership: { clusterId: 'c', nodeId: name },
    report: { allow: ['CountDatagrams', 'SendDatagrams'], swarm: { localState: 'ACTIVE', clusterId: 'c' } },
  })) as unknown as Host[];
  const directions = [0, 1].flatMap((other) => [
    { from: 2, to: other },
    { from: other, to: 2 },
  ]);
  const listStoredFaults = async (managerPort: 'OPEN' | 'FILTERED', isDown: boolean) => {
    const stored: DataPathFault[] = [];
    const deps = {
      clock: { now: () => new Date(0) },
      commands: { read: async () => ({ count: 0, atMs: 0, error: 'EPERM' }) },
      dataPathFaults: { update: async (_: unknown, found: DataPathFault[]) => void stored.push(...found) },
    } as unknown as Parameters<typeof createDataPathChecker>[0];
    const links = await selectMemberLinks(
      {
        ...deps,
        dataPathPortOf: () => 4_789,
        overlayMtuOf: async () => 1_500,
        isNodeDown: ({ name }) => isDown && name === 'w2',
      },
      hosts.map((host) => ({ host, isNamed: true, swarmDataPath: '10.0.0.1', isDataPathGuessed: false })),
      hosts.map(() => ({ dataPathAddress: '10.0.0.1', mtu: 1_500 }) as ReadyHost),
      [
        { from: 1, to: 0, port: 2_377, protocol: 'tcp', result: 'OPEN' },
        { from: 2, to: 0, port: 2_377, protocol: 'tcp', result: managerPort },
        ...directions.flatMap((direction) => [
          { ...direction, port: 7_946, protocol: 'tcp', result: 'FILTERED' },
          { ...direction, port: 4_789, protocol: 'udp', result: 'UNTESTABLE', isData: true },
        ]),
      ] as ProbedLink[],
    );
    const { signal } = new AbortController();
    const checked = await createDataPathChecker(deps).check([...links.values()], { signal, cancel: signal });
    expect(checked.map(({ result }) => result.state)).toEqual(Array(4).fill('BLOCKED'));
    return stored;
  };

  it('is not stored as a fault while w2 is down or cut off', async () => {
    expect(await listStoredFaults('OPEN', true)).toEqual([]);
    expect(await listStoredFaults('FILTERED', false)).toEqual([]);
  });

  it('is stored otherwise, in each direction', async () => {
    const faults = await listStoredFaults('OPEN', false);
    expect(faults.map(({ from, to, kind }) => `${from} ${to} ${kind}`).sort()).toEqual(
      ['m1 w2', 'w1 w2', 'w2 m1', 'w2 w1'].map((direction) => `${direction} BLOCKED`),
    );
  });
});
