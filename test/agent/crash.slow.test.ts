// Kills the agent with SIGKILL in each state of a command: a started command is never repeated. It also stops the
// agent as a shutdown does, and keeps its files from growing.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { extractReleaseProgram, newestRelease } from '../support/releases.ts';
import { type FakeEngine, startFakeEngine } from './fake-engine.ts';
import { type FakeServer, startFakeServer } from './fake-server.ts';
import { until } from './until.ts';

vi.setConfig({ testTimeout: 90_000 });

const slow = 40_000;
const main = fileURLToPath(new URL('../../agent/main.ts', import.meta.url));
const node = {
  ID: 'n1',
  Version: { Index: 5 },
  Spec: { Role: 'worker', Availability: 'active', Labels: {} },
};
const remove = { kind: 'RemoveNode', node: 'n1', force: false };
const update = {
  kind: 'UpdateNode',
  node: 'n1',
  setLabels: [{ key: 'a', value: 'x' }],
  removeLabels: [],
};

let folder: string;
let server: FakeServer;
let engine: FakeEngine;
let children: ChildProcess[];

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-crash-'));
  server = await startFakeServer(join(folder, 'server.sock'));
  engine = await startFakeEngine(join(folder, 'engine.sock'));
  engine.responses['GET /nodes/n1'] = { body: node };
  children = [];
});

afterEach(async () => {
  await Promise.all(children.map((child) => end(child, 'SIGKILL')));
  await server.close();
  await engine.close();
  rmSync(folder, { recursive: true });
});

