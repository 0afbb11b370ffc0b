// What does not change the health of nodes, what a restart of the server keeps, and the way out that refusals print.
// test/e2e/health has the table of faults. The tests run in order.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createSkepClient } from '../../../../client/client.ts';
import { at } from '../../../support/at.ts';
import { lockSqlite, postgresLacks } from '../../../support/database.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines } from '../../../support/engines.ts';
import { createManualShell } from '../../../support/manual-shell.ts';
import { scrape } from '../../../support/metrics.ts';
import { createPerform } from '../../../support/perform.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { listProblems, waitForProblem } from '../../../support/wait-for-problem.ts';
import { connect, subscribe } from '../../../support/ws-subscriber.ts';
import { waitForClusterState } from '../membership/recovery-steps.ts';

let system: System;
let cluster: string;
const member = (index: number): Member => at(system.members, index);

const follow = (query: string, variables = {}) => {
  const client = connect(system.server.socketUrl, system.server.adminKey);
  onTestFinished(async () => void (await client.dispose()));
  return subscribe(client, query, variables);
};
const followFields = (fields: string, after: string) =>
  follow(
    `subscription($after: String) { nodeChanged(after: $after, fields: [${fields}]) { changes { path } node { hostname health { state cause } } } }`,
    { after },
  );
const readCursor = async (): Promise<string> => (await system.graphql('{ eventCursor }')).eventCursor;
const readHealth = async ({ host }: Member) =>
  (
    await system.graphql('query($ref: NodeRef!) { node(ref: $ref) { health { state cause since } } }', {
      ref: host.hostname,
    })
  ).node.health;
const waitForState = (of: Member, state: string) =>
  until(async () => {
    const health = await readHealth(of);
    return health.state === state && health;
  }, `${of.host.hostname} is ${state}`);
const waitForAgents = (): Promise<unknown> =>
  until(async () => {
    const { hosts } = await system.graphql('{ hosts { edges { node { status } } } }');
    return hosts.edges.every(({ node }: any) => node.status === 'CONNECTED');
  }, 'all agents are connected');
const passSeconds = (seconds: number): Promise<unknown> => {
  const endMs = system.now().getTime() + 1_000 * seconds;
  return until(() => system.now().getTime() > endMs, 'the time has passed', 120_000);
};

beforeAll(async () => {
  system = await startSystem({ engines, hosts: 5, enrolledHosts: 4, prefix: 'web-' });
  cluster = await system.formSwarm({ managers: 3 });
});
afterAll(() => system?.stop());

it('sends no event for a node without an agent, or for a short restart of an agent or the server', async () => {
  const { JoinTokens } = await createEngineApi(member(0).host).get('/swarm');
  const agentless = at(system.machines.hosts, 4);
  await createEngineApi(agentless).post('/swarm/join', {
    ListenAddr: '0.0.0.0:2377',
    RemoteAddrs: [`${member(0).host.address}:2377`],
    JoinToken: JoinTokens.Worker,
  });
  await waitForState({ ...member(0), host: agentless }, 'HEALTHY');
  const cursor = await readCursor();
  await system.withFrozenClock(async () => {
    for (const { agent } of system.members) await agent.stop().then(() => agent.start());
    await waitForAgents();
  });
  await system.server.stop();
  await system.server.start();
  await system.withFrozenClock(waitForAgents);
  await passSeconds(45);

  const [health, others] = [followFields('HEALTH', cursor), followFields('DESCRIPTION, LABELS', cursor)];
  await member(3).agent.stop();
  await health.next(() => true, 'the first event');
  expect(health.received).toEqual([
    {
      changes: [{ path: 'health.state' }, { path: 'health.cause' }],
      node: { hostname: 'web-4', health: { state: 'IMPAIRED', cause: 'AGENT_SILENT' } },
    },
  ]);
  await createPerform(system.server.url, system.server.adminKey)('updateNodeLabels', {
    nodes: ['web-1'],
    set: [{ key: 'last', value: '' }],
  });
  await others.next(() => true, 'the label');
  expect(others.received).toMatchObject([{ changes: [{ path: 'labels.last' }] }]);
  await member(3).agent.start();
  await waitForState(member(3), 'HEALTHY');
});

