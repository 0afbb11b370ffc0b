// An agent's identity is its key, bound to its engine. Tests copies of either, and what remains of a revoked
// agent.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  type AgentKey,
  connectFakeAgent,
  createAgentKey,
  createFakeReport,
  enrolFakeAgent,
  type FakeAgent,
} from '../support/fake-agent.ts';
import { startIdleStopwatch } from '../support/idle-time.ts';
import { type SecureApp, startSecureApp } from '../support/secure-app.ts';
import { createCliRunner } from '../support/skep.ts';
import { until } from '../support/until.ts';
import { waitForProblem } from '../support/wait-for-problem.ts';

let folder: string;
let server: SecureApp;
let url: string;
let sockets: FakeAgent[];

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-identity-'));
  server = await startSecureApp(folder);
  url = `wss://127.0.0.1:${server.app.port}/agent`;
  sockets = [];
});

afterEach(async () => {
  for (const { socket } of sockets) socket.terminate();
  await server.app.close();
  rmSync(folder, { recursive: true });
});

const connect = async (key: AgentKey): Promise<FakeAgent> => {
  const agent = await connectFakeAgent(url, key);
  sockets.push(agent);
  return agent;
};

const enrol = async (engineId: string | null = 'engine-1'): Promise<AgentKey> =>
  enrolFakeAgent(url, createAgentKey(), await server.createEnrolment(), { engineId });

const hostOf = async ({ host }: AgentKey): Promise<any> =>
  (
    await server.graphql(
      `{ host(id: "${host}") { name status quarantine { reason message engine } engine { id } } }`,
    )
  ).host;

const readRecords = async (action: string): Promise<any[]> => {
  const { auditLog } = await server.graphql(
    `{ auditLog(filter: { action: "${action}" }, first: 10) { edges { node { phase actor { kind } targets { id } input } } } }`,
  );
  return auditLog.edges.map(({ node }: any) => node);
};

const quarantines = () => readRecords('quarantineHost');

const release = async (key: AgentKey, engine?: string): Promise<any> => {
  const { releaseHost } = await server.graphql(
    `mutation { releaseHost(input: { id: "${key.host}"${engine ? `, engine: "${engine}"` : ''} }) { state failure { code } } }`,
  );
  return releaseHost;
};

