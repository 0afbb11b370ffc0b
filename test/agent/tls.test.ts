// TLS between agent and server: each proof is bound to its connection, so that a man in the middle cannot
// forward it.
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type Agent, startAgent } from '../../agent/agent.ts';
import { readConfig } from '../../agent/config.ts';
import { createLog } from '../../agent/log.ts';
import { openCertificate } from '../../server/api/certificate.ts';
import { readConfig as readServerConfig } from '../../server/config/config.ts';
import { createFastClock } from '../../shared/fast-clock.ts';
import { connectFakeAgent, createAgentKey, enrolFakeAgent } from '../support/fake-agent.ts';
import { type SecureApp, securePost, startSecureApp } from '../support/secure-app.ts';
import { startTlsRelay, type TlsRelay } from '../support/tls-relay.ts';
import { until } from '../support/until.ts';
import { type FakeEngine, startFakeEngine } from './fake-engine.ts';

let folder: string;
let server: SecureApp;
let engine: FakeEngine;
let agents: Agent[];
let relays: TlsRelay[];
let lines: string[];

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-tls-'));
  server = await startSecureApp(folder);
  engine = await startFakeEngine(join(folder, 'engine.sock'));
  agents = [];
  relays = [];
  lines = [];
});

afterEach(async () => {
  await Promise.all(agents.map((agent) => agent.stop(0)));
  await server.app.close();
  await Promise.all(relays.map((relay) => relay.close()));
  await engine.close();
  rmSync(folder, { recursive: true });
});

const agentUrl = (port = server.app.port): string => `wss://127.0.0.1:${port}/agent`;

const start = async (environment: Record<string, string>): Promise<void> => {
  const config = readConfig({
    args: [],
    environment: {
      SKEP_AGENT_SERVER: agentUrl(),
      SKEP_AGENT_STATE: join(folder, 'state'),
      SKEP_AGENT_DOCKER_SOCKET: engine.socketPath,
      ...environment,
    },
  });
  agents.push(
    await startAgent({
      config,
      version: '0.0.0',
      log: createLog({ level: 'debug', write: (line) => lines.push(line) }),
      clock: createFastClock({ speed: 50 }),
    }),
  );
};

const hosts = async (): Promise<{ status: string }[]> => {
  const { hosts: page } = await server.graphql('{ hosts { edges { node { id status } } } }');
  return page.edges.map(({ node }: { node: { status: string } }) => node);
};
const isAttached = async (): Promise<boolean> => (await hosts())[0]?.status === 'CONNECTED';

const relay = async (to = server.app.port): Promise<TlsRelay> => {
  const certificate = await openCertificate({ kind: 'self-signed' }, mkdtempSync(join(folder, 'relay-')), [
    '127.0.0.1',
  ]);
  if (!certificate) throw new Error('no certificate');
  const started = await startTlsRelay(certificate, to);
  relays.push(started);
  return started;
};

test('an agent enrols and attaches over TLS with a self-signed certificate', async () => {
  await start({ SKEP_AGENT_ENROLMENT: await server.createEnrolment() });
  await until(isAttached, 'the agent is attached');
});

test('a relay between two TLS connections never sees the enrolment secret', async () => {
  const secret = await server.createEnrolment();
  const between = await relay();
  await start({ SKEP_AGENT_SERVER: agentUrl(between.port), SKEP_AGENT_ENROLMENT: secret });
  await until(
    () => lines.some((line) => line.includes('something may intercept the connection')),
    'it is refused',
  );
  expect(await hosts()).toEqual([]);
});

test('an enrolled agent does not attach through a relay, but attaches directly', async () => {
  await start({ SKEP_AGENT_ENROLMENT: await server.createEnrolment() });
  await until(isAttached, 'the agent is attached');
  await agents.pop()?.stop(0);
  await until(async () => (await hosts())[0]?.status === 'DISCONNECTED', 'it is gone');
  const between = await relay();
  await start({ SKEP_AGENT_SERVER: agentUrl(between.port) });
  await until(() => between.connections() > 2, 'it has tried');
  expect(lines.join('')).toContain('something may intercept the connection');
  expect((await hosts())[0]?.status).toBe('DISCONNECTED');
  await agents.pop()?.stop(0);
  await start({});
  await until(isAttached, 'the agent is attached');
});

