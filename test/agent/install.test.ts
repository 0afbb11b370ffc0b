// One line on a host: it downloads the agent from the server that it pins, enrols the host and starts the agent.
import { type ChildProcess, spawn } from 'node:child_process';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type SecureApp, startSecureApp } from '../support/secure-app.ts';
import { until } from '../support/until.ts';
import { type EngineDouble, startEngineDouble } from './engine-double.ts';

let folder: string;
let server: SecureApp;
let engine: EngineDouble;
const shells: ChildProcess[] = [];

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-install-'));
  server = await startSecureApp(folder, { SKEP_TLS: 'self-signed', SKEP_LOG_LEVEL: 'debug' });
  engine = await startEngineDouble(join(folder, 'engine.sock'));
});

afterAll(async () => {
  // With all that it started.
  for (const { pid = 0, exitCode, signalCode } of shells)
    if (exitCode === null && signalCode === null) process.kill(-pid, 'SIGKILL');
  await server.app.close();
  await engine.close();
  rmSync(folder, { recursive: true });
});

const add = async (input = ''): Promise<string> => {
  const { createEnrolment } = await server.ask(
    `mutation { createEnrolment(input: { ${input} }) { installCommand } }`,
  );
  return createEnrolment.installCommand;
};

/** Starts the agent that a line installed each time that it ends, as systemd does. */
const supervise = (host: string): string =>
  `while [ -d '${folder}' ]; do node --env-file='${join(folder, `${host}.env`)}' '${join(folder, host, 'bin/agent.cjs')}'; sleep 0.2; done`;

/** Pastes the line on a host of its own, where it leaves the agent in the foreground. */
const paste = (line: string, host: string): { said(): string; ended: Promise<unknown>; stop(): void } => {
  let said = '';
  const shell = spawn('sh', ['-c', line], {
    env: {
      PATH: process.env.PATH,
      SKEP_RUN: 'foreground',
      SKEP_AGENT_STATE: join(folder, host),
      SKEP_AGENT_SETTINGS: join(folder, `${host}.env`),
      SKEP_AGENT_DOCKER_SOCKET: engine.socketPath,
      SKEP_AGENT_HOSTNAME: host,
    },
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  shells.push(shell);
  for (const stream of [shell.stdout, shell.stderr])
    stream.on('data', (text: Buffer) => {
      said += text.toString();
    });
  const ended = new Promise((resolve) => shell.once('close', resolve));
  return { said: () => said, ended, stop: () => process.kill(-(shell.pid ?? 0), 'SIGTERM') };
};

const hosts = async (): Promise<{ id: string; name: string; status: string }[]> => {
  const { hosts: page } = await server.ask('{ hosts { edges { node { id name status } } } }');
  return page.edges.map(({ node }: { node: { id: string; name: string; status: string } }) => node);
};

test('the line installs the agent, and pasted again it updates it and keeps its identity', async () => {
  const line = await add('name: "first"');
  const first = paste(line, 'first');
  await until(async () => (await hosts())[0]?.status === 'CONNECTED', 'the host is connected', 30_000).catch(
    (error) => Promise.reject(new Error(first.said(), { cause: error })),
  );
  const before = await hosts();
  expect(readFileSync(join(folder, 'first.env'), 'utf8')).toContain('SKEP_AGENT_ALLOW=default,services\n');
  first.stop();
  await first.ended;
  await until(async () => (await hosts())[0]?.status === 'DISCONNECTED', 'it is gone');

  const again = paste(line, 'first');
  await until(async () => (await hosts())[0]?.status === 'CONNECTED', 'the host is connected again', 30_000);
  expect((await hosts()).map(({ name }) => name)).toEqual(before.map(({ name }) => name));
  again.stop();
  await again.ended;
  const secret = /SKEP_ENROL=(\S+)/.exec(line)?.[1] ?? '';
  for (const file of ['server.log', 'first.env'])
    expect(readFileSync(join(folder, file), 'utf8')).not.toContain(secret.split('.')[1]);
});

test('a server with another key is not trusted, and nothing is installed', async () => {
  const line = (await add()).replace(/sha256\/\/\S+/, `sha256//${'A'.repeat(43)}=`);
  const refused = paste(line, 'second');
  await refused.ended;
  expect(refused.said()).toMatch(/pinned public key/i);
  expect(existsSync(join(folder, 'second'))).toBe(false);
});

test('a host of another server stays with it', async () => {
  mkdirSync(join(folder, 'elsewhere'));
  writeFileSync(
    join(folder, 'elsewhere/membership.json'),
    JSON.stringify({ host: 'host_1', serverKey: 'AAAA' }),
  );
  const refused = paste(await add(), 'elsewhere');
  expect(await refused.ended).toBe(1);
  expect(refused.said()).toContain('belongs to another Skep server');
});

const update = async (input = ''): Promise<Record<string, any>> =>
  (
    await server.ask(
      `mutation { updateAgents(input: { ${input} reason: "a new release" }) { state failure { code message } targets { name state failure { message } } } }`,
    )
  ).updateAgents;

test('an agent is updated by the server only where the host allows it, and is back with the new program', async () => {
  const statusOf = async (name: string): Promise<string | undefined> =>
    (await hosts()).find((host) => host.name === name)?.status;
  const first = paste(await add(), 'first');
  await until(async () => (await statusOf('first')) === 'CONNECTED', 'the host is connected', 30_000);
  expect(await update()).toMatchObject({ state: 'REFUSED', failure: { code: 'NOT_ALLOWED' } });
  first.stop();
  await first.ended;

  // The same host, by a line that allows more.
  const second = paste(await add('allow: ["update"]'), 'first');
  await until(() => second.said().includes('attached to the server'), 'it is connected again', 30_000);
  expect(readFileSync(join(folder, 'first.env'), 'utf8')).toContain(
    'SKEP_AGENT_ALLOW=default,services,update\n',
  );
  second.stop();
  await second.ended;
  await until(async () => (await statusOf('first')) === 'DISCONNECTED', 'it is gone');
  const { id } = (await hosts())[0] ?? {};
  expect(await update(`hosts: ["${id}"],`)).toMatchObject({ failure: { code: 'HOST_OFFLINE' } });
  const program = join(folder, 'first/bin/agent.cjs');
  const current = readFileSync(program);
  appendFileSync(program, '\n// An older one.\n');
  const supervised = paste(supervise('first'), 'first');
  await until(async () => (await statusOf('first')) === 'CONNECTED', 'it is supervised', 30_000);
  const updated = await update();
  expect(updated, JSON.stringify(updated)).toMatchObject({
    state: 'SUCCEEDED',
    targets: [{ name: 'first', state: 'SUCCEEDED' }],
  });
  expect(readFileSync(program).equals(current)).toBe(true);
  expect(supervised.said().match(/agent starts/g)).toHaveLength(2);
  // Nothing to do.
  expect(await update()).toMatchObject({ state: 'SUCCEEDED' });
  expect(supervised.said().match(/agent starts/g)).toHaveLength(2);
  const { operations } = await server.ask('{ operations(first: 1) { edges { node { action reason } } } }');
  expect(operations.edges[0].node).toEqual({ action: 'updateAgents', reason: 'a new release' });
});
