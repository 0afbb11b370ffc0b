// A decommission with data on hosts that have the default preset, which allows no moves.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { listCommands, startDataSwarm } from '../../../../support/data-swarm.ts';

it('first says how to allow moves on all hosts, and offers to leave only the data that cannot move', async () => {
  const swarm = await startDataSwarm({
    hosts: 3,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }),
  });
  onTestFinished(() => swarm.system.stop());
  const [old, next] = [at(swarm.system.members, 1), at(swarm.system.members, 2)];
  await Promise.all([swarm.createDatabase('db', old), swarm.createDatabase('queue', old)]);
  const input = { nodes: [old.host.hostname], moveData: true };
  const allow = 'skep host add --hosts 2 --allow volumes';
  expect((await swarm.dryRun('decommissionNodes', input)).failure.nextSteps).toMatchObject([
    { text: expect.stringContaining(`${old.host.hostname}, ${next.host.hostname}`), command: allow },
  ]);

  await swarm.createDatabase('app', old, next);
  await swarm.succeed('pinService', { service: 'db' });
  expect(listCommands((await swarm.dryRun('decommissionNodes', input)).failure)).toEqual([
    allow,
    'skep service move app --dry-run',
    '--leave-data app',
  ]);
});
