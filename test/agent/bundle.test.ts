// Tests the built agent as it is installed on a host: a single file without node_modules.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type FakeEngine, startFakeEngine } from './fake-engine.ts';
import { type FakeServer, startFakeServer } from './fake-server.ts';
import { until } from './until.ts';

const built = fileURLToPath(new URL('../../dist/agent.cjs', import.meta.url));

let folder: string;
let server: FakeServer;
let engine: FakeEngine;
let children: ChildProcess[];
let output: string;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-bundle-'));
  mkdirSync(join(folder, 'host'));
  copyFileSync(built, join(folder, 'host', 'agent.cjs'));
  server = await startFakeServer(join(folder, 'server.sock'));
  engine = await startFakeEngine(join(folder, 'engine.sock'));
  children = [];
  output = '';
});

afterEach(async () => {
  for (const child of children) {
    if (child.exitCode !== null || child.signalCode !== null) continue;
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
  await server.close();
  await engine.close();
  rmSync(folder, { recursive: true });
});

function start(settings: Record<string, string>): ChildProcess {
  const child = spawn(process.execPath, [join(folder, 'host', 'agent.cjs')], {
    cwd: join(folder, 'host'),
    env: {
      SKEP_AGENT_STATE: join(folder, 'state'),
      SKEP_AGENT_DOCKER_SOCKET: engine.socketPath,
      ...settings,
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  child.stdout?.on('data', (data) => {
    output += data;
  });
  child.stderr?.on('data', (data) => {
    output += data;
  });
  children.push(child);
  return child;
}

test.each([
  [{}, 'SKEP_AGENT_SERVER: is missing; set it to the server’s URL, wss://…/agent'],
  [
    { SKEP_AGENT_SERVER: 'wss://server/agent', SKEP_AGENT_BINDING: 'perhaps' },
    'SKEP_AGENT_BINDING: Invalid option: expected one of "required"|"none"',
  ],
])('exits with an explanation on invalid settings: %o', async (settings, message) => {
  const [code] = await once(start(settings), 'close');
  expect(output).toBe(`skep-agent: ${message}\n`);
  expect(code).toBe(2);
});

test('enrols, attaches, reports, executes a command and shuts down cleanly as a single file', async () => {
  const child = start({
    SKEP_AGENT_SERVER: server.url,
    SKEP_AGENT_ENROLMENT: `skep_enr_e1.c2VjcmV0.${server.pin}`,
  });
  await until(() => server.findReceived('report').length > 0, `a report; it said ${output}`);
  expect(server.findReceived('report')[0]?.input).toMatchObject({
    input: { hostname: 'one', engine: { version: '28.5.2' } },
  });
  engine.responses['GET /containers/json'] = { body: [{ Id: 'c1', Names: ['/web'], Labels: null }] };
  server.send('c1', { kind: 'ReadContainers', endedTasks: [] });
  const [completion] = await until(
    () => server.completions().length > 0 && server.completions(),
    `a result; it said ${output}`,
  );
  expect(completion).toMatchObject({ command: 'c1', outcome: 'DONE' });
  child.kill('SIGTERM');
  const [code] = await once(child, 'exit');
  expect(code).toBe(0);
  expect(readdirSync(join(folder, 'host'))).toEqual(['agent.cjs']);
});

test('a DEBUG pattern that matches a library does not print engine requests', async () => {
  start({
    SKEP_AGENT_SERVER: server.url,
    SKEP_AGENT_ENROLMENT: `skep_enr_e1.c2VjcmV0.${server.pin}`,
    DEBUG: 'mod*',
  });
  await until(() => server.findReceived('report').length > 0 && output.includes('agent starts'), 'a report');
  expect(output).not.toContain(engine.socketPath);
});

test('keeps running when its log has no reader', async () => {
  const child = start({
    SKEP_AGENT_SERVER: server.url,
    SKEP_AGENT_ENROLMENT: `skep_enr_e1.c2VjcmV0.${server.pin}`,
  });
  await until(() => server.findReceived('commands').length > 0, `attached; it said ${output}`);
  child.stdout?.destroy();
  for (const id of ['c1', 'c2']) {
    server.send(id, { kind: 'LeaveSwarm', nodeId: '', force: false });
    await until(() => server.completions().some(({ command }) => command === id), `the result of ${id}`);
  }
  expect(child.exitCode).toBeNull();
});

test('allows one agent per state directory: a second one sends nothing to the server', async () => {
  const settings = {
    SKEP_AGENT_SERVER: server.url,
    SKEP_AGENT_ENROLMENT: `skep_enr_e1.c2VjcmV0.${server.pin}`,
  };
  start(settings);
  await until(() => server.findReceived('commands').length > 0, `attached; it said ${output}`);
  const second = start(settings);
  const [code] = await once(second, 'close');
  expect(code).toBe(1);
  expect(output).toContain('is in use by another agent');
  expect(server.findReceived('enrol')).toHaveLength(1);
  expect(server.findReceived('attach')).toHaveLength(1);
});

test('exits without connecting if its membership file is unreadable', async () => {
  mkdirSync(join(folder, 'state'));
  writeFileSync(join(folder, 'state', 'membership.json'), '{}');
  const [code] = await once(start({ SKEP_AGENT_SERVER: server.url }), 'close');
  expect(code).toBe(1);
  expect(output).toContain('membership.json is not valid');
  expect(server.inits).toEqual([]);
});

test('stays small', () => {
  const text = readFileSync(built, 'utf8');
  // Every host downloads the file and holds it in memory. scripts/build-agent.mjs lists the packages in it.
  expect(text.length).toBeLessThan(800_000);
  // These strings occur only in packages that the agent must not contain.
  const marks = ['BEGIN OPENSSH', 'grpc-accept-encoding', 'Reflect.getMetadata', 'GraphQLSchema'];
  expect(marks.filter((mark) => text.includes(mark))).toEqual([]);
});
