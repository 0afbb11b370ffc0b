// A running agent executes commands once, in order, before they expire and only if allowed, and does not leak
// their secrets.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type Agent, startAgent } from '../../agent/agent.ts';
import { readConfig } from '../../agent/config.ts';
import { createNodeCache } from '../../agent/engine/node-cache.ts';
import { createLog } from '../../agent/log.ts';
import { createFastClock } from '../../shared/fast-clock.ts';
import { type FakeEngine, inactiveInfo, startFakeEngine } from './fake-engine.ts';
import { type FakeServer, startFakeServer } from './fake-server.ts';
import { until } from './until.ts';

let folder: string;
let server: FakeServer;
let engine: FakeEngine;
let agents: Agent[];
let lines: string[];

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-commands-'));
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

async function start(environment: Record<string, string> = {}): Promise<Agent> {
  const agent = await startAgent({
    config: readConfig({
      args: [],
      environment: {
        SKEP_AGENT_SERVER: server.url,
        SKEP_AGENT_STATE: join(folder, 'state'),
        SKEP_AGENT_DOCKER_SOCKET: engine.socketPath,
        SKEP_AGENT_ENROLMENT: `skep_enr_e1.c2VjcmV0.${server.pin}`,
        ...environment,
      },
    }),
    version: '0.0.0',
    log: createLog({ level: 'trace', write: (line) => lines.push(line) }),
    clock: createFastClock({ speed: 50 }),
    // By default it expires after a second, which a busy machine can need between two commands.
    lastRead: createNodeCache({ keptMs: 600_000 }),
  });
  agents.push(agent);
  return agent;
}

const completionOf = (id: string) =>
  until(() => server.completions().find(({ command }) => command === id), `a result of ${id}`);
const node = {
  ID: 'n1',
  Version: { Index: 5 },
  Spec: { Role: 'worker', Availability: 'active', Labels: {} },
};
const updateOf = (key: string) => ({
  kind: 'UpdateNode',
  node: 'n1',
  setLabels: [{ key, value: 'x' }],
  removeLabels: [],
});
const remove = { kind: 'RemoveNode', node: 'n1', force: false };
const journalText = () => readFileSync(join(folder, 'state', 'journal.jsonl'), 'utf8');

test('accepts, executes, completes and confirms a mutating command', async () => {
  engine.responses['GET /nodes/n1'] = { body: node };
  engine.responses['POST /nodes/n1/update'] = {};
  await start();
  server.send('c1', updateOf('a'));
  await expect(completionOf('c1')).resolves.toEqual({
    command: 'c1',
    outcome: 'DONE',
    result: { changed: true, version: 5, attempts: 1 },
    seen: node,
  });
  await until(() => journalText().includes('confirmed'), 'the confirmation');
  // What was read is of its moment: sent again later, the result comes without it.
  expect(journalText()).not.toContain('seen');
  const states = journalText()
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).state);
  expect(states).toEqual(['accepted', 'started', 'result', 'confirmed']);
});

test('a node keeps every label and field that the command does not name', async () => {
  const labels = Object.fromEntries([
    ['__proto__', 'p'],
    ['constructor', 'c'],
    ['', 'empty'],
  ]);
  engine.responses['GET /nodes/n1'] = {
    body: { ...node, Spec: { ...node.Spec, Name: 'kept', Later: [1], Labels: labels } },
  };
  engine.responses['POST /nodes/n1/update'] = {};
  await start();
  server.send('c1', { ...updateOf('a'), removeLabels: ['', 'toString'] });
  await completionOf('c1');
  const [{ body, query } = { body: null, query: null }] = engine.requestsTo('POST /nodes/n1/update');
  expect(query?.get('version')).toBe('5');
  const { Labels: written, ...spec } = Object(body);
  expect(spec).toEqual({ Role: 'worker', Availability: 'active', Name: 'kept', Later: [1] });
  expect(Object.entries(written)).toEqual([
    ['__proto__', 'p'],
    ['constructor', 'c'],
    ['a', 'x'],
  ]);
});

