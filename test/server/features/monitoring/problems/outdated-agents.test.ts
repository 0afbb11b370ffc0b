// The notes about agents that are older than the server, or run on an unsupported Node.js.
import { expect, it } from 'vitest';
import {
  detectOutdatedAgents,
  detectUnsupportedRuntimes,
} from '../../../../../server/features/monitoring/problems/detect-outdated-agents.ts';
import type { Host } from '../../../../../server/hosts/host.ts';

const createHost = (name: string, agentVersion: string, allow: string[] = [], status = 'CONNECTED'): Host =>
  ({
    id: name,
    name,
    status,
    membership: null,
    retiredAt: null,
    report: { agentVersion, allow },
  }) as unknown as Host;
const detect = (...hosts: Host[]) => detectOutdatedAgents(hosts, { find: () => null }, '0.10.0');

it('ignores current, newer and revoked agents', () => {
  expect(
    detect(createHost('a', '0.10.0'), createHost('b', '1.0.0'), createHost('c', '0.9.0', [], 'REVOKED')),
  ).toEqual([]);
});

it('lists older agents in one note, and updates only those that can be updated', () => {
  const allow = ['UpdateAgent'];
  const others = [createHost('b', '0.9.0'), createHost('c', '0.9.0', allow, 'DISCONNECTED')];
  expect(detect(createHost('a', '0.9.0', allow), ...others)).toMatchObject([
    {
      severity: 'NOTE',
      what: expect.stringMatching(/of a, b\b.* c are/),
      next: { command: 'skep host update a' },
    },
  ]);
  expect(detect(...others)).toMatchObject([{ next: { command: 'skep host add' } }]);
});

it.each([
  [['20.19.0'], '2026-04-29', null],
  [['20.19.0'], '2027-01-05', 'the agent of a runs'],
  [['22.3.0', '24.1.0', undefined], '2027-01-05', null],
  [['22.3.0', '24.1.0', '25.0.0'], '2027-05-01', 'the agents of a, c run'],
])('agents on Node.js %j on %s: %s', (versions, date, subject) => {
  const hosts = versions.map((runtimeVersion, index) => {
    const host = createHost('abc'.charAt(index), '0.10.0');
    return { ...host, report: { ...host.report, runtimeVersion } } as Host;
  });
  expect(detectUnsupportedRuntimes(hosts, { find: () => null }, new Date(date))).toMatchObject(
    subject ? [{ severity: 'NOTE', what: `${subject} on an unsupported Node.js` }] : [],
  );
});
