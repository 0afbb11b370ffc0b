// When several commands have asked for the same change, the likeliest one is its cause.
import { expect, it } from 'vitest';
import { loadAttribution } from '../../../../server/swarm/clusters/changes/attribution.ts';

const before = '2027-01-01T00:00:00.000Z';
const read = { began: new Date('2027-01-01T00:00:01Z'), ended: new Date('2027-01-01T00:00:02Z') };

const toRow = (commandState: string, id: number) => ({
  id,
  operationId: ['first', 'second'][id],
  subjectId: 'node',
  path: 'availability',
  valueJson: '"DRAIN"',
  createdAt: before,
  commandState,
  answeredAt: commandState === 'SENT' ? null : before,
  state: 'RUNNING',
  endedAt: null,
});

it.each([
  ['DONE', 'DONE', 'second'],
  ['DONE', 'SENT', 'first'],
  ['DONE', 'FAILED', 'first'],
  ['UNKNOWN', 'SENT', 'second'],
  ['UNKNOWN', 'DONE', 'second'],
  ['UNKNOWN', 'FAILED', 'first'],
  ['FAILED', 'SENT', 'second'],
  ['FAILED', 'FAILED', 'second'],
])('of a command that is %s and a later one that is %s, it is the %s', async (first, second, cause) => {
  const tx: any = { $sql: { all: async () => [first, second].map(toRow) } };
  const { findOperation } = await loadAttribution(tx, 'cluster', null, read);
  expect(findOperation({ subjectId: 'node', path: 'availability', old: 'ACTIVE', new: 'DRAIN' })).toBe(cause);
});
