// The problems of install lines that join.
import { expect, it } from 'vitest';
import {
  detectJoinLineProblems,
  type JoinLineSources,
} from '../../../../server/features/problems/detect-join-lines.ts';
import type { JoinLine } from '../../../../server/hosts/join-lines.ts';

const toDate = (day: number): Date => new Date(Date.UTC(2026, 0, 1) + day * 86_400_000);

const line: JoinLine = {
  id: '3f9a1c07b2e4',
  hostName: 'web',
  clusterId: 'c',
  labels: [],
  availability: 'ACTIVE',
  ephemeralMinutes: null,
  requiredPin: 'current',
  createdAt: toDate(0),
  expiresAt: toDate(365),
  revokedAt: null,
  isUsedUp: false,
};
const rotationDay = 500;

it.each<[string, Partial<JoinLine>, number, string[]]>([
  ['that is new', {}, 1, []],
  ['before its expiry', {}, 355, ['INSTALL_LINE_EXPIRES']],
  ['just after its expiry', {}, 366, ['INSTALL_LINE_EXPIRES']],
  ['long after its expiry', {}, 380, []],
  ['that is revoked', { revokedAt: toDate(2) }, 355, []],
  ['for one day', { expiresAt: toDate(1) }, 0.9, []],
  ['with the pin of an earlier certificate', { requiredPin: 'earlier' }, 1, ['INSTALL_LINE_BROKEN']],
  ['that trusts a CA', { requiredPin: null }, 1, []],
  ['whose cluster was forgotten', { clusterId: 'gone' }, 1, ['INSTALL_LINE_BROKEN']],
  [
    'that a key rotation has ended',
    { expiresAt: toDate(rotationDay) },
    rotationDay + 1,
    ['INSTALL_LINE_BROKEN'],
  ],
])('reports a line %s', (_, change, day, kinds) => {
  const sources = {
    joinLines: { list: () => [{ ...line, ...change }] },
    clusters: { find: (id: string) => (id === 'c' ? {} : null) },
    getLineTrust: () => ({ pin: 'current', isFromCa: false }),
    keyRotatedAt: toDate(rotationDay),
  } as unknown as JoinLineSources;
  expect(detectJoinLineProblems(sources, toDate(day)).map(({ kind }) => kind)).toEqual(kinds);
});