function start(program = ['--import', 'tsx', main]): ChildProcess {
  const child = spawn(process.execPath, [...program, '--state', join(folder, 'state')], {
    env: {
      ...process.env,
      RUNTIME_DIRECTORY: folder,
      SKEP_AGENT_SERVER: server.url,
      SKEP_AGENT_DOCKER_SOCKET: engine.socketPath,
      SKEP_AGENT_ENROLMENT: `skep_enr_e1.c2VjcmV0.${server.pin}`,
    },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  children.push(child);
  return child;
}

async function end(child: ChildProcess, signal: NodeJS.Signals): Promise<number | null> {
  if (child.exitCode !== null || child.signalCode !== null) return child.exitCode;
  const exit = once(child, 'exit');
  child.kill(signal);
  await exit;
  return child.exitCode;
}

const completionOf = (id: string) =>
  until(() => server.completions().find(({ command }) => command === id), `a result of ${id}`, slow);

test('killed while one command runs and one waits: the first is unknown, the second runs once', async () => {
  engine.responses['DELETE /nodes/n1'] = () => {};
  engine.responses['POST /nodes/n1/update'] = {};
  const child = start();
  server.send('c1', remove);
  server.send('c2', update);
  await until(() => engine.requestsTo('DELETE /nodes/n1').length === 1, 'the first call', slow);
  const journal = join(folder, 'state', 'journal.jsonl');
  await until(() => readFileSync(journal, 'utf8').includes('"c2"'), 'both in the journal');
  await end(child, 'SIGKILL');
  // The journal alone must know of it.
  server.forget('c1');
  start();
  await expect(completionOf('c1')).resolves.toMatchObject({
    outcome: 'UNKNOWN',
    failure: { code: 'INTERRUPTED' },
  });
  await expect(completionOf('c2')).resolves.toMatchObject({ outcome: 'DONE' });
  expect(engine.requestsTo('DELETE /nodes/n1')).toHaveLength(1);
  expect(engine.requestsTo('POST /nodes/n1/update')).toHaveLength(1);
});

test('killed during a call: the resent command is not started again', async () => {
  engine.responses['DELETE /nodes/n1'] = () => {};
  const child = start();
  server.send('c1', remove);
  await until(() => engine.requestsTo('DELETE /nodes/n1').length === 1, 'the call', slow);
  await end(child, 'SIGKILL');
  engine.responses['DELETE /nodes/n1'] = {};
  start();
  await expect(completionOf('c1')).resolves.toMatchObject({ outcome: 'UNKNOWN' });
  expect(engine.requestsTo('DELETE /nodes/n1')).toHaveLength(1);
});

test('killed with an unconfirmed result: it is sent, nothing is repeated, and SIGTERM exits with 0', async () => {
  engine.responses['DELETE /nodes/n1'] = {};
  server.mode.refuseComplete = true;
  const child = start();
  server.send('c1', remove);
  const journal = join(folder, 'state', 'journal.jsonl');
  await until(() => engine.requestsTo('DELETE /nodes/n1').length === 1, 'the call', slow);
  await until(() => readFileSync(journal, 'utf8').includes('"result"'), 'the result');
  await end(child, 'SIGKILL');
  server.mode.refuseComplete = false;
  server.forget('c1');
  const second = start();
  await expect(completionOf('c1')).resolves.toMatchObject({ outcome: 'DONE', result: { removed: true } });
  expect(engine.requestsTo('DELETE /nodes/n1')).toHaveLength(1);
  expect(await end(second, 'SIGTERM')).toBe(0);
});

const startConnected = async (): Promise<ChildProcess> => {
  const before = server.findReceived('commands').length;
  const child = start();
  await until(() => server.findReceived('commands').length > before, 'the agent listens', slow);
  return child;
};

test('the agent of the last release reads the journal, and repeats nothing', async () => {
  engine.responses['DELETE /nodes/n1'] = () => {};
  const child = start();
  server.send('c1', remove);
  await until(() => engine.requestsTo('DELETE /nodes/n1').length === 1, 'the call', slow);
  await end(child, 'SIGKILL');
  extractReleaseProgram(newestRelease, 'agent.cjs', folder);
  start([join(folder, 'agent.cjs')]);
  await expect(completionOf('c1')).resolves.toMatchObject({ outcome: 'UNKNOWN' });
  expect(engine.requestsTo('DELETE /nodes/n1')).toHaveLength(1);
});

test('a journal that cannot grow refuses other commands before those that free space', async () => {
  engine.responses['POST /nodes/n1/update'] = {};
  const { pid } = await startConnected();
  const { size } = statSync(join(folder, 'state', 'journal.jsonl'));
  execFileSync('prlimit', ['--pid', String(pid), `--fsize=${size}`]);
  const setLabels = Array.from({ length: 20 }, (_, index) => ({
    key: `k${index}`,
    value: 'x'.repeat(1_000),
  }));
  const outcomes: unknown[] = [];
  for (let index = 0; index < 15; index++) {
    server.send(`c${index}`, { ...update, setLabels });
    outcomes.push((await completionOf(`c${index}`)).outcome);
  }
  const doneCount = outcomes.indexOf('REFUSED');
  expect(doneCount).toBeGreaterThan(0);
  expect(engine.requestsTo('POST /nodes/n1/update')).toHaveLength(doneCount);
  expect((await completionOf('c14')).failure).toEqual({
    code: 'JOURNAL_FAILED',
    message: expect.stringContaining(`Check the disk that holds ${join(folder, 'state')}`),
  });
  // This one is larger than those that were refused.
  const volumes = Array.from({ length: 100 }, (_, index) => `${index}`.padEnd(250, 'v'));
  server.send('prune', { kind: 'FreeDisk', containers: [], images: [], volumes, buildCache: 'none' });
  await expect(completionOf('prune')).resolves.toMatchObject({ outcome: 'DONE' });
});

test('connects although it can rewrite neither its audit heads nor its membership', async () => {
  await end(await startConnected(), 'SIGKILL');
  appendFileSync(join(folder, 'state', 'heads.jsonl'), '{"seq":');
  for (const name of ['heads.jsonl', 'membership.json']) mkdirSync(join(folder, 'state', `${name}.new`));
  Object.assign(server.mode, { term: 2, signedTerm: 2 });
  await startConnected();
});

test('an ephemeral host leaves if it handles SIGTERM before SIGUSR2', async () => {
  server.mode.isEphemeral = true;
  const child = await startConnected();
  const exit = once(child, 'exit');
  child.kill('SIGTERM');
  // This does not yield, because the second signal must follow at once.
  while (!/^ShdPnd:\s+0+$/m.test(readFileSync(`/proc/${child.pid}/status`, 'utf8')));
  child.kill('SIGUSR2');
  expect(await exit).toEqual([0, null]);
  expect(server.findReceived('leave')).toHaveLength(2);
});

test('an ephemeral host leaves at SIGTERM only if the unit has marked a shutdown', async () => {
  server.mode.isEphemeral = true;
  expect(await end(await startConnected(), 'SIGTERM')).toBe(0);
  expect(server.findReceived('leave')).toEqual([]);
  const child = await startConnected();
  writeFileSync(join(folder, 'shutdown'), '');
  expect(await end(child, 'SIGTERM')).toBe(0);
  expect(server.findReceived('leave')).toHaveLength(2);
});
