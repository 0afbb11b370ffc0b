// A line keeps working although another host claims its node, the certificate is renewed, or the cluster is rebuilt.

import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { createProcessPrefix } from '../../../../../lab/engines/lab.ts';
import { startMachines } from '../../../../../lab/machines.ts';
import { at } from '../../../../support/at.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import {
  connectFakeAgent,
  createAgentKey,
  createFakeReport,
  enrolFakeAgent,
} from '../../../../support/fake-agent.ts';
import { startInProcessAgent } from '../../../../support/in-process.ts';
import { startSecureApp } from '../../../../support/secure-app.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine } from '../../../../support/volumes.ts';
import { waitForProblem } from '../../../../support/wait-for-problem.ts';
import { rotateKey } from '../../admin/key-rotation/support.ts';
import { startLineFixture } from './fixture.ts';

it('finishes a join although another host has since claimed its node', async () => {
  const fixture = await startLineFixture({ hosts: 2 });
  onTestFinished(fixture.stop);
  const { system, manager, listNodes } = fixture;
  const [line, host] = [await fixture.createLine(), fixture.takeMachine()];
  getSimulatedEngine(manager.host).fault({
    match: 'POST /nodes/*/update',
    times: 1_000,
    kind: 'status',
    status: 400,
  });
  const agent = await fixture.boot(host, line);
  await fixture.waitForStatus(agent, /^(waiting|failed) ./);
  const nodeId = at(await listNodes(host), 0).ID;
  const key = await enrolFakeAgent(system.server.agentUrl, createAgentKey(), line.secret);
  const other = await connectFakeAgent(system.server.agentUrl, key);
  await other.attach();
  await other.request('report', createFakeReport({ id: 'engine-1' }, { localState: 'ACTIVE', nodeId }));
  getSimulatedEngine(manager.host).clearFaults();
  await fixture.waitForStatus(agent, /^joined$/);
  await fixture.expectJoinedOnce(host);
});

it('does not change a node that appeared after the failed join of the host that reports it', async () => {
  const fixture = await startLineFixture({ hosts: 2 });
  onTestFinished(fixture.stop);
  const { system, manager, engine } = fixture;
  const key = await enrolFakeAgent(
    system.server.agentUrl,
    createAgentKey(),
    (await fixture.createLine()).secret,
  );
  const agent = await connectFakeAgent(system.server.agentUrl, key);
  await agent.attach();
  const commands = agent.listen();
  const report = (swarm: object) =>
    agent.request('report', { ...createFakeReport({ id: 'engine-1' }, swarm), allow: ['JoinSwarm'] });
  await report({});
  const { id } = await until(
    () => commands.find(({ body }) => body.kind === 'JoinSwarm'),
    'the agent receives JoinSwarm',
  );
  await report({ localState: 'PENDING' });
  const failure = { code: 'JOIN_PENDING', message: 'not yet' };
  await agent.request('complete', { command: id, outcome: 'FAILED', failure });
  await fixture.problems.waitFor('JOIN_FAILED');
  const laterMs = system.now().getTime() + 30_000;
  await until(() => system.now().getTime() > laterMs, 'the attempt is long over', 60_000);

  const other = fixture.takeMachine();
  await createEngineApi(other).post('/swarm/join', {
    ListenAddr: '0.0.0.0:2377',
    RemoteAddrs: [`${manager.host.address}:2377`],
    JoinToken: (await engine.get('/swarm')).JoinTokens.Worker,
    Availability: 'drain',
  });
  const { ID: nodeId, Spec } = await until(async () => (await fixture.listNodes(other))[0], 'it is a node');
  await report({ localState: 'ACTIVE', nodeId });
  await waitForProblem(system, 'JOIN_FAILED', ({ cause }) =>
    cause.includes('did not come from its install command'),
  );
  expect((await engine.get(`/nodes/${nodeId}`)).Spec).toEqual(Spec);
});