test('a command sent again is not run again', async () => {
  let release: ServerResponse | undefined;
  engine.responses['GET /nodes/n1'] = { body: node };
  engine.responses['DELETE /nodes/n1'] = (_, response) => {
    release = response;
  };
  await start();
  server.send('c1', remove);
  const first = await until(() => release, 'the call');
  server.dropAll();
  await until(() => server.findReceived('commands').length === 2, 'it listens again');
  server.send('after it', { kind: 'Unknown' });
  await completionOf('after it');
  first.end();
  await completionOf('c1');
  expect(engine.requestsTo('DELETE /nodes/n1')).toHaveLength(1);
});

test('resends a result that the server did not accept after a reconnect', async () => {
  server.mode.refuseComplete = true;
  engine.responses['GET /nodes/n1'] = { body: node };
  engine.responses['DELETE /nodes/n1'] = {};
  await start();
  server.send('c1', remove);
  await until(() => lines.join('').includes('did not take a result'), 'the refusal');
  server.mode.refuseComplete = false;
  server.dropAll();
  await expect(completionOf('c1')).resolves.toMatchObject({ outcome: 'DONE' });
  expect(engine.requestsTo('DELETE /nodes/n1')).toHaveLength(1);
});

test('retries a result that the server did not accept on the same connection', async () => {
  engine.responses['GET /nodes/n1'] = { body: node };
  engine.responses['DELETE /nodes/n1'] = {};
  await start();
  server.mode.refuseComplete = true;
  server.send('c1', remove);
  await until(() => lines.some((line) => line.includes('did not take a result')), 'a refused result');
  server.mode.refuseComplete = false;
  await completionOf('c1');
  expect(server.findReceived('attach')).toHaveLength(1);
  expect(engine.requestsTo('DELETE /nodes/n1')).toHaveLength(1);
});

test('runs mutating commands one at a time in order, and lets reads overtake them', async () => {
  const waiting: ServerResponse[] = [];
  engine.responses['GET /nodes/n1'] = { body: node };
  engine.responses['DELETE /nodes/n1'] = (_, response) => waiting.push(response);
  engine.responses['GET /tasks'] = { body: [] };
  await start();
  server.send('c1', remove);
  server.send('c2', updateOf('b'));
  engine.responses['POST /nodes/n1/update'] = {};
  server.send('r1', { kind: 'ReadTasks', node: 'n1' });
  await expect(completionOf('r1')).resolves.toMatchObject({ outcome: 'DONE', result: { tasks: [] } });
  expect(engine.requestsTo('POST /nodes/n1/update')).toHaveLength(0);
  (await until(() => waiting[0], 'the first call')).end();
  await completionOf('c2');
  expect(server.completions().map(({ command }) => command)).toEqual(['r1', 'c1', 'c2']);
  expect(journalText()).not.toContain('r1');
});

test('refuses an expired command without starting it', async () => {
  const waiting: ServerResponse[] = [];
  engine.responses['GET /nodes/n1'] = { body: node };
  engine.responses['DELETE /nodes/n1'] = (_, response) => waiting.push(response);
  await start();
  server.send('c1', remove);
  server.send('c2', updateOf('b'), 1);
  server.send('r1', { kind: 'ReadTasks', node: 'n1' }, 0);
  await expect(completionOf('r1')).resolves.toMatchObject({
    outcome: 'REFUSED',
    failure: { code: 'EXPIRED' },
  });
  (await until(() => waiting[0], 'the first call')).end();
  await expect(completionOf('c2')).resolves.toMatchObject({
    outcome: 'REFUSED',
    failure: { code: 'EXPIRED' },
  });
  expect(engine.requestsTo('POST /nodes/n1/update')).toHaveLength(0);
});

test('refuses a command that is not allowed before calling the engine', async () => {
  await start({ SKEP_AGENT_ALLOW: 'reads' });
  server.send('c1', remove);
  await expect(completionOf('c1')).resolves.toMatchObject({
    outcome: 'REFUSED',
    failure: { code: 'NOT_ALLOWED', message: expect.stringContaining('SKEP_AGENT_ALLOW') },
  });
  expect(server.findReceived('report')[0]?.input).toMatchObject({
    input: { allow: ['ReadCluster', 'ReadContainers', 'ReadTasks', 'ReadWorkload'] },
  });
  expect(engine.requests.filter(({ method }) => method !== 'GET')).toEqual([]);
});

