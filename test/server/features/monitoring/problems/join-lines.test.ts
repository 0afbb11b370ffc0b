// The problems of install commands that join.
import { expect, it } from 'vitest';
import {
  detectJoinLineProblems,
  type JoinLineSources,
} from '../../../../../server/features/monitoring/problems/detect-join-lines.ts';
import type { LineTrust } from '../../../../../server/hosts/agents/line-trust.ts';
import type { JoinLine } from '../../../../../server/hosts/join-lines.ts';

const toDate = (day: number): Date => new Date(Date.UTC(2026, 0, 1) + day * 86_400_000);

const line: JoinLine = {
  id: '3f9a1c07b2e4',
  hostName: 'web',
  clusterId: 'c',
  labels: [],
  availability: 'ACTIVE',
  ephemeralMinutes: null,
  trust: { pin: 'current', issuer: 'SELF' },
  createdAt: toDate(0),
  expiresAt: toDate(365),
  revokedAt: null,
  suspendedAt: null,
  isUsedUp: false,
};

const detectKinds = (change: Partial<JoinLine>, day: number, issuer: LineTrust['issuer'] = 'SELF') => {
  const sources = {
    joinLines: { list: () => [{ ...line, ...change }] },
    clusters: { find: (id: string) => (id === 'c' ? {} : null) },
    getLineTrust: () => ({ pin: 'current', issuer }),
  } as unknown as JoinLineSources;
  return detectJoinLineProblems(sources, toDate(day)).map(({ kind }) => kind);
};

it.each<[string, Partial<JoinLine>, number, string[]]>([
  ['that is new', {}, 1, []],
  ['before its expiry', {}, 355, ['INSTALL_LINE_EXPIRES']],
  ['just after its expiry', {}, 366, ['INSTALL_LINE_EXPIRES']],
  ['long after its expiry', {}, 380, []],
  ['that is revoked', { revokedAt: toDate(2) }, 355, []],
  ['for one day', { expiresAt: toDate(1) }, 0.9, []],
  ['whose cluster was forgotten', { clusterId: 'gone' }, 1, ['INSTALL_LINE_BROKEN']],
  ['that a key rotation has ended', { isEndedByKeyRotation: true }, 366, ['INSTALL_LINE_BROKEN']],
])('reports a line %s', (_, change, day, kinds) => expect(detectKinds(change, day)).toEqual(kinds));

it.each<[LineTrust['issuer'], LineTrust['issuer'], boolean]>([
  ['SELF', 'SELF', true],
  ['SELF', 'PUBLIC_CA', true],
  ['PUBLIC_CA', 'PUBLIC_CA', false],
  ['PUBLIC_CA', 'SELF', true],
  ['PUBLIC_CA', 'PRIVATE_CA', true],
  ['PRIVATE_CA', 'PRIVATE_CA', true],
  ['PRIVATE_CA', 'PUBLIC_CA', false],
])('a certificate from %s is followed by one from %s with a new key; broken: %s', (before, after, isBroken) =>
  expect(detectKinds({ trust: { pin: 'earlier', issuer: before } }, 1, after)).toEqual(
    isBroken ? ['INSTALL_LINE_BROKEN'] : [],
  ),
);