test('the server refuses a proof from another TLS connection', async () => {
  const key = await enrolFakeAgent(agentUrl(), createAgentKey(), await server.createEnrolment());
  const between = await relay();
  // An agent that would not look at the server's proof: its own is refused all the same.
  const through = await connectFakeAgent(agentUrl(between.port), key);
  await expect(through.attach()).rejects.toThrow('UNAUTHENTICATED');
  const straight = await connectFakeAgent(agentUrl(), key);
  await expect(straight.attach()).resolves.toMatchObject({ host: key.host });
});

test('an agent that requests no binding is refused if there is TLS and no proxy', async () => {
  const key = await enrolFakeAgent(agentUrl(), createAgentKey(), await server.createEnrolment());
  await expect(connectFakeAgent(agentUrl(), key, { binding: 'none' })).rejects.toThrow('closed 4403');
  await expect(connectFakeAgent(agentUrl(), key, { maxVersion: 'TLSv1.2' })).rejects.toThrow('closed 4403');
});

test('SKEP_AGENT_CA_FILE makes the agent trust a certificate that is not from a public CA', async () => {
  await server.app.close();
  server = await startSecureApp(
    folder,
    { SKEP_TLS: 'self-signed', SKEP_BEHIND_PROXY: 'yes' },
    server.adminKey,
  );
  const settings = { SKEP_AGENT_BINDING: 'none', SKEP_AGENT_ENROLMENT: await server.createEnrolment() };
  await expect(
    start({ ...settings, SKEP_AGENT_CA_FILE: join(folder, 'data/server-key.pem') }),
  ).rejects.toThrow('has no PEM certificate');
  await start({ ...settings, SKEP_AGENT_CA_FILE: join(folder, 'data/tls-certificate.pem') });
  await until(isAttached, 'the agent is attached');
});

test('behind a TLS-terminating proxy the agent must be configured for it, and then verifies the certificate', async () => {
  await server.app.close();
  const env = { SKEP_TLS: 'self-signed', SKEP_BEHIND_PROXY: 'yes' };
  server = await startSecureApp(folder, env, server.adminKey);
  const proxy = await relay();
  const settings = {
    SKEP_AGENT_SERVER: agentUrl(proxy.port),
    SKEP_AGENT_ENROLMENT: await server.createEnrolment(),
  };
  // The proxy's certificate is signed by nobody that this host trusts.
  await start({ ...settings, SKEP_AGENT_BINDING: 'none' });
  await until(() => lines.some((line) => /self-signed certificate/.test(line)), 'the certificate is refused');
  // A trusted client that asks for no channel binding, like an agent with that setting.
  const fakeAgent = await connectFakeAgent(agentUrl(proxy.port), createAgentKey(), { binding: 'none' });
  expect(fakeAgent.welcome.binding).toBe('none');
  // An agent without that setting requires the binding, whatever the server allows.
  await start({ ...settings, SKEP_AGENT_STATE: join(folder, 'state-2') });
  await until(
    () => lines.some((line) => line.includes('something may intercept the connection')),
    'it is refused',
  );
  expect(await hosts()).toEqual([]);
});

test('a captured attach is useless on another connection', async () => {
  const key = await enrolFakeAgent(agentUrl(), createAgentKey(), await server.createEnrolment());
  const first = await connectFakeAgent(agentUrl(), key);
  let overheard = '';
  const send = first.socket.send.bind(first.socket);
  first.socket.send = (data: string) => {
    overheard = JSON.parse(data).input.signature;
    send(data);
  };
  await first.attach();
  const second = await connectFakeAgent(agentUrl(), key, { nonce: first.nonce });
  await expect(second.attach({ signature: overheard })).rejects.toThrow('UNAUTHENTICATED');
});