test('refuses arguments that are invalid for the command', async () => {
  await start();
  server.send('c1', { kind: 'UpdateNode', node: 'n1', role: 'king', setLabels: [], removeLabels: [] });
  await expect(completionOf('c1')).resolves.toMatchObject({
    outcome: 'REFUSED',
    failure: { code: 'INVALID_ARGUMENT' },
  });
});

test('no secret reaches journal, log or failure', async () => {
  const canaries = [
    'canary-without-a-form',
    'SWMTKN-1-canary0canary-secret',
    'SWMKEY-1-canarykey',
    'canary-to-unlock-with',
    Buffer.from('canary in base64').toString('base64'),
  ];
  const [formless = '', token = '', key = '', secretValue = '', padded = ''] = canaries;
  engine.responses['POST /swarm/join'] = (request, response) => {
    response.statusCode = 500;
    response.end(JSON.stringify({ message: `cannot join with ${JSON.stringify(request.body)}` }));
  };
  engine.responses['GET /swarm/unlockkey'] = { body: { UnlockKey: key } };
  engine.responses['GET /swarm'] = {
    body: { ID: 'c', Version: { Index: 1 }, Spec: {}, JoinTokens: { Worker: token, Manager: token } },
  };
  engine.responses['GET /nodes/'] = { body: node };
  engine.responses['GET /nodes/m1'] = {
    body: { ...node, ID: 'm1', ManagerStatus: { Addr: '10.0.0.1:2377' } },
  };
  await start();
  const join = {
    kind: 'JoinSwarm',
    remoteAddrs: ['10.0.0.1:2377'],
    listenAddr: '0.0.0.0',
    availability: 'active',
  };
  server.send('c1', { ...join, token: formless, cluster: 'c' });
  server.send('c2', { ...join, token, cluster: 'c' });
  await expect(completionOf('c1')).resolves.toMatchObject({
    outcome: 'FAILED',
    failure: { code: 'ENGINE_ERROR' },
  });
  await completionOf('c2');
  engine.responses['GET /info'] = {
    body: { ...inactiveInfo, Swarm: { ...inactiveInfo.Swarm, LocalNodeState: 'locked' } },
  };
  engine.responses['POST /swarm/unlock'] = (request, response) => {
    response.statusCode = 500;
    response.end(JSON.stringify({ message: `cannot unlock with ${JSON.stringify(request.body)}` }));
  };
  server.send('c3', { kind: 'UnlockSwarm', unlockKey: secretValue });
  await expect(completionOf('c3')).resolves.toMatchObject({ outcome: 'FAILED' });
  engine.responses['GET /info'] = {
    body: {
      ...inactiveInfo,
      Swarm: { ...inactiveInfo.Swarm, NodeID: 'm1', LocalNodeState: 'active', ControlAvailable: true },
    },
  };
  engine.responses['POST /secrets/create'] = (request, response) => {
    response.statusCode = 500;
    response.end(JSON.stringify({ message: `cannot create ${JSON.stringify(request.body)}` }));
  };
  server.send('c4', { kind: 'CreateSecret', name: 'password', value: padded, labels: [] });
  await expect(completionOf('c4')).resolves.toMatchObject({ outcome: 'FAILED' });
  server.send('r1', { kind: 'ReadUnlockKey', fresh: true });
  server.send('r2', { kind: 'ReadJoinToken', role: 'worker' });
  await expect(completionOf('r1')).resolves.toMatchObject({ result: { unlockKey: key } });
  await expect(completionOf('r2')).resolves.toMatchObject({ result: { token, address: '10.0.0.1:2377' } });
  const failures = server.completions().filter(({ outcome }) => outcome !== 'DONE');
  const output = [journalText(), lines.join(''), JSON.stringify(failures)].join('\n');
  for (const canary of canaries) expect(output).not.toContain(canary);
  expect(output).not.toContain('c2VjcmV0');
});

test('finishes the running command on stop and starts no other', async () => {
  const waiting: ServerResponse[] = [];
  engine.responses['GET /nodes/n1'] = { body: node };
  engine.responses['DELETE /nodes/n1'] = (_, response) => waiting.push(response);
  const agent = await start();
  server.send('c1', remove);
  server.send('c2', updateOf('b'));
  const call = await until(() => waiting[0], 'the call');
  await until(() => journalText().includes('"c2"'), 'both in the journal');
  const stopped = agent.stop(5000);
  call.end();
  await stopped;
  expect(server.completions().map(({ command }) => command)).toEqual(['c1']);
  expect(engine.requestsTo('POST /nodes/n1/update')).toHaveLength(0);
});