describe('the same key on two connections', () => {
  test('with the same engine and boot, the newest connection wins', async () => {
    const key = await enrol();
    const older = await connect(key);
    await older.attach();
    const newer = await connect(key);
    await newer.attach();
    expect(await older.closed).toBe(4409);
    expect(await hostOf(key)).toMatchObject({ status: 'CONNECTED', quarantine: null });
  });

  test('copies of a running machine that keep replacing each other are quarantined', async () => {
    const key = await enrol();
    await (await connect(key)).attach();
    const attachAgain = async (times: number): Promise<void> => {
      if (times > 0) await (await connect(key)).attach().then(() => attachAgain(times - 1));
    };
    await expect(attachAgain(10)).rejects.toThrow('HOST_QUARANTINED');
    expect((await hostOf(key)).quarantine).toMatchObject({
      reason: 'KEY_USED_TWICE',
      message: expect.stringContaining('cloned while running'),
    });
  });

  test('the copy of a swarm member is an error, and its step removes the swarm state', async () => {
    const key = await enrol();
    const original = await connect(key);
    await original.attach({ bootId: 'boot-1' });
    await original.request(
      'report',
      createFakeReport({ id: 'engine-1' }, { localState: 'ACTIVE', nodeId: 'node-1' }),
    );
    const reset = 'If it was node-1, also delete /var/lib/docker/swarm';
    await expect(
      enrolFakeAgent(url, createAgentKey(), await server.createEnrolment(), { engineId: 'engine-1' }),
    ).rejects.toThrow('ENGINE_CLAIMED');
    expect((await waitForProblem(server, 'HOST_REJECTED')).nextStep.text).toContain(reset);
    const clone = { bootId: 'boot-2', hostname: 'twin' };
    await expect((await connect(key)).attach(clone)).rejects.toThrow('HOST_QUARANTINED');
    const problem = await waitForProblem(server, 'HOST_QUARANTINED');
    expect(problem).toMatchObject({
      severity: 'ERROR',
      cause: expect.stringMatching(/first .+, then twin at 127\.0\.0\.1/),
      nextStep: { text: expect.stringContaining(reset) },
    });
    expect(problem.nextStep.text).toContain('on the clone, probably twin at 127.0.0.1, stop the agent');
  });

  test('with another boot and an unresponsive older connection, the newer one waits, then replaces it', async () => {
    const key = await enrol();
    const older = await connect(key);
    await older.attach({ bootId: 'boot-1' });
    older.socket.pause();
    const newer = await connect(key);
    let isAttached = false;
    const attaching = newer.attach({ bootId: 'boot-2' }).then(() => {
      isAttached = true;
    });
    // Something else is asked and answered on the way, and it still waits.
    await hostOf(key);
    expect(isAttached).toBe(false);
    await attaching;
    expect(await hostOf(key)).toMatchObject({ status: 'CONNECTED', quarantine: null });
  });

  test('with another boot and a responsive older connection, both are quarantined', async () => {
    const key = await enrol();
    const older = await connect(key);
    await older.attach({ bootId: 'boot-1' });
    const newer = await connect(key);
    await expect(newer.attach({ bootId: 'boot-2' })).rejects.toThrow('HOST_QUARANTINED');
    expect(await older.closed).toBe(4403);
    expect(await hostOf(key)).toMatchObject({
      status: 'QUARANTINED',
      quarantine: { reason: 'KEY_USED_TWICE' },
    });
    expect(await quarantines()).toMatchObject([
      {
        phase: 'OBSERVED',
        actor: { kind: 'SYSTEM' },
        targets: [{ id: key.host }],
        input: { bootIds: ['boot-1', 'boot-2'] },
      },
    ]);
    await expect((await connect(key)).attach({ bootId: 'boot-1' })).rejects.toThrow('HOST_QUARANTINED');
    expect(await release(key)).toMatchObject({ state: 'SUCCEEDED' });
    await (await connect(key)).attach({ bootId: 'boot-1' });
    expect(await hostOf(key)).toMatchObject({ status: 'CONNECTED', quarantine: null });
  });

  test('with another engine it is quarantined, also if the engine is reported later', async () => {
    const key = await enrol();
    const older = await connect(key);
    await older.attach();
    await expect((await connect(key)).attach({ engineId: 'engine-2' })).rejects.toThrow('HOST_QUARANTINED');
    expect(await older.closed).toBe(4403);
    expect(await hostOf(key)).toMatchObject({
      status: 'QUARANTINED',
      quarantine: { reason: 'ENGINE_CHANGED', engine: 'engine-2' },
    });
    await release(key);
    const silent = await connect(key);
    await silent.attach({ engineId: null });
    await expect(silent.request('report', createFakeReport({ id: 'engine-2' }))).rejects.toThrow(
      /HOST_QUARANTINED|closed 4403/,
    );
    expect(await silent.closed).toBe(4403);
    expect(await hostOf(key)).toMatchObject({ status: 'QUARANTINED' });
    expect(await quarantines()).toHaveLength(2);
  });

  test('a host whose engine was reinstalled is released with the new engine', async () => {
    const key = await enrol();
    await expect((await connect(key)).attach({ engineId: 'engine-2' })).rejects.toThrow('HOST_QUARANTINED');
    expect(await release(key, 'engine-2')).toMatchObject({ state: 'SUCCEEDED' });
    await (await connect(key)).attach({ engineId: 'engine-2' });
    await expect((await connect(key)).attach({ engineId: 'engine-1' })).rejects.toThrow('HOST_QUARANTINED');
  });

  test('skep host release --engine accepts the new engine', async () => {
    const key = await enrol();
    await expect((await connect(key)).attach({ engineId: 'engine-2' })).rejects.toThrow('HOST_QUARANTINED');
    const skep = createCliRunner(folder, {
      SKEP_SERVER: server.app.url,
      SKEP_SERVER_PIN: join(folder, 'data/tls-certificate.pem'),
      SKEP_KEY: server.adminKey,
    });
    expect((await skep('host ls')).err).toContain('with --engine ID');
    await until(
      async () => (await skep('problems')).out.includes('--engine engine-2'),
      'the problem offers it',
    );
    const mistyped = await skep(`host release ${key.host} --engine engin-2 --dry-run`);
    expect(mistyped.out + mistyped.err).toContain('last reported engine engine-2, not engin-2');
    expect(await skep(`host release ${key.host} --engine engine-2`)).toMatchObject({
      code: 0,
      err: expect.not.stringContaining('last reported'),
    });
    await (await connect(key)).attach({ engineId: 'engine-2' });
    expect(await hostOf(key)).toMatchObject({ status: 'CONNECTED', quarantine: null });
  });
});