test('an agent with another pin does not send its enrolment', async () => {
  const secret = await server.createEnrolment();
  const wrong = `${secret.split('.').slice(0, 2).join('.')}.${'A'.repeat(43)}`;
  await start({ SKEP_AGENT_ENROLMENT: wrong });
  await until(
    () => lines.some((line) => line.includes('not the one that this agent trusts')),
    'it is refused',
  );
  expect(await hosts()).toEqual([]);
});

test('clients: https with the server’s generated certificate, which is reused at the next start', async () => {
  expect(server.app.url).toMatch(/^https:/);
  expect(statSync(join(folder, 'data/tls.pem')).mode & 0o777).toBe(0o600);
  expect(await server.graphql('{ viewer { name } }')).toEqual({ viewer: { name: 'first admin' } });
  const { createEnrolment } = await server.graphql('mutation { createEnrolment(input: {}) { command } }');
  expect(createEnrolment.command).toContain(`wss://127.0.0.1:${server.app.port}/agent`);
  const other = await openCertificate({ kind: 'self-signed' }, mkdtempSync(join(folder, 'other-')), [
    '127.0.0.1',
  ]);
  await expect(
    securePost(server.app.url, other?.cert ?? '', server.adminKey, '{ viewer { name } }'),
  ).rejects.toThrow('self-signed certificate');
  const before = server.certificate();
  await server.app.close();
  server = await startSecureApp(folder, undefined, server.adminKey);
  expect(server.certificate()).toBe(before);
});

const ownCertificate = async (): Promise<void> => {
  const certificate = await openCertificate({ kind: 'self-signed' }, mkdtempSync(join(folder, 'own-')), [
    '127.0.0.1',
  ]);
  writeFileSync(
    join(folder, 'own.crt'),
    certificate?.cert.replace(/-----BEGIN PRIVATE.*?END PRIVATE KEY-----\n/s, '') ?? '',
  );
  writeFileSync(join(folder, 'own.key'), certificate?.key ?? '');
};

test('clients and agents: the operator’s own certificate, reloaded on request', async () => {
  await server.app.close();
  await ownCertificate();
  const env = { SKEP_TLS_CERT: join(folder, 'own.crt'), SKEP_TLS_KEY: join(folder, 'own.key') };
  server = await startSecureApp(folder, env, server.adminKey);
  const request = (): Promise<unknown> =>
    securePost(server.app.url, server.certificate(), server.adminKey, '{ viewer { name } }');
  await expect(request()).resolves.toMatchObject({ data: { viewer: { name: 'first admin' } } });
  const key = createAgentKey();
  await expect(connectFakeAgent(agentUrl(), key)).resolves.toMatchObject({
    welcome: { binding: 'tls-exporter' },
  });
  await ownCertificate();
  await expect(request()).rejects.toThrow('self-signed certificate');
  await server.app.renewCertificate();
  await expect(request()).resolves.toMatchObject({ data: { viewer: { name: 'first admin' } } });
  writeFileSync(join(folder, 'own.key'), 'nothing');
  await expect(server.app.renewCertificate()).rejects.toThrow('SKEP_TLS_KEY');
  await expect(request()).resolves.toMatchObject({ data: { viewer: { name: 'first admin' } } });
});

test.each([
  [{ SKEP_HOST: '0.0.0.0' }, 'SKEP_TLS_CERT'],
  [{ SKEP_TLS_CERT: '/a' }, 'SKEP_TLS_KEY'],
  [{ SKEP_TLS_CERT: '/a', SKEP_TLS_KEY: '/b', SKEP_TLS: 'self-signed' }, 'SKEP_TLS'],
])('%o is refused', (env, reason) => {
  expect(() => readServerConfig(env)).toThrow(reason);
});

test('with TLS the server listens on any address', () => {
  expect(readServerConfig({ SKEP_HOST: '0.0.0.0', SKEP_TLS: 'self-signed' }).host).toBe('0.0.0.0');
});