test('runs commands for different nodes in parallel, and those for one node or for the host sequentially', async () => {
  const calls: { what: string; end: () => void }[] = [];
  for (const id of ['n1', 'n2']) {
    engine.responses[`GET /nodes/${id}`] = { body: { ...node, ID: id } };
    engine.responses[`POST /nodes/${id}/update`] = (_, response) =>
      calls.push({ what: id, end: () => response.end() });
  }
  engine.responses['DELETE /nodes/n1'] = (_, response) =>
    calls.push({ what: 'remove n1', end: () => response.end() });
  engine.responses['POST /swarm/leave'] = (_, response) =>
    calls.push({ what: 'leave', end: () => response.end() });
  engine.responses['GET /info'] = {
    body: {
      ...inactiveInfo,
      Swarm: { ...inactiveInfo.Swarm, NodeID: 'n9', LocalNodeState: 'active' },
    },
  };
  await start();
  const begun = (count: number) => until(() => calls.length === count, `${count} calls`);
  server.send('c1', updateOf('a'));
  server.send('c2', { ...updateOf('a'), node: 'n2' });
  server.send('c3', remove);
  server.send('c4', { kind: 'LeaveSwarm', nodeId: 'n9', force: false });
  server.send('c5', { ...updateOf('b'), node: 'n2' });
  await begun(2);
  await until(() => journalText().includes('"c5"'), 'all in the journal');
  const whats = () => calls.map(({ what }) => what);
  expect(whats().sort()).toEqual(['n1', 'n2']);
  calls.find(({ what }) => what === 'n1')?.end();
  await begun(3);
  expect(whats()[2]).toBe('remove n1');
  calls[2]?.end();
  await completionOf('c3');
  // One of the host's own waits for all, and all later ones wait for it.
  expect(calls).toHaveLength(3);
  calls.find(({ what }) => what === 'n2')?.end();
  await begun(4);
  expect(whats()[3]).toBe('leave');
  calls[3]?.end();
  await begun(5);
  calls[4]?.end();
  await completionOf('c5');
});

test('reads a node after its event, and again if another event names it meanwhile', async () => {
  const streams: ServerResponse[] = [];
  engine.responses['GET /events'] = (_, response) => {
    response.flushHeaders();
    streams.push(response);
  };
  const reads: (() => void)[] = [];
  let version = 0;
  engine.responses['GET /nodes/n1'] = (_, response) => {
    version += 1;
    const body = JSON.stringify({ ...node, Version: { Index: version } });
    reads.push(() => response.end(body));
  };
  // Answered for what is only the beginning of an id.
  engine.responses['GET /nodes/n'] = { body: node };
  await start();
  await until(() => server.findReceived('report').length > 0, 'a report');
  const stream = await until(() => streams[0], 'a stream');
  const emitEvent = (id: string) =>
    stream.write(
      `${JSON.stringify({ Type: 'node', Action: 'update', Actor: { ID: id, Attributes: {} } })}\n`,
    );
  const notices = () =>
    server
      .findReceived('notice')
      .map(({ input }) => Object(input.input))
      .filter(({ gap }) => !gap);
  emitEvent('n1');
  await until(() => reads.length === 1, 'the first read');
  // It takes longer than a hint may wait.
  await until(() => notices().length === 1, 'the hint alone');
  expect(notices()[0]).toEqual({ nodes: ['n1'], gap: false, seen: [] });
  emitEvent('n1');
  emitEvent('n1');
  reads.shift()?.();
  await until(() => reads.length === 1, 'the second read');
  reads.shift()?.();
  await until(() => notices().length >= 3, 'both reads');
  emitEvent('n');
  await until(() => notices().some(({ nodes }) => nodes[0] === 'n'), 'the hint of the other');
  const versions = notices().flatMap((one) => one.seen.map((node: { Version: unknown }) => node.Version));
  expect(versions).toEqual([{ Index: 1 }, { Index: 2 }]);
  expect(notices().findLast(({ nodes }) => nodes[0] === 'n')).toMatchObject({ seen: [] });
});

