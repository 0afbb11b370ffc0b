// Memory held for others is bounded: for unauthenticated agents, for authenticated ones that send or leave
// too much, for rate-limit counters, and for cached documents.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import WebSocket from 'ws';
import { createRequester, type GraphQLRequester } from '../../../lab/client.ts';
import { type ServerProcess, startServer } from '../../../lab/processes.ts';
import { protocolName } from '../../../protocol/messages.ts';
import { createRateLimiter, maxTrackedKeys } from '../../../server/access/rate-limits.ts';
import { createReadDocument } from '../../../server/api/document.ts';
import { schema } from '../../../server/api/schema.ts';
import { agentLimits } from '../../../server/hosts/agents/admission.ts';
import { createAgentConnection } from '../../../server/hosts/agents/agent-connections.ts';
import { type AgentKey, connectFakeAgent, createAgentKey, enrolFakeAgent } from '../../support/fake-agent.ts';
import { until } from '../../support/until.ts';

const dir = mkdtempSync(join(tmpdir(), 'skep-'));
let server: ServerProcess;
let graphql: GraphQLRequester;
let url: string;
let key: AgentKey;

beforeAll(async () => {
  server = await startServer({ dir, env: { SKEP_MUTATIONS_PER_MINUTE: '1000' } });
  graphql = createRequester(() => server.url, server.adminKey);
  url = server.socketUrl.replace('/graphql', '/agent');
  const { createEnrolment } = await graphql('mutation { createEnrolment(input: {}) { secret } }');
  key = await enrolFakeAgent(url, createAgentKey(), createEnrolment.secret);
});
afterAll(async () => {
  await server.stop();
  rmSync(dir, { recursive: true, force: true });
});

const attached = async () => {
  const agent = await connectFakeAgent(url, key);
  await agent.attach();
  return agent;
};
const reportOf = (swarm: object | null, labels: string[] = []) => ({
  agentVersion: '1',
  hostname: 'by-hand',
  bootId: 'boot-1',
  allow: [],
  addresses: [],
  engine: {
    id: 'engine-1',
    version: '28.5.0',
    apiVersion: '1.51',
    minApiVersion: '1.24',
    operatingSystem: 'Debian',
    kernelVersion: '6.1',
    osType: 'linux',
    architecture: 'x86_64',
    cpus: 1,
    memoryBytes: 1,
    storageDriver: 'overlay2',
    labels,
  },
  swarm,
});

describe('an unauthenticated agent', () => {
  it('is disconnected once it has sent more than a greeting and a proof need', async () => {
    const agent = await connectFakeAgent(url, key);
    // A piece of a message that never ends.
    agent.socket.send(' '.repeat(agentLimits.unattachedBytes), { fin: false });
    expect(await agent.closed).toBe(1006);
  });

  it('has the normal size limit once it is authenticated', async () => {
    const agent = await attached();
    expect(
      await agent.request('report', reportOf(null, ['x'.repeat(2 * agentLimits.unattachedBytes)])),
    ).toEqual({});
    agent.socket.terminate();
  });

  it('is limited in number: the oldest is evicted, and one that authenticates stays', async () => {
    const proved = await attached();
    const opened: WebSocket[] = [];
    let closed = 0;
    const open = () =>
      new Promise<void>((resolve, reject) => {
        const socket = new WebSocket(url, protocolName);
        socket.once('open', () => resolve()).once('error', reject);
        socket.once('close', () => {
          closed += 1;
        });
        opened.push(socket);
      });
    while (opened.length < agentLimits.unidentified) await Promise.all(Array.from({ length: 50 }, open));
    expect(closed).toBe(0);
    await open();
    await until(() => closed === 1, 'the oldest is closed');
    expect(opened[0]?.readyState).toBeGreaterThan(WebSocket.OPEN);
    expect(await proved.request('notice', { nodes: [], gap: false })).toEqual({});
    for (const socket of opened) socket.terminate();
    proved.socket.terminate();
  });
});