it('names a stopped engine in the event, in skep node ls and in skep problems', async () => {
  const events = follow('subscription { nodeChanged(fields: [HEALTH]) { node { health { summary } } } }');
  await member(3).host.stop();
  await waitForProblem(system, 'NODE_DOWN');
  await events.next(
    ({ node }) => node.health.summary === 'web-4 is down: its engine does not respond.',
    'it is down',
  );
  const shell = createManualShell(system);
  expect(await shell.paste('skep node ls')).toEqual({
    code: 0,
    output: expect.stringMatching(/web-4 +Down .*^Warning: web-4 is down: its engine does not respond\.$/ms),
  });
  expect(await shell.paste('skep problems')).toEqual({
    code: 7,
    output: expect.stringMatching(/web-4 is down .*Restart Docker on web-4:\s+systemctl restart docker/s),
  });
});

it('keeps the health across a restart of the server, and sends the change that happened meanwhile', async () => {
  const down = await readHealth(member(3));
  await system.server.stop();
  await system.server.start();
  await system.withFrozenClock(waitForAgents);
  expect(await readHealth(member(3))).toEqual(down);
  const cursor = await readCursor();
  await system.server.stop();
  await member(3).host.start();
  await system.server.start();
  const event = await followFields('HEALTH', cursor).next(
    ({ node }) => node.hostname === 'web-4',
    'it is back',
  );
  expect(event.node.health).toEqual({ state: 'HEALTHY', cause: null });
});

it('ends the problem of a host as soon as its agent has reported to the restarted server', async () => {
  await system.whileHolding('nodeDown', async () => {
    await member(3).host.stop();
    await waitForProblem(system, 'ENGINE_DOWN');
    await system.server.stop();
    await member(3).host.start();
    await system.server.start();
    // The clock stands still, so the half minute for which problems were kept never ends.
    await system.withFrozenClock(() =>
      until(
        async () => (await listProblems(system)).every(({ kind }) => kind !== 'ENGINE_DOWN'),
        'it has ended',
      ),
    );
  });
});

it('ends the health of a drained node as soon as its agent is gone, but not when the server restarts', async () => {
  const perform = createPerform(system.server.url, system.server.adminKey);
  const { agent } = member(3);
  await waitForState(member(3), 'HEALTHY');
  await perform('setNodeAvailability', { nodes: ['web-4'], availability: 'DRAIN' });
  const cursor = await readCursor();
  await system.server.stop();
  await agent.stop();
  await system.server.start();
  // This is longer than an agent needs to reconnect, and shorter than the delay of other nodes.
  await passSeconds(14);
  await system.withFrozenClock(() => agent.start().then(waitForAgents));
  await passSeconds(25);

  const events = followFields('HEALTH', cursor);
  await Promise.all([member(2).agent.stop(), agent.stop()]);
  await events.next(() => true, 'the first event');
  expect(await readHealth(member(2))).toMatchObject({ state: 'HEALTHY' });
  await Promise.all([member(2).agent.start(), agent.start()]);
  await events.next(({ node }) => node.hostname === 'web-4' && node.health.state === 'HEALTHY', 'it is back');
  expect(events.received.map(({ node }) => node).filter(({ hostname }) => hostname === 'web-4')).toEqual([
    { hostname: 'web-4', health: { state: 'IMPAIRED', cause: 'AGENT_SILENT' } },
    { hostname: 'web-4', health: { state: 'HEALTHY', cause: null } },
  ]);
  await perform('setNodeAvailability', { nodes: ['web-4'], availability: 'ACTIVE' });
  await waitForState(member(2), 'HEALTHY');
});