it('joins the cluster that its own was rebuilt into', async () => {
  const fixture = await startLineFixture({
    hosts: 3,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }),
  });
  onTestFinished(fixture.stop);
  const { system, manager, perform } = fixture;
  const line = await fixture.createLine();
  await system.server.stop();
  await manager.agent.stop();
  await manager.host.powerOff();
  await system.server.start();
  await waitForProblem(system, 'CLUSTER_UNREACHABLE');
  const next = await system.enrol(fixture.takeMachine());
  await perform('initCluster', { host: next.hostId, name: 'next', advertiseAddr: next.host.address });
  const input = { cluster: 'test', into: 'next', confirm: 'test', poweredOff: ['m1'], waitSeconds: 110 };
  expect(await perform('rebuildCluster', input)).toMatchObject({ failure: null, state: 'SUCCEEDED' });

  await fixture.waitForStatus(await fixture.boot(fixture.takeMachine(), line), /^joined$/);
  expect(await createEngineApi(next.host).get('/nodes')).toHaveLength(2);
});

it('reports a line that a rotation of the server’s key has ended', async () => {
  const fixture = await startLineFixture({ hosts: 1 });
  onTestFinished(fixture.stop);
  const { system } = fixture;
  await fixture.createLine();
  await system.server.stop();
  await rotateKey(system.dir);
  await system.server.start();
  expect((await waitForProblem(system, 'INSTALL_LINE_BROKEN')).cause).toContain('which was rotated');
});

it('downloads the install script after a CA has renewed the certificate with a new key', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const run = (script: string) => promisify(execFile)('sh', ['-c', script], { cwd: dir });
  const request = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30';
  const issue = () =>
    run(
      `${request} -subj /CN=skep -addext subjectAltName=IP:127.0.0.1,DNS:localhost -addext basicConstraints=CA:FALSE -CA ca.pem -CAkey ca.key -keyout tls.key -out leaf.pem && cat leaf.pem ca.pem > tls.pem`,
    );
  await run(`${request} -subj /CN=ca -keyout ca.key -out ca.pem`);
  await issue();
  const server = await startSecureApp(dir, {
    SKEP_TLS_CERT: join(dir, 'tls.pem'),
    SKEP_TLS_KEY: join(dir, 'tls.key'),
  });
  const machines = await startMachines({
    engines: { kind: 'simulated', version: '28.5' },
    count: 1,
    prefix: createProcessPrefix('ca'),
  });
  const host = at(machines.hosts, 0);
  const agentUrl = `${server.app.url.replace(/^http/, 'ws').replace(/\/(graphql)?$/, '')}/agent`;
  const agent = await startInProcessAgent({
    dir,
    host,
    server: agentUrl,
    enrolment: await server.createEnrolment(),
  });
  onTestFinished(async () => {
    await agent.end();
    await server.app.close();
    await machines.down();
    rmSync(dir, { recursive: true });
  });
  await until(async () => {
    const { initCluster } = await server.graphql(
      `mutation { initCluster(input: { host: "${host.hostname}", name: "test", advertiseAddr: "${host.address}" }) { state } }`,
    );
    return initCluster.state === 'SUCCEEDED';
  }, 'the cluster exists');
  const { createEnrolment } = await server.graphql(
    'mutation { createEnrolment(input: { join: {} }) { installCommand secret } }',
  );
  const download = createEnrolment.installCommand.split(' | ')[0];
  expect((await run(download)).stdout).toContain('agent_sha256=');

  await issue();
  await server.app.renewCertificate();
  expect((await run(download)).stdout).toBe('exit 1\n');
  const isBroken = async (): Promise<boolean> =>
    JSON.stringify(await server.graphql('{ problems { kind } }')).includes('INSTALL_LINE_BROKEN');
  await until(isBroken, 'the line is reported, because its machines may not trust the CA', 90_000);

  expect((await run(`export CURL_CA_BUNDLE=ca.pem; ${download}`)).stdout).toContain('agent_sha256=');
  await enrolFakeAgent(agentUrl, createAgentKey(), createEnrolment.secret);
  await until(async () => !(await isBroken()), 'a new host has ended the problem', 90_000);
});