describe('a new hostname or address', () => {
  const on = (name: string, address: string, prefixLength = 24) => ({
    interface: name,
    address,
    prefixLength,
  });
  const first = on('eth0', '10.0.0.1');
  const bridge = on('docker_gwbridge', '172.18.0.1');
  const engineDown = { engine: null, swarm: null };

  /** Sends a plain report and then each variant of it. Returns the recorded changes, oldest first. */
  const report = async (...variants: object[]): Promise<string[]> => {
    const key = await enrol();
    const agent = await connect(key);
    await agent.attach();
    for (const variant of [{}, ...variants])
      await agent.request('report', { ...createFakeReport({ id: 'engine-1' }), ...variant });
    const { host } = await server.graphql(`{ host(id: "${key.host}") { renames { old new } } }`);
    return host.renames.map((rename: any) => `${rename.old} → ${rename.new}`).reverse();
  };

  test('is not taken from bridges, extra addresses or an agent without its engine', async () => {
    expect(
      await report(
        { addresses: [first, bridge, on('eth0', '2001:db8::1', 64)] },
        {
          addresses: [
            first,
            on('eth0', '10.0.0.100', 32),
            on('eth0', '2001:db8::2', 64),
            on('tun0', '10.8.0.2'),
          ],
        },
        { addresses: [bridge, on('eth0', '10.0.0.100', 32), on('tun0', '10.8.0.2')] },
        { ...engineDown, hostname: 'f00dcafe1234' },
        {},
      ),
    ).toEqual([]);
  });

  test('is recorded once, also after a time without an address or an engine', async () => {
    const moved = { hostname: 'store-9', addresses: [on('eth0', '10.0.0.2')] };
    expect(
      await report({ ...engineDown, addresses: [bridge] }, { ...moved, ...engineDown }, moved, moved),
    ).toEqual(['10.0.0.1 → 10.0.0.2', 'by-hand → store-9']);
    expect(await readRecords('hostnameChanged')).toHaveLength(1);
    expect(await readRecords('addressChanged')).toHaveLength(1);
  });

  test('that keeps changing fills neither the host nor the audit log', async () => {
    const renames = await report(
      ...Array.from({ length: 25 }, (_, index) => ({ hostname: `name-${index}` })),
    );
    expect(renames).toHaveLength(20);
    expect(renames.at(-1)).toBe('name-23 → name-24');
    const { auditLog } = await server.graphql(
      '{ auditLog(filter: { action: "hostnameChanged" }, first: 100) { edges { cursor } } }',
    );
    expect(auditLog.edges).toHaveLength(20);
  });
});

describe('a new engine id on a swarm node', () => {
  const member = { localState: 'ACTIVE', nodeId: 'node-1' };
  let key: AgentKey;
  let original: FakeAgent;

  beforeEach(async () => {
    key = await enrol();
    original = await connect(key);
    await original.attach();
    await original.request('report', createFakeReport({ id: 'engine-1' }, member));
  });

  const reconnect = async (): Promise<FakeAgent> => {
    original.socket.terminate();
    await until(async () => (await hostOf(key)).status === 'DISCONNECTED', 'the agent is gone');
    const agent = await connect(key);
    await agent.attach({ engineId: 'engine-2', bootId: 'boot-2' });
    return agent;
  };

  test.each([
    ['stays connected', async () => original],
    ['reconnects', reconnect],
  ])('is accepted and recorded if the agent %s', async (_, getAgent) => {
    await (await getAgent()).request('report', createFakeReport({ id: 'engine-2' }, member));
    expect(await hostOf(key)).toMatchObject({ status: 'CONNECTED', engine: { id: 'engine-2' } });
    expect(await readRecords('engineChanged')).toMatchObject([
      {
        targets: [{ id: key.host }],
        input: { previousEngine: 'engine-1', engine: 'engine-2', node: 'node-1' },
      },
    ]);
    await expect((await connect(key)).attach({ engineId: 'engine-1' })).rejects.toThrow('HOST_QUARANTINED');
  });

  test('is accepted only when a locked manager is unlocked', async () => {
    const agent = await reconnect();
    await agent.request('report', createFakeReport({ id: 'engine-2' }, { localState: 'LOCKED' }));
    expect(await readRecords('engineChanged')).toEqual([]);
    await agent.request('report', createFakeReport({ id: 'engine-2' }, member));
    expect(await readRecords('engineChanged')).toHaveLength(1);
  });

  test.each([
    ['is another node', { ...member, nodeId: 'node-2' }],
    ['is in no swarm', {}],
  ])('is quarantined if the engine %s', async (_, swarm) => {
    const copy = await reconnect();
    await expect(copy.request('report', createFakeReport({ id: 'engine-2' }, swarm))).rejects.toThrow(
      /HOST_QUARANTINED|4403/,
    );
    expect((await hostOf(key)).quarantine).toMatchObject({ reason: 'ENGINE_CHANGED', engine: 'engine-2' });
  });

  test('is quarantined while the original agent responds', async () => {
    await expect((await connect(key)).attach({ engineId: 'engine-2' })).rejects.toThrow('HOST_QUARANTINED');
  });
});

