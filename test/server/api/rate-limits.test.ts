// Rate limits: wrong keys by address and by key, mutations and revealed secrets by caller. The right key is
// always accepted.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import WebSocket from 'ws';
import { createRequester } from '../../../lab/client.ts';
import { type ServerProcess, startServer } from '../../../lab/processes.ts';
import { createRateLimiter, toSourceKey } from '../../../server/access/rate-limits.ts';
import { runConcurrently } from '../../support/labels.ts';
import { readSnippets } from '../../support/snippets.ts';
import { until } from '../../support/until.ts';
import { graphqlTransports } from './both-transports.ts';
import { openSocket, send } from './raw.ts';

const dirs: string[] = [];
const servers: ServerProcess[] = [];
const start = async (env: NodeJS.ProcessEnv): Promise<ServerProcess> => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  dirs.push(dir);
  const server = await startServer({ dir, env });
  servers.push(server);
  return server;
};
afterAll(async () => {
  await Promise.all(servers.map((each) => each.stop()));
  for (const dir of dirs) rmSync(dir, { recursive: true, force: true });
});

const typename = JSON.stringify({ query: '{ __typename }' });
const guess = (id: string, n: number): string => `skep_key_${id}_${String(n).padStart(43, 'x')}`;
/** Behind a proxy, which writes down where a request came from. */
const from = (address: string) => ({ 'x-forwarded-for': `10.9.9.9, ${address}` });

describe('wrong keys', () => {
  let server: ServerProcess;
  const tryKey = (key: string, address: string) =>
    send(server, { body: typename, key, headers: from(address) });

  beforeAll(async () => {
    server = await start({ SKEP_BEHIND_PROXY: 'yes' });
  });

  it('120 from one address: after 20 it must wait; the right key is accepted, from there and from elsewhere', async () => {
    const statuses: number[] = [];
    await runConcurrently(8, 120, async (n) => {
      const response = await tryKey(guess(`guess${String(n).padStart(3, '0')}`, n), '203.0.113.7');
      statuses.push(response.status);
      if (response.status === 401) return expect(response.codes).toEqual(['UNAUTHENTICATED']);
      expect(response.codes).toEqual(['RATE_LIMITED']);
      const seconds = Number(response.headers.get('retry-after'));
      expect(seconds).toBeGreaterThanOrEqual(1);
      expect(seconds).toBeLessThanOrEqual(60);
      expect(JSON.parse(response.text).errors[0].extensions).toMatchObject({
        retryAfter: seconds,
        retryable: true,
      });
    });
    expect(statuses.filter((status) => status === 401)).toHaveLength(20);
    expect(statuses.filter((status) => status === 429)).toHaveLength(100);
    for (const address of ['203.0.113.7', '203.0.113.8']) {
      const right = await tryKey(server.adminKey, address);
      expect({ address, status: right.status, data: right.data }).toEqual({
        address,
        status: 200,
        data: { __typename: 'Query' },
      });
    }
    expect((await tryKey(guess('guess999', 1), '203.0.113.8')).status).toBe(401);
    // A request without a key is no guess, so it is not counted and gets the usual error.
    const without = await send(server, { body: typename, key: null, headers: from('203.0.113.7') });
    expect(without.codes).toEqual(['UNAUTHENTICATED']);
  });

  it('for one key from fifty addresses: limited as well, and the key itself still works', async () => {
    const [, id = ''] = /^skep_key_(\w{8})_/.exec(server.adminKey) ?? [];
    const statuses = await Promise.all(
      Array.from({ length: 50 }, async (_, n) => (await tryKey(guess(id, n), `198.51.100.${n}`)).status),
    );
    expect(statuses.filter((status) => status === 401)).toHaveLength(20);
    expect(statuses.filter((status) => status === 429)).toHaveLength(30);
    expect((await tryKey(server.adminKey, '198.51.100.1')).status).toBe(200);
  });

  it('over a WebSocket: closed with 4403, after 20 with 1013; the right key is accepted', async () => {
    const headers = from('203.0.113.9');
    const codes: number[] = [];
    for (let n = 0; n < 25; n += 1) {
      const socket = openSocket(server, { headers });
      socket.init(guess(`sock${String(n).padStart(4, '0')}`, n));
      codes.push((await socket.closed).code);
    }
    expect(codes).toEqual([...Array(20).fill(4403), ...Array(5).fill(1013)]);
    const right = openSocket(server, { headers });
    right.init(server.adminKey);
    await until(() => right.messages.some(({ type }) => type === 'connection_ack'), 'the right key is taken');
    right.close();
  });

  it('graphql-ws reconnects after the limit has closed its socket', async () => {
    const [, id = ''] = /^skep_key_(\w{8})_/.exec(server.adminKey) ?? [];
    const reasons: string[] = [];
    const client = createClient({
      url: server.url.replace(/^http/, 'ws'),
      webSocketImpl: WebSocket,
      connectionParams: () => ({
        authorization: `Bearer ${reasons.includes('Too many attempts') ? server.adminKey : guess(id, 1)}`,
      }),
      retryAttempts: 100,
      retryWait: async () => undefined,
      on: { closed: (event) => void reasons.push(Object(event).reason) },
    });
    onTestFinished(() => client.dispose());
    const { value } = await client.iterate({ query: '{ __typename }' }).next();
    expect(value).toEqual({ data: { __typename: 'Query' } });
  });

  it('addresses that one owner can multiply count as one', () => {
    expect(toSourceKey('2001:db8:1:2:3:4:5:6')).toBe(toSourceKey('2001:db8:1:2::1'));
    expect(toSourceKey('2001:db8:1:2::1')).not.toBe(toSourceKey('2001:db8:1:3::1'));
    expect(toSourceKey('::ffff:192.0.2.1')).toBe(toSourceKey('192.0.2.1'));
    expect(toSourceKey('::1')).toBe('0:0:0:0');
    expect(toSourceKey('192.0.2.1')).not.toBe(toSourceKey('192.0.2.2'));
    expect(toSourceKey(null)).toBe('local');
  });

  it('the limit resets once the window is over', async () => {
    const take = createRateLimiter({ max: 2, seconds: 1, message: 'too many' });
    await take('a');
    await take('a');
    await expect(take('a')).rejects.toMatchObject({ code: 'RATE_LIMITED', retryAfterSeconds: 1 });
    await take('b');
    await until(() => take('a').then(() => true), 'the window is over', 5_000);
  });
});