test('ignores the event of its own write, but not that of another write', async () => {
  const streams: ServerResponse[] = [];
  engine.responses['GET /events'] = (_, response) => {
    response.flushHeaders();
    streams.push(response);
  };
  const emitEvent = () =>
    streams[0]?.write(
      `${JSON.stringify({ Type: 'node', Action: 'update', Actor: { ID: 'n1', Attributes: {} } })}\n`,
    );
  let version = 4;
  engine.responses['GET /nodes/n1'] = (_, response) =>
    response.end(JSON.stringify({ ...node, Version: { Index: version } }));
  engine.responses['POST /nodes/n1/update'] = (_, response) => {
    version += 1;
    emitEvent();
    response.end();
  };
  await start();
  await until(() => streams[0], 'a stream');
  server.send('c1', updateOf('a'));
  await expect(completionOf('c1')).resolves.toMatchObject({ seen: { Version: { Index: 5 } } });
  version += 1;
  emitEvent();
  const getObservedNodes = () =>
    server.findReceived('notice').flatMap(({ input }) => Object(input.input).seen);
  await until(() => getObservedNodes().length > 0, 'the node');
  expect(getObservedNodes()).toMatchObject([{ Version: { Index: 6 } }]);
  expect(engine.requestsTo('GET /nodes/n1')).toHaveLength(3);
});

test('updates a recently read node with that version, and reads it again if the version is stale or nothing would change', async () => {
  let version = 1;
  let labels: object = {};
  const calls: string[] = [];
  engine.responses['GET /nodes/n1'] = (_, response) => {
    calls.push('read');
    response.end(
      JSON.stringify({ ...node, Version: { Index: version }, Spec: { ...node.Spec, Labels: labels } }),
    );
  };
  engine.responses['POST /nodes/n1/update'] = ({ query, body }, response) => {
    const isLate = query.get('version') !== String(version);
    calls.push(isLate ? 'late' : 'written');
    if (isLate) {
      response.statusCode = 500;
      response.end(JSON.stringify({ message: 'rpc error: code = Unknown desc = update out of sequence' }));
      return;
    }
    version += 1;
    labels = Object(body).Labels;
    response.end();
  };
  await start();
  const callsOf = async (id: string, body: object): Promise<string[]> => {
    calls.length = 0;
    server.send(id, { ...updateOf(''), ...body });
    await expect(completionOf(id)).resolves.toMatchObject({
      outcome: 'DONE',
      seen: { Spec: { Labels: labels } },
    });
    return [...calls];
  };
  const set = (key: string) => ({ setLabels: [{ key, value: 'x' }] });
  expect(await callsOf('c1', set('a'))).toEqual(['read', 'written', 'read']);
  expect(await callsOf('c2', set('b'))).toEqual(['written', 'read']);
  // Somebody else writes.
  version += 1;
  labels = { ...labels, theirs: 'x' };
  expect(await callsOf('c3', set('c'))).toEqual(['late', 'read', 'written', 'read']);
  expect(labels).toEqual({ a: 'x', b: 'x', c: 'x', theirs: 'x' });
  expect(await callsOf('c4', set('c'))).toEqual(['read']);
  expect(await callsOf('c5', { ...set('c'), role: 'manager' })).toEqual(['read', 'written', 'read']);
});

test('turns node events into notices, and starts each stream with a gap', async () => {
  const streams: ServerResponse[] = [];
  engine.responses['GET /events'] = (_, response) => {
    response.flushHeaders();
    streams.push(response);
  };
  await start();
  await until(() => server.findReceived('report').length > 0, 'a report');
  const first = await until(() => streams[0], 'a stream');
  const event = (id: string) =>
    `${JSON.stringify({ Type: 'node', Action: 'update', Actor: { ID: id, Attributes: { name: 'ż' } } })}\n`;
  const bytes = Buffer.from(`${event('n1')}not json\n${event('n2')}`);
  for (const byte of bytes) first.write(Buffer.from([byte]));
  const notices = () => server.findReceived('notice').map(({ input }) => input.input);
  await until(
    () =>
      notices()
        .flatMap((notice) => Object(notice).nodes)
        .includes('n2'),
    'the notice',
  );
  expect(notices().flatMap((notice) => Object(notice).nodes)).toEqual(['n1', 'n2']);
  first.destroy();
  await until(() => notices().some((notice) => Object(notice).gap), 'the gap');
});