it.skipIf(postgresLacks('a lock that all writes wait for'))(
  'reports no node as healthy while the server cannot write, and recovers by itself',
  async () => {
    const { url, adminKey } = system.server;
    const readCached = async (): Promise<string[]> => {
      const { nodes } = await system.graphql('{ nodes { edges { node { stale health { state cause } } } } }');
      return [
        ...new Set<string>(
          nodes.edges.map(({ node }: any) => `${node.health.state} ${node.health.cause} ${node.stale}`),
        ),
      ];
    };
    expect(await readCached()).toEqual(['HEALTHY null false']);
    const query =
      'subscription($after: String) { nodeChanged(after: $after, fields: [HEALTH]) { cursor node { hostname health { state cause } } } }';
    const client = createSkepClient({ url, key: adminKey });
    onTestFinished(() => client.close());
    const [causes, connections]: [Record<string, unknown[]>, boolean[]] = [{}, []];
    const events = client.subscribe(
      query,
      {},
      { after: await readCursor(), onLine: (isUp) => connections.push(isUp) },
    );
    const reading = (async () => {
      for await (const {
        nodeChanged: { node },
      } of events as AsyncIterable<any>)
        causes[node.hostname] = [...(causes[node.hostname] ?? []), node.health.cause];
    })();
    await until(() => connections.length > 0, 'the subscriber is connected');

    const lock = await lockSqlite(system.dir);
    onTestFinished(() => void lock.close());
    await member(3).agent.end();
    await member(3).host.powerOff();
    await until(
      async () => (await readCached()).join() === 'UNKNOWN NOT_RECORDED true',
      'the health expires',
    );
    expect(
      await system.graphql(
        '{ dead: node(ref: "web-4") { isResponding } alive: node(ref: "web-1") { isResponding } clusters { state isHealthy isUnrecorded } }',
      ),
    ).toEqual({
      dead: { isResponding: false },
      alive: { isResponding: true },
      clusters: [{ state: 'UNREACHABLE', isHealthy: false, isUnrecorded: true }],
    });
    const metrics = await scrape(url, adminKey);
    expect(['skep_node_up', 'skep_host_connected'].flatMap((name) => metrics.filter(name))).toEqual([]);
    expect(metrics.value('skep_cluster_stale')).toBe(1);
    expect((await createAdminCli(system)('node ls')).err).toMatch(
      /^Warning: The server cannot write to its database; .*web-4 has an unknown state/s,
    );
    expect((await waitForProblem(system, 'AUDIT_UNAVAILABLE')).cause).toContain(
      'health of all nodes is unknown',
    );
    await until(() => connections.includes(false), 'the subscriber is disconnected');
    const stream = fetch(url, {
      method: 'POST',
      headers: {
        authorization: `Bearer ${adminKey}`,
        accept: 'text/event-stream',
        'content-type': 'application/json',
      },
      body: JSON.stringify({ query }),
    });
    // A client of server-sent events reconnects only after a broken stream.
    await expect(stream.then((response) => response.text())).rejects.toThrow(/terminated|fetch failed/);

    lock.close();
    await until(
      () => causes['web-4']?.at(-1) === 'HOST_UNREACHABLE' && causes['web-1']?.at(-1) === null,
      'the subscriber has caught up',
    );
    expect(causes['web-1']).toEqual(['NOT_RECORDED', null]);
    expect(causes['web-4']).not.toContain(null);
    expect((await readCached()).sort()).toEqual(['DOWN HOST_UNREACHABLE false', 'HEALTHY null false']);
    await events.return?.();
    await reading;
    await member(3).host.start();
    await member(3).agent.start();
    await waitForState(member(3), 'HEALTHY');
  },
);

it('prints the steps of the advice in each refusal, and rebuilds only where autolock rules out a recovery', async () => {
  const skep = createAdminCli(system);
  const perform = createPerform(system.server.url, system.server.adminKey);
  const spare = await system.enrol(await system.machines.addHost());
  await perform('initCluster', { host: spare.hostId, name: 'new', advertiseAddr: spare.host.address });
  const loseMajority = async (): Promise<void> => {
    for (const { agent, host } of [member(1), member(2)]) await agent.end().then(() => host.powerOff());
    await waitForClusterState(system.graphql, cluster, 'QUORUM_LOST', 120_000);
  };
  const rebuild =
    'cluster rebuild test --into new --confirm test --powered-off web-2 --powered-off web-3 --yes';
  const leave = 'swarm leave --force --host web-1 --dry-run';
  const recover = "skep cluster recover test --host web-1 --confirm test --reason 'managers are lost'";

  await loseMajority();
  for (const [line, code] of [
    [rebuild, 'MANAGER_REMAINS'],
    [leave, 'LAST_MANAGER'],
    ['cluster advice test', 'Quorum is lost'],
  ] as const) {
    const { out, err } = await skep(line);
    for (const text of [code, 'Start web-2', recover]) expect(out + err).toContain(text);
  }
  for (const { agent, host } of [member(1), member(2)]) await host.start().then(() => agent.start());
  await waitForClusterState(system.graphql, cluster, 'HEALTHY', 120_000);

  const { warnings } = await perform('updateCluster', { cluster, autolock: true });
  expect(warnings).toContainEqual(expect.objectContaining({ code: 'AUTOLOCK_PREVENTS_RECOVERY' }));
  await loseMajority();
  for (const line of [recover.slice('skep '.length), leave]) {
    const { out, err } = await skep(line);
    expect(out + err).toMatch(/rebuild the cluster in a new swarm.*skep cluster advice test/s);
  }
  expect((await skep('cluster advice test')).out).toContain('skep cluster rebuild test --into test-2');
  const rebuilt = await skep(`${rebuild} --powered-off web-5`);
  expect(rebuilt, rebuilt.err).toMatchObject({ code: 0 });
  const nodes = await createEngineApi(spare.host).get('/nodes');
  expect(nodes.map(({ Description }: any) => Description.Hostname).sort()).toEqual([
    'web-1',
    'web-4',
    'web-6',
  ]);
});
