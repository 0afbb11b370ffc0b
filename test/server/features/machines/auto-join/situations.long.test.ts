// Install commands that join, on machines and servers that are not in the usual state.
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { postgresLacks } from '../../../../support/database.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { createService } from '../../../../support/services.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine } from '../../../../support/volumes.ts';
import { type LineFixture, startLineFixture } from './fixture.ts';

let fixture: LineFixture;

beforeAll(async () => {
  fixture = await startLineFixture({ hosts: 8 });
});
afterAll(() => fixture?.stop());

it('takes the options on the command line, and lists them', async () => {
  const { skep } = fixture;
  const created = await skep('host add spot --join --label-add pool=web --ephemeral 10min --for 1Y');
  expect(created).toMatchObject({ code: 0, err: expect.stringContaining('test (pool=web, ephemeral 10m)') });
  expect((await skep('enrolment ls')).out).toMatch(/spot +Open .* 100 +test \(pool=web, ephemeral 10m\)/);
  expect((await skep('host add --for 2s')).err).toContain('2s becomes 1m');
  expect(await skep('host add --for 30d')).toMatchObject({ code: 2, err: expect.stringContaining('--join') });
  expect(await skep('host add --ephemeral 5m')).toMatchObject({
    code: 2,
    err: expect.stringContaining('--join'),
  });
});

it('waits for an engine that is still starting', async () => {
  const host = fixture.takeMachine();
  await host.stop();
  const agent = await fixture.boot(host, await fixture.createLine());
  await fixture.waitForStatus(agent, /^waiting Docker does not answer/);
  await host.start();
  await fixture.waitForStatus(agent, /^joined$/);
  await fixture.expectJoinedOnce(host);
});

it('reports a join that keeps failing, and ends the problem when it succeeds', async () => {
  const { problems } = fixture;
  const host = fixture.takeMachine();
  getSimulatedEngine(host).fault({ match: 'POST /swarm/join', times: 3, kind: 'status', status: 400 });
  const agent = await fixture.boot(host, await fixture.createLine());
  await fixture.waitForStatus(agent, /^joined$/);
  await fixture.expectJoinedOnce(host);
  await until(async () => !(await problems.find('JOIN_FAILED')), 'the problem has ended');
  expect(await problems.history()).toContainEqual(expect.objectContaining({ kind: 'JOIN_FAILED' }));
});

it('finishes a join whose labels could not be written', async () => {
  const host = fixture.takeMachine();
  getSimulatedEngine(fixture.manager.host).fault({
    match: 'POST /nodes/*/update',
    times: 1,
    kind: 'status',
    status: 400,
  });
  await fixture.waitForStatus(await fixture.boot(host, await fixture.createLine()), /^joined$/);
  await fixture.expectJoinedOnce(host);
});

it('changes only the agent of a swarm member', async () => {
  const { engine, manager, listNodes } = fixture;
  const host = fixture.takeMachine();
  await createEngineApi(host).post('/swarm/join', {
    ListenAddr: '0.0.0.0:2377',
    RemoteAddrs: [`${manager.host.address}:2377`],
    JoinToken: (await engine.get('/swarm')).JoinTokens.Worker,
  });
  await fixture.waitForStatus(
    await fixture.boot(host, await fixture.createLine()),
    /^none .*already in a swarm/,
  );
  expect(at(await listNodes(host), 0).Spec.Labels).not.toHaveProperty('pool');
});

it('starts no database on a re-created machine with its hostname', async () => {
  const { system, cluster, manager, perform, problems, engine, listNodes } = fixture;
  const old = await system.enrol(fixture.takeMachine());
  const { hostname } = old.host;
  await perform('joinHosts', { hosts: [{ host: old.hostId }] });
  const oldNodeId = at(await listNodes(old.host), 0).ID;
  getSimulatedEngine(old.host).disk.volumes.set('db', { bytes: 1_000 });
  await createService(manager.host, {
    name: 'db',
    container: { Mounts: [{ Type: 'volume', Source: 'db', Target: '/data' }] },
    template: { Placement: { Constraints: [`node.hostname==${hostname}`] } },
  });
  const query = `{ service(cluster: "${cluster}", id: "db") { data { source } } }`;
  await until(async () => (await system.graphql(query)).service.data.length > 0, 'Skep knows its data');

  const agent = await fixture.boot(await system.replaceMachine(old), await fixture.createLine());
  await fixture.waitForStatus(agent, /^failed .*stays drained: another node has the hostname/);
  const command = await until(async () => {
    const next = (await problems.find('JOIN_HELD'))?.nextStep;
    expect(next?.command).toMatch(/^skep host replace/);
    return next?.command;
  }, 'the problem offers the replacement');
  expect(await problems.runStep({ text: '', command: `${command} --yes` })).toMatchObject({ code: 0 });
  await problems.waitFor('REPLACEMENT_WITHOUT_DATA');
  await until(async () => !(await problems.find('JOIN_HELD')), 'the replacement has taken over');
  expect(await listNodes(old.host)).toMatchObject([{ Spec: { Availability: 'drain' } }]);
  expect((await engine.get('/tasks')).filter(({ NodeID }: any) => NodeID && NodeID !== oldNodeId)).toEqual(
    [],
  );
});

it.skipIf(postgresLacks('a database file'))(
  'keeps a line revoked after a restore of the database',
  async () => {
    const { system, perform } = fixture;
    const [database, copy] = [join(system.dir, 'data', 'skep.db'), join(system.dir, 'copy.db')];
    const line = await fixture.createLine();
    await system.server.stop();
    copyFileSync(database, copy);
    await system.server.start();
    await perform('revokeEnrolment', { id: line.id });
    await system.server.stop();
    for (const suffix of ['-wal', '-shm']) rmSync(`${database}${suffix}`, { force: true });
    copyFileSync(copy, database);
    await system.server.start();
    expect((await system.graphql('{ enrolments { id state } }')).enrolments).toContainEqual({
      id: line.id,
      state: 'REVOKED',
    });
  },
);
