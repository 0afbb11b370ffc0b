// Tests the agent's connection: what each side trusts, and what happens when it breaks.
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type Agent, startAgent } from '../../agent/agent.ts';
import { readConfig } from '../../agent/config.ts';
import { dial, type PendingConnection } from '../../agent/link/dial.ts';
import { createLog } from '../../agent/log.ts';
import { createFastClock } from '../../shared/fast-clock.ts';
import { type FakeEngine, startFakeEngine } from './fake-engine.ts';
import { type FakeServer, startFakeServer } from './fake-server.ts';
import { until } from './until.ts';

let folder: string;
let server: FakeServer;
let engine: FakeEngine;
let agents: Agent[];
let lines: string[];

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-link-'));
  server = await startFakeServer(join(folder, 'server.sock'));
  engine = await startFakeEngine(join(folder, 'engine.sock'));
  agents = [];
  lines = [];
});

afterEach(async () => {
  await Promise.all(agents.map((agent) => agent.stop(0)));
  await server.close();
  await engine.close();
  rmSync(folder, { recursive: true });
});

async function start(environment: Record<string, string> = {}, dialled?: PendingConnection): Promise<Agent> {
  const config = readConfig({
    args: [],
    environment: {
      SKEP_AGENT_SERVER: server.url,
      SKEP_AGENT_STATE: join(folder, 'state'),
      SKEP_AGENT_DOCKER_SOCKET: engine.socketPath,
      SKEP_AGENT_ENROLMENT: `skep_enr_e1.c2VjcmV0.${server.pin}`,
      ...environment,
    },
  });
  const agent = await startAgent({
    config,
    version: '0.0.0',
    log: createLog({ level: 'debug', write: (line) => lines.push(line) }),
    dialled,
    clock: createFastClock({ speed: 50 }),
  });
  agents.push(agent);
  return agent;
}

test('an agent enrols, reconnects as its host, attaches, reports and listens', async () => {
  await start();
  await until(
    () => server.findReceived('report').length > 0 && server.findReceived('commands').length > 0,
    'a report',
  );
  expect(server.findReceived('enrol')[0]?.input).toMatchObject({
    input: { secret: 'skep_enr_e1.c2VjcmV0', hostname: 'one', engineId: 'ENGINE:1' },
  });
  expect(server.inits[0]).not.toHaveProperty('agent');
  expect(server.inits[1]).toMatchObject({ agent: 'host-1', version: '0.0.0' });
  expect(server.received.map(({ field }) => field).slice(0, 3)).toEqual(['enrol', 'attach', 'report']);
  expect(server.findReceived('report')[0]?.input).toMatchObject({
    input: {
      hostname: 'one',
      engine: { id: 'ENGINE:1', apiVersion: '1.51' },
      swarm: { localState: 'INACTIVE' },
    },
  });
  expect(statSync(join(folder, 'state', 'agent.key')).mode & 0o777).toBe(0o600);
  expect(lines.join('')).not.toContain('c2VjcmV0');
});

test('reuses a connection opened earlier, unless its identity has changed since', async () => {
  const early = () => dial({ url: server.url, binding: 'none', version: '0.0.0', host: '' });
  await start({}, early());
  await until(() => server.findReceived('commands').length > 0, 'attached');
  await agents.shift()?.stop(100);
  expect(server.inits.map(({ agent }) => agent)).toEqual([undefined, 'host-1']);
  await start({}, early());
  await until(() => server.findReceived('commands').length > 1, 'attached again');
  expect(
    server.inits
      .map(({ agent }) => agent)
      .slice(2)
      .sort(),
  ).toEqual(['host-1', undefined]);
  expect(server.findReceived('enrol')).toHaveLength(1);
  expect(lines.join('')).not.toContain('the server refuses');
  await until(() => server.connections() === 1, 'the first one is closed');
});

test('an agent that is stopped while connecting exits and does not stay connected', async () => {
  const first = await start();
  await until(() => server.findReceived('commands').length > 0, 'attached');
  await first.stop(0);
  await (await start()).stop(0);
  await until(() => server.connections() === 0, 'no connection is left');
});

test('an agent refuses a server from which another one has taken over, also after a restart', async () => {
  Object.assign(server.mode, { term: 2, signedTerm: 2 });
  await start();
  await until(() => server.findReceived('commands').length === 1, 'attached');
  Object.assign(server.mode, { term: 1, signedTerm: 1 });
  server.dropAll();
  await until(() => lines.join('').includes('another server has taken over'), 'the earlier term is refused');
  await agents.shift()?.stop(0);
  lines = [];
  await start();
  await until(() => lines.join('').includes('another server has taken over'), 'it is refused again');
  Object.assign(server.mode, { term: 3 });
  await until(() => lines.join('').includes('did not sign its term'), 'a forged term is refused');
  expect(server.findReceived('attach')).toHaveLength(1);
  Object.assign(server.mode, { signedTerm: 3 });
  await until(() => server.findReceived('commands').length === 2, 'attached to the next one');
});