describe('an authenticated agent', () => {
  it('gets a response to all concurrent requests, and listens once', async () => {
    const agent = await attached();
    const many = Array.from({ length: 5 * agentLimits.operations }, () =>
      agent.request('notice', { nodes: [], gap: false }),
    );
    expect(new Set((await Promise.all(many)).map((response) => JSON.stringify(response)))).toEqual(
      new Set(['{}']),
    );
    await agent.request('listen');
    await expect(agent.request('listen')).rejects.toThrow('BAD_USER_INPUT');
    agent.socket.terminate();
  });

  it('cannot send a report larger than the stored size of a host', async () => {
    const agent = await attached();
    const tooMuch = reportOf(
      null,
      Array.from({ length: 300 }, () => 'x'.repeat(1_000)),
    );
    await expect(agent.request('report', tooMuch)).rejects.toThrow('BAD_USER_INPUT');
    const { hosts } = await graphql('{ hosts { edges { node { engine { labels } } } } }');
    expect(JSON.stringify(hosts).length).toBeLessThan(100_000);
    agent.socket.terminate();
  });

  it('cannot create an unlimited number of clusters', async () => {
    const agent = await attached();
    const report = (n: number) =>
      agent.request(
        'report',
        reportOf({
          localState: 'ACTIVE',
          nodeId: 'node-1',
          controlAvailable: true,
          // It is named after the beginning of its id.
          clusterId: `${String(n).padStart(8, '0')}-made-up`,
          remoteManagers: [],
        }),
      );
    const count = async (): Promise<number> => (await graphql('{ clusters { id } }')).clusters.length;
    for (let n = 0; n < 110; n += 1) await report(n);
    await until(async () => (await count()) === 100, 'a hundred are known');
    await report(1_000);
    // A round trip later it would be there.
    await report(0);
    expect(await count()).toBe(100);
    agent.socket.terminate();
  });

  it('is disconnected if its commands pile up', () => {
    const closes: [number, string][] = [];
    const link = createAgentConnection('host-1', 'boot-1', {
      close: (...how) => void closes.push(how),
      probe: async () => true,
      send: null,
    });
    const push = () =>
      link.push({
        id: 'c',
        operation: null,
        expiresInMs: 1,
        trace: false,
        body: { kind: 'ReadCluster' },
      });
    for (let n = 0; n < 1_000; n += 1) push();
    expect(closes).toEqual([]);
    push();
    expect(closes).toEqual([[4408, 'commands are not taken']]);
    expect(link.ended.aborted).toBe(true);
  });
});

describe('counters and caches', () => {
  it('with more addresses than counters, the least recently seen one is reset', async () => {
    const take = createRateLimiter({ max: 1, seconds: 3_600, message: 'too many' });
    await take('first');
    await take('second');
    await expect(take('first')).rejects.toMatchObject({ code: 'RATE_LIMITED' });
    for (let n = 0; n < maxTrackedKeys - 1; n += 1) await take(`other-${n}`);
    await expect(take('first')).rejects.toMatchObject({ code: 'RATE_LIMITED' });
    await take('second');
  });

  it('documents are cached up to a total size, and the least recently used are evicted first', () => {
    const read = createReadDocument(schema);
    const text = (n: number): string => `{ a${n}: __typename ${'#'.repeat(8_000)}\n}`;
    const first = read(text(0));
    const second = read(text(1));
    expect(read(text(0))).toBe(first);
    expect(first.document).toEqual(parse(text(0)));
    // 32 of 8,018 characters are remembered at most.
    for (let n = 2; n < 33; n += 1) read(text(n));
    expect(read(text(0))).toBe(first);
    expect(read(text(1))).not.toBe(second);
    const long = `{ __typename ${'#'.repeat(9_000)}\n}`;
    expect(read(long)).not.toBe(read(long));
  });
});
