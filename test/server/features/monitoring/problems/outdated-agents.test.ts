// The note about agents that are older than the server.
import { expect, it } from 'vitest';
import { detectOutdatedAgents } from '../../../../../server/features/monitoring/problems/detect-outdated-agents.ts';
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