test('an agent with several servers tries them in turn, at first and after each break', async () => {
  const away = `ws+unix:${join(folder, 'away.sock')}:/agent`;
  await start({ SKEP_AGENT_SERVER: `${away},${server.url}` });
  await until(() => server.findReceived('commands').length === 1, 'attached');
  server.dropAll();
  await until(() => server.findReceived('commands').length === 2, 'attached again');
  const failed = lines
    .filter((line) => line.includes('no connection'))
    .map((line) => JSON.parse(line).server);
  expect(new Set(failed)).toEqual(new Set([away, server.url]));
});

test('a server with another key than the pinned one never sees the enrolment secret', async () => {
  await start({ SKEP_AGENT_ENROLMENT: `skep_enr_e1.c2VjcmV0.${'A'.repeat(43)}` });
  await until(() => server.inits.length > 1, 'a second try');
  expect(server.received).toEqual([]);
  expect(lines.join('')).toContain('not the one that this agent trusts');
  expect(existsSync(join(folder, 'state', 'membership.json'))).toBe(false);
});

test('sends nothing to a server that does not prove its pinned key', async () => {
  server.mode.forge = true;
  await start();
  await until(() => server.inits.length > 1, 'a second try');
  expect(server.received).toEqual([]);
});

test('an enrolled agent refuses another server and ignores a new enrolment', async () => {
  const first = await start();
  await until(() => server.findReceived('report').length > 0, 'a report');
  await first.stop(0);
  await server.close();
  server = await startFakeServer(join(folder, 'server.sock'));
  await start({ SKEP_AGENT_ENROLMENT: `skep_enr_e2.c2VjcmV0.${server.pin}` });
  await until(() => server.inits.length > 1, 'a second try');
  expect(server.received).toEqual([]);
});

test('an interrupted enrolment keeps the key pair', async () => {
  server.mode.refuseAttach = true;
  const first = await start();
  await until(() => server.findReceived('enrol').length > 0, 'a try');
  const key = readFileSync(join(folder, 'state', 'agent.key'));
  await first.stop(0);
  server.mode.refuseAttach = false;
  await start();
  await until(() => server.findReceived('report').length > 0, 'a report');
  expect(readFileSync(join(folder, 'state', 'agent.key'))).toEqual(key);
});

test.each([undefined, 1000, 1001, 4403])(
  'after a close (%s) it connects, attaches and reports again',
  async (code) => {
    await start();
    await until(() => server.findReceived('commands').length === 1, 'the first subscription');
    server.dropAll(code);
    await until(() => server.findReceived('commands').length === 2, 'the second subscription');
    await until(() => server.findReceived('report').length === 2, 'the second report');
    // The client of graphql-ws must not have connected by itself beside it.
    expect(server.inits).toHaveLength(3);
    expect(server.connections()).toBe(1);
    const fields = server.received.map(({ field }) => field);
    expect(fields.lastIndexOf('attach')).toBeLessThan(fields.lastIndexOf('commands'));
  },
);

test('disconnects from a silent server after two heartbeats', async () => {
  await server.close();
  server = await startFakeServer(join(folder, 'server.sock'), { heartbeatSeconds: 1 });
  await start();
  await until(() => server.findReceived('commands').length === 1, 'the first subscription');
  server.stopReading();
  await until(() => server.findReceived('commands').length === 2, 'the second subscription');
  expect(lines.join('')).toContain('fell silent');
});

test('the report is sent only when something changed', async () => {
  await start();
  await until(() => server.findReceived('report').length === 1, 'the first report');
  const before = engine.requestsTo('GET /info').length;
  await until(() => engine.requestsTo('GET /info').length > before + 5, 'more looks');
  expect(server.findReceived('report')).toHaveLength(1);
  engine.responses['GET /info'] = { status: 500, body: { message: 'broken' } };
  await until(() => server.findReceived('report').length === 2, 'the second report');
  expect(server.findReceived('report')[1]?.input).toMatchObject({
    input: { engine: null, swarm: null, engineFailure: 'ENGINE_ERROR: broken' },
  });
});

test('treats the end of the event stream as an engine outage, even if every request succeeds', async () => {
  const streams: ServerResponse[] = [];
  engine.responses['GET /events'] = (_, response) => {
    response.flushHeaders();
    streams.push(response);
  };
  await start();
  await until(() => server.findReceived('report').length === 1 && streams.length === 1, 'the first report');
  streams[0]?.end();
  await until(() => server.findReceived('report').length === 3, 'two more reports');
  const [first, away, back] = server.findReceived('report').map(({ input }) => Object(input.input));
  expect(away).toMatchObject({
    hostname: 'one',
    engine: null,
    swarm: null,
    engineFailure: expect.stringMatching(/^ENGINE_UNREACHABLE: /),
  });
  expect(back).toEqual(first);
  await until(() => streams.length === 2, 'the events are listened to again');
  expect(server.findReceived('report')).toHaveLength(3);
});