describe('mutations and secrets', () => {
  let server: ServerProcess;
  const make = 'mutation { createEnrolment(input: {}) { operation { state } } }';
  const reveal =
    'mutation { __typename ... { revealJoinToken(input: { cluster: "none", role: WORKER }) { operation { state } } } }';

  beforeAll(async () => {
    server = await start({ SKEP_MUTATIONS_PER_MINUTE: '12', SKEP_REVEALS_PER_HOUR: '2' });
  });

  it('are limited by caller, over both transports together; a refused one does not start, and reads continue', async () => {
    const graphql = createRequester(() => server.url, server.adminKey);
    const { createApiKey } = await graphql(
      'mutation { createApiKey(input: { name: "other", role: ADMIN }) { key } }',
    );
    const count = async () =>
      (await graphql('{ operations(first: 100) { edges { node { id } } } }')).operations.edges.length;
    for (const { request: by } of graphqlTransports)
      expect((await by(server, reveal)).data?.revealJoinToken).toEqual({ operation: { state: 'REFUSED' } });
    const before = await count();
    for (const { request: by } of graphqlTransports)
      expect((await by(server, reveal)).codes).toEqual(['RATE_LIMITED']);
    // Until here 5 of 12; a document that is refused before it runs is none of them.
    expect((await graphqlTransports[0]?.request(server, 'mutation { nothing }'))?.codes).toEqual([
      'BAD_USER_INPUT',
    ]);
    for (let n = 0; n < 7; n += 1)
      expect((await graphqlTransports[n % 2]?.request(server, make))?.data).toEqual({
        createEnrolment: { operation: { state: 'SUCCEEDED' } },
      });
    for (const { request: by } of graphqlTransports) {
      const { codes, text, data } = await by(server, make);
      expect(codes).toEqual(['RATE_LIMITED']);
      expect(text).toMatch(/"retryAfter":\d+/);
      expect(text).not.toContain('"http"');
      expect(data ?? null).toBeNull();
    }
    const response = await send(server, { body: JSON.stringify({ query: make }) });
    const documented = readSnippets('docs/api/basics.md').findLast(({ language }) => language === 'json');
    const [{ extensions }] = JSON.parse(documented?.text ?? '').errors;
    expect(JSON.parse(response.text).errors).toMatchObject([
      { extensions: { ...extensions, retryAfter: expect.any(Number) } },
    ]);
    expect(response.status).toBe(429);
    expect(Number(response.headers.get('retry-after'))).toBeGreaterThanOrEqual(1);
    expect(await count()).toBe(before + 7);
    for (const { request: by } of graphqlTransports)
      expect((await by(server, make, {}, createApiKey.key)).data).toEqual({
        createEnrolment: { operation: { state: 'SUCCEEDED' } },
      });
  });
});
