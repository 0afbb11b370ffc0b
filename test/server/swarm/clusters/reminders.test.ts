// Tests the reminders of a cluster at dates too far ahead to wait for.
import { expect, it } from 'vitest';
import { createCertificateAuthority } from '../../../../lab/simulated/certificate-authority.ts';
import { detectClusterProblems } from '../../../../server/features/monitoring/problems/detect-clusters.ts';
import { getProblemId } from '../../../../server/features/monitoring/problems/problem.ts';
import type { Hosts } from '../../../../server/hosts/registry.ts';
import type { Cluster, ObservedNode } from '../../../../server/swarm/clusters/cluster.ts';
import { getReminders } from '../../../../server/swarm/clusters/health/reminders.ts';

const start = new Date('2026-01-15T00:00:00Z');
const later = ({ months = 0, days = 0, years = 0 }): Date => {
  const date = new Date(start);
  date.setUTCFullYear(date.getUTCFullYear() + years, date.getUTCMonth() + months, date.getUTCDate() + days);
  return date;
};
const noHosts = { findByMember: () => null } as unknown as Hosts;
const { trustRoot, issuerPublicKey } = createCertificateAuthority();

const node = (id: string, more: Partial<ObservedNode> = {}): [string, ObservedNode] => [
  id,
  {
    id,
    hostname: id,
    role: 'MANAGER',
    observedRole: 'MANAGER',
    managerStatus: { leader: id === 'a', reachability: 'REACHABLE', address: '' },
    availability: 'ACTIVE',
    status: { state: 'READY', message: '', address: '' },
    labels: {},
    engineLabels: {},
    platform: { os: 'linux', architecture: 'x86_64' },
    resources: { cpus: 1, memoryBytes: 1 },
    engineVersion: '28.5.2',
    plugins: [],
    tlsInfo: { trustRoot, certIssuerSubject: '', certIssuerPublicKey: issuerPublicKey },
    joinedAt: '',
    updatedAt: '',
    version: 1,
    unexplained: false,
    downSince: null,
    hostId: null,
    health: { state: 'HEALTHY', cause: null, since: null },
    ...more,
  },
];
const swarm: NonNullable<Cluster['swarm']> = {
  id: 'c',
  version: 1,
  createdAt: '',
  spec: {},
  caDigest: 'd',
  trustRoot,
  issuer: issuerPublicKey,
  unlockKeyDigest: null,
  tokens: { WORKER: 'w', MANAGER: 'm' },
  rootRotationInProgress: false,
  defaultAddrPool: [],
  subnetSize: 24,
  dataPathPort: 4_789,
};
const never = { rotatedAt: null, revealedAt: null, seenAt: null };
const cluster: Cluster = {
  protection: 'NONE',
  id: 'c',
  name: 'test',
  adoptedAt: start,
  caDigest: 'd',
  dissolvedAt: null,
  createdAt: start,
  observedAt: start,
  swarm,
  tokens: { WORKER: never, MANAGER: never },
  unlockKey: never,
  caRotation: null,
  nodes: new Map([node('a'), node('b'), node('c')]),
  watchedThrough: null,
  readError: null,
  formerManagers: [],
  lockedManagers: [],
  storedUnlockKey: null,
  split: null,
};
const codes = (of: Partial<Cluster>, now: Date): string[] =>
  getReminders({ ...cluster, ...of }, noHosts, now).map(({ code }) => code);

it('a healthy cluster has no reminders for six months', () => {
  expect(codes({}, start)).toEqual([]);
  expect(codes({}, later({ months: 6, days: -1 }))).toEqual([]);
  expect(codes({ swarm: null }, later({ years: 30 }))).toEqual([]);
  expect(codes({ dissolvedAt: start }, later({ years: 30 }))).toEqual([]);
});

it('in seven months both tokens are old; one that was rotated meanwhile is not', () => {
  const now = later({ months: 7 });
  const [first, second] = getReminders(cluster, noHosts, now);
  expect([first, second]).toMatchObject([
    { code: 'JOIN_TOKEN_OLD', message: expect.stringContaining('worker'), since: start },
    { code: 'JOIN_TOKEN_OLD', message: expect.stringContaining('manager'), due: later({ months: 6 }) },
  ]);
  const seenAt = later({ months: 3 });
  expect(codes({ tokens: { WORKER: { ...never, seenAt }, MANAGER: never } }, now)).toEqual([
    'JOIN_TOKEN_OLD',
  ]);
  // Of before this was looked at: then Skep's own rotation is what is known.
  expect(
    codes({ tokens: { WORKER: { ...never, rotatedAt: seenAt }, MANAGER: { ...never, seenAt } } }, now),
  ).toEqual([]);
});

it('the root certificate, valid for twenty years, is reported in its last ninety days and after it expires', () => {
  const rotated = (now: Date) => ({
    tokens: { WORKER: { ...never, seenAt: now }, MANAGER: { ...never, seenAt: now } },
  });
  const createdAt = new Date();
  const at = (days: number) => new Date(createdAt.getTime() + (20 * 365.25 + days) * 86_400_000);
  expect(codes(rotated(at(-100)), at(-100))).toEqual([]);
  expect(codes(rotated(at(-80)), at(-80))).toEqual(['ROOT_CERTIFICATE_EXPIRES']);
  const [over] = getReminders({ ...cluster, ...rotated(at(10)) }, noHosts, at(10));
  expect(over).toMatchObject({
    code: 'ROOT_CERTIFICATE_EXPIRES',
    message: expect.stringContaining('expired on'),
  });
  expect(codes({ ...rotated(at(10)), swarm: { ...swarm, trustRoot: 'nonsense' } }, at(10))).toEqual([]);
});