test('an engine that belongs to another host is refused on enrol, attach, report and release', async () => {
  const first = await enrol('engine-1');
  const secret = await server.createEnrolment();
  await expect(enrolFakeAgent(url, createAgentKey(), secret, { engineId: 'engine-1' })).rejects.toThrow(
    'ENGINE_CLAIMED',
  );
  const rejected = async () =>
    (await server.graphql('{ rejectedAgents { hostname engineId message remedy } }')).rejectedAgents;
  expect(await rejected()).toMatchObject([
    { engineId: 'engine-1', remedy: expect.stringContaining('/var/lib/docker/engine-id') },
  ]);
  // The secret was not spent on it.
  const second = await enrolFakeAgent(url, createAgentKey(), secret, { engineId: null });
  await expect((await connect(second)).attach({ engineId: 'engine-1' })).rejects.toThrow('ENGINE_CLAIMED');
  const silent = await connect(second);
  await silent.attach({ engineId: null });
  await expect(silent.request('report', createFakeReport({ id: 'engine-1' }))).rejects.toThrow(
    /ENGINE_CLAIMED|closed 4403/,
  );
  expect(await silent.closed).toBe(4403);
  expect(await hostOf(second)).toMatchObject({ quarantine: null, engine: null });
  await (await connect(second)).attach({ engineId: 'engine-3' });
  expect(await rejected()).toEqual([]);
  await expect((await connect(second)).attach({ engineId: 'engine-4' })).rejects.toThrow('HOST_QUARANTINED');
  expect(await release(second, 'engine-1')).toMatchObject({
    state: 'REFUSED',
    failure: { code: 'ENGINE_CLAIMED' },
  });
  await (await connect(first)).attach({ engineId: 'engine-1' });
});

test('a reinstalled agent gets a hint to remove its earlier host, unless that is connected', async () => {
  const earlier = await enrol('engine-1');
  const listHosts = async () =>
    (await server.graphql('{ hosts { edges { node { id name } } } }')).hosts.edges;
  const { id, name } = (await listHosts())[0].node;
  const secret = await server.createEnrolment();
  const reinstall = () => enrolFakeAgent(url, createAgentKey(), secret, { engineId: 'engine-1' });
  const readRemedy = async (): Promise<string> => {
    await expect(reinstall()).rejects.toThrow('ENGINE_CLAIMED');
    return (await server.graphql('{ rejectedAgents { remedy } }')).rejectedAgents[0].remedy;
  };
  expect(await readRemedy()).toContain(
    `skep host revoke ${id} && skep host forget ${id} to remove the earlier host ${name}`,
  );

  await (await connect(earlier)).attach({ engineId: 'engine-1' });
  await until(async () => (await hostOf(earlier)).status === 'CONNECTED', 'the host is connected');
  expect(await readRemedy()).toMatch(/^if this machine is a clone/);

  for (const mutation of ['revokeHost', 'forgetHost'])
    expect(
      await server.graphql(`mutation { ${mutation}(input: { id: "${earlier.host}" }) { state } }`),
    ).toEqual({
      [mutation]: { state: 'SUCCEEDED' },
    });
  await reinstall();
  expect(await listHosts()).toEqual([{ node: { id: expect.not.stringContaining(id), name } }]);
});

describe('a revoked agent', () => {
  const revoke = (key: AgentKey) =>
    server.graphql(`mutation { revokeHost(input: { id: "${key.host}" }) { state } }`);

  test('is disconnected within a second although it sends nothing, and cannot reconnect', async () => {
    const key = await enrol();
    const agent = await connect(key);
    await agent.attach();
    const idleMs = startIdleStopwatch();
    await revoke(key);
    expect(await agent.closed).toBe(4403);
    expect(idleMs()).toBeLessThan(1_000);
    expect(await hostOf(key)).toMatchObject({ status: 'REVOKED', engine: null });
    await expect((await connect(key)).attach()).rejects.toThrow('UNAUTHENTICATED');
  });

  test('ends its pending commands, even while an operation locks the host', async () => {
    const key = await enrol();
    const agent = await connect(key);
    await agent.attach();
    await agent.request('report', createFakeReport({ id: 'engine-1' }));
    const commands = agent.listen();
    const { initCluster } = await server.graphql(
      `mutation { initCluster(input: { host: "${key.host}", name: "x", advertiseAddr: "10.0.0.1", waitSeconds: 0 }) { id state } }`,
    );
    expect(initCluster.state).not.toBe('REFUSED');
    await until(() => commands.length > 0, 'the command came');
    await revoke(key);
    // It no longer waits for an answer, but looks whether the effect can be observed; without this it would wait a minute.
    await until(
      async () =>
        (await server.graphql(`{ operation(id: "${initCluster.id}") { state } }`)).operation.state ===
        'UNKNOWN',
      'the command has ended',
      5_000,
    );
  });
});
