// A rebuild whose new manager was in the old swarm, and still lists a network of it. The tests run in order.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createService } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { waitForProblem } from '../../../../support/wait-for-problem.ts';

let system: System;
let input: Record<string, unknown>;
const rebuild = () => createPerform(system.server.url, system.server.adminKey)('rebuildCluster', input);
const getApi = (index: number) => createEngineApi(at(system.members, index).host);
const getNewManager = () => at(system.machines.world?.engines() ?? [], 1);

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 3 });
  const cluster = await system.formSwarm();
  const skep = createAdminCli(system);
  const [lost, successor] = [at(system.members, 0), at(system.members, 1)];
  expect(await skep('network create public')).toMatchObject({ code: 0 });
  await createService(lost.host, { name: 'web', template: { Networks: [{ Target: 'public' }] } });
  await until(
    async () => (await system.graphql('{ services { edges { node { id } } } }')).services.edges.length === 1,
    'the service is known',
  );
  getNewManager().leakNetwork('public');
  await system.server.stop();
  await lost.agent.stop();
  await lost.host.powerOff();
  await getApi(1).post('/swarm/leave?force=true');
  await system.server.start();
  await waitForProblem(system, 'CLUSTER_UNREACHABLE');
  await until(async () => {
    const { hosts } = await system.graphql('{ hosts { edges { node { status } } } }');
    return hosts.edges.filter(({ node }: any) => node.status === 'CONNECTED').length === 2;
  }, 'the agents are back');
  const { hostname, address } = successor.host;
  const init = `swarm init --host ${hostname} --name next --advertise-addr ${address}`;
  await until(async () => (await skep(`${init} --dry-run`)).code === 0, 'the leave is reported');
  expect(await skep(init)).toMatchObject({ code: 0 });
  const into = (await system.graphql('{ cluster(id: "next") { id } }')).cluster.id;
  input = { cluster, into, confirm: 'test', poweredOff: [lost.host.hostname] };
});
afterAll(() => system?.stop());

it('refuses before any host leaves if the network stays', async () => {
  const { NodeID } = (await getApi(2).get('/info')).Swarm;
  expect((await rebuild()).failure).toMatchObject({
    code: 'STALE_NETWORK',
    message: expect.stringContaining(`public on ${getNewManager().hostname}`),
  });
  expect((await getApi(2).get('/info')).Swarm).toMatchObject({ NodeID });
});

it('waits until the engine has removed the network, and creates it again', async () => {
  const engine = getNewManager();
  engine.fault({ match: 'GET /networks', kind: 'delay', delayMs: 0, when: 'after', times: 2 });
  const pending = rebuild();
  await system.withFrozenClock(async () => {
    await until(() => engine.faultsLeft() === 0, 'the old network was listed');
    engine.removeLeakedNetworks();
  });
  expect(await pending).toMatchObject({ state: 'SUCCEEDED', failure: null });
  const { Id } = await getApi(1).get('/networks/public');
  expect((await getApi(1).get('/services/web')).Spec.TaskTemplate.Networks).toMatchObject([{ Target: Id }]);
});