it('an unlock key that was not fetched since it changed', () => {
  const locked = { ...swarm, unlockKeyDigest: 'k' };
  const key = (revealedAt: Date | null, seenAt: Date | null) =>
    codes({ swarm: locked, unlockKey: { ...never, revealedAt, seenAt } }, later({ days: 9 }));
  expect(key(null, start)).toEqual(['UNLOCK_KEY_NOT_KEPT']);
  expect(key(start, later({ days: 1 }))).toEqual(['UNLOCK_KEY_NOT_KEPT']);
  expect(key(later({ days: 1 }), start)).toEqual([]);
  expect(key(start, null)).toEqual([]);
});

it('managers that tolerate no failure, and one that is locked', () => {
  expect(codes({ nodes: new Map([node('a')]) }, start)).toEqual(['SINGLE_MANAGER']);
  expect(codes({ nodes: new Map([node('a'), node('b')]) }, start)).toEqual(['EVEN_MANAGERS']);
  const host = { id: 'h', name: 'c', status: 'CONNECTED', report: { swarm: { localState: 'LOCKED' } } };
  const hosts = { findByMember: (id: string) => (id === 'c' ? host : null) } as unknown as Hosts;
  expect(getReminders(cluster, hosts, start)).toMatchObject([
    {
      code: 'MANAGER_LOCKED',
      hint: 'Unlock c: skep swarm unlock --host c',
      next: { mutation: { name: 'unlockHosts', input: { hosts: ['h'] } } },
    },
  ]);
});

it('a root rotation that is blocked by a Down node', () => {
  const old = { trustRoot, certIssuerSubject: '', certIssuerPublicKey: 'of before' };
  const down = { state: 'DOWN', message: '', address: '' } as const;
  const nodes = new Map([node('a'), node('b'), node('c', { tlsInfo: old, status: down })]);
  const rotating = { ...swarm, rootRotationInProgress: true };
  expect(getReminders({ ...cluster, nodes, swarm: rotating }, noHosts, start)).toMatchObject([
    { code: 'CA_ROTATION_BLOCKED', message: expect.stringContaining('c (DOWN)') },
  ]);
  expect(codes({ nodes, swarm }, start)).toEqual([]);
  expect(codes({ swarm: rotating }, start)).toEqual([]);
});

const problemTitles = (overrides: Partial<Cluster>): string[] =>
  detectClusterProblems({ ...cluster, ...overrides }, noHosts, null, start, 0).map(({ what }) => what);

it.each([
  [['c'], [undefined]],
  [
    ['b', 'c'],
    ['cluster:c', 'cluster:c'],
  ],
])('before a read has failed, the locked managers %j are listed under %j', (lockedIds, causeIds) => {
  const hosts = {
    find: () => null,
    findByMember: (id: string) =>
      lockedIds.includes(id)
        ? { id, name: id, status: 'CONNECTED', report: { swarm: { localState: 'LOCKED' } } }
        : null,
    list: () => [],
  } as unknown as Hosts;
  const lockedManagers = lockedIds.map((nodeId) => ({ nodeId })) as unknown as Cluster['lockedManagers'];
  const problems = detectClusterProblems({ ...cluster, lockedManagers }, hosts, null, start, 0);
  const locked = problems.filter(({ kind }) => kind === 'MANAGER_LOCKED');
  expect(locked.map(({ causedBy }) => causedBy)).toEqual(causeIds);
});

it('the problem about an unsaved unlock key names the key in its title', () => {
  expect(problemTitles({ swarm: { ...swarm, unlockKeyDigest: 'k' } })).toEqual([
    'autolock is on, but the current unlock key was never fetched through Skep',
  ]);
});

it('no problem repeats its title in its cause', () => {
  const due = { ...cluster, nodes: new Map([node('a')]), swarm: { ...swarm, unlockKeyDigest: 'k' } };
  const problems = detectClusterProblems(due, noHosts, null, later({ years: 30 }), 0);
  expect(problems.map(({ kind }) => kind)).toEqual(
    expect.arrayContaining([
      'SINGLE_MANAGER',
      'UNLOCK_KEY_NOT_KEPT',
      'ROOT_CERTIFICATE_EXPIRES',
      'JOIN_TOKEN_OLD',
    ]),
  );
  for (const { what, cause } of problems) expect(cause).not.toContain(what);
});

it('the problem about a blocked CA rotation names all its nodes in its title', () => {
  const tlsInfo = { trustRoot, certIssuerSubject: '', certIssuerPublicKey: 'previous' };
  const down = { tlsInfo, status: { state: 'DOWN', message: '', address: '' } } as const;
  const nodes = new Map([node('a'), node('b', down), node('c', down)]);
  expect(problemTitles({ nodes, swarm: { ...swarm, rootRotationInProgress: true } })).toContain(
    'the rotation of the root CA waits for b (DOWN), c (DOWN)',
  );
});

it('the problems that come from reminders keep the ids that earlier versions stored', () => {
  const neglected = { ...cluster, nodes: new Map([node('a')]), swarm: { ...swarm, unlockKeyDigest: 'k' } };
  const inThirtyYears = new Date(Date.now() + 30 * 365 * 86_400_000);
  expect(detectClusterProblems(neglected, noHosts, null, inThirtyYears, 0).map(getProblemId)).toEqual(
    [
      'single-manager-node',
      'unlock-key-not-kept-unlock-key',
      'root-certificate-expires---rotate',
      'join-token-old-worker',
      'join-token-old-manager',
    ].map((topic) => `${topic}:${cluster.id}`),
  );
});
