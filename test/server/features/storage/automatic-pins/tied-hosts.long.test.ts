// The pin of a service that its own constraint ties to a node does not strand the service when its host changes.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import type { AutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { startAutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { toPinConstraint } from '../../../../support/pin-fixture.ts';
import { listWarningCodes } from '../../../../support/stack-system.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { writeVolume } from '../../../../support/volumes.ts';

let swarm: AutomaticPinFixture;
let first: Member;
let second: Member;

const createTied = async (name: string, { host }: Member): Promise<void> => {
  await swarm.createWithDocker(name, { constraints: [`node.hostname==${host.hostname}`] });
  writeVolume(host, `${name}_data`, { rows: '1' });
  await swarm.waitUntilPinned(name);
};

beforeAll(async () => {
  swarm = await startAutomaticPinFixture({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }),
  });
  [first, second] = [at(swarm.system.members, 1), at(swarm.system.members, 2)];
  await swarm.run('updateCluster', { protection: 'FULL' });
}, 240_000);
afterAll(() => swarm?.system.stop());

it('becomes an ordinary pin in a move that replaces the constraint', async () => {
  await createTied('blog', first);
  await swarm.run('moveService', { service: 'blog', to: second.host.hostname, replaceConstraints: true });
  await swarm.waitUntilOn('blog', second.host.hostname);
  expect(await swarm.readConstraints('blog')).toEqual([toPinConstraint('blog')]);
  expect(await swarm.listLabelled('blog')).toEqual([second.host.hostname]);
});

it('follows a host that leaves and joins again with docker', async () => {
  await createTied('db', first);
  const engine = createEngineApi(first.host);
  const oldTaskId = at(await swarm.listRunning('db'), 0).id;
  await engine.post('/swarm/leave');
  await engine.post('/swarm/join', {
    ListenAddr: '0.0.0.0:2377',
    AdvertiseAddr: first.host.address,
    RemoteAddrs: [`${swarm.host.address}:2377`],
    JoinToken: (await swarm.engine.get('/swarm')).JoinTokens.Worker,
  });
  await until(
    async () => (await swarm.listRunning('db')).some(({ id }) => id !== oldTaskId),
    'db runs on the new node',
    90_000,
  );
  await swarm.waitUntilPinned('db');
  expect(await swarm.listLabelled('db')).toEqual([first.host.hostname]);
});

it('ends with a replaced host, whose successor stays drained until its data is accepted', async () => {
  const { hostname } = first.host;
  const replacement = await swarm.system.enrol(await swarm.system.replaceMachine(first));
  const input = { hostId: first.hostId, replacementId: replacement.hostId };
  const preview = await until(async () => {
    const operation = await swarm.perform('replaceHost', { ...input, dryRun: true });
    return operation.failure === null ? operation : null;
  }, 'the old node is Down');
  expect(listWarningCodes(preview)).toContain('LOCAL_DATA');
  expect(listWarningCodes(preview)).not.toContain('UNPLACEABLE');
  expect((await swarm.perform('replaceHost', input)).failure).toBeNull();
  await until(async () => !(await swarm.isPinned('db')), 'the pin has ended', 60_000);
  expect(await swarm.listRunning('db')).toEqual([]);

  writeVolume(replacement.host, 'db_data', { rows: 'restored' });
  await swarm.run('acceptDataMove', { service: 'db' });
  await swarm.run('setNodeAvailability', { nodes: [hostname], availability: 'ACTIVE' });
  await swarm.waitUntilOn('db', hostname);
  await swarm.waitUntilPinned('db');
});
