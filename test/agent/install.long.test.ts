// The one-line install command downloads the agent from the pinned server, enrols the host and starts the
// agent.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { reservePort } from '../../lab/processes.ts';
import { type SecureApp, startSecureApp } from '../support/secure-app.ts';
import { until } from '../support/until.ts';
import { type FakeEngine, inactiveInfo, startFakeEngine } from './fake-engine.ts';

let folder: string;
let server: SecureApp;
let engine: FakeEngine;
/** This server, and one that would take over. */
let serverUrls: string[];
const ownEngines = new Map<string, FakeEngine>();
const shells: ChildProcess[] = [];

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-install-'));
  const port = await reservePort();
  serverUrls = [port, await reservePort()].map((each) => `wss://127.0.0.1:${each}/agent`);
  server = await startSecureApp(folder, {
    SKEP_TLS: 'self-signed',
    SKEP_LOG_LEVEL: 'debug',
    SKEP_PORT: String(port),
    SKEP_AGENT_URL: serverUrls.toReversed().join(),
  });
  engine = await startFakeEngine(join(folder, 'engine.sock'));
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
  const { createEnrolment } = await server.graphql(
    `mutation { createEnrolment(input: { ${input} }) { installCommand } }`,
  );
  return createEnrolment.installCommand;
};

/** Starts the agent that a line installed each time that it ends, as systemd does. */
const supervise = (host: string): string =>
  `while [ -d '${folder}' ]; do node --env-file='${join(folder, `${host}.env`)}' '${join(folder, host, 'bin/agent.cjs')}'; sleep 0.2; done`;

/** Pastes the line on a host of its own, where it leaves the agent in the foreground. */
const paste = (line: string, host: string): { said(): string; ended: Promise<unknown>; stop(): void } => {
  let output = '';
  const shell = spawn('sh', ['-c', line], {
    env: {
      PATH: process.env.PATH,
      SKEP_RUN: 'foreground',
      SKEP_AGENT_STATE: join(folder, host),
      SKEP_AGENT_SETTINGS: join(folder, `${host}.env`),
      SKEP_AGENT_DOCKER_SOCKET: (ownEngines.get(host) ?? engine).socketPath,
      SKEP_AGENT_HOSTNAME: host,
    },
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  shells.push(shell);
  for (const stream of [shell.stdout, shell.stderr])
    stream.on('data', (text: Buffer) => {
      output += text.toString();
    });
  const ended = new Promise((resolve) => shell.once('close', resolve));
  return { said: () => output, ended, stop: () => process.kill(-(shell.pid ?? 0), 'SIGTERM') };
};

const hosts = async (): Promise<{ id: string; name: string; status: string }[]> => {
  const { hosts: page } = await server.graphql('{ hosts { edges { node { id name status } } } }');
  return page.edges.map(({ node }: { node: { id: string; name: string; status: string } }) => node);
};

test('installs the agent, and when run again updates it and keeps its identity', async () => {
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
  expect(await refused.ended).toBe(1);
  expect(refused.said()).toMatch(/pinned public key/i);
  expect(existsSync(join(folder, 'second'))).toBe(false);
});

test('fails on a truncated script, and leaves the shell open', async () => {
  const line = await add();
  const download = paste(/curl [^|]*/.exec(line)?.[0] ?? '', 'download');
  expect(await download.ended).toBe(0);
  const script = download.said();
  const responses: Record<string, (response: ServerResponse) => void> = {
    error: (response) => response.writeHead(502).end(),
    redirect: (response) => response.writeHead(307, { location: '/error' }).end(),
    empty: (response) => response.end(),
    reset: (response) => response.destroy(),
  };
  for (const length of [1, 5, script.indexOf('# Installs') + 5, script.lastIndexOf('main')])
    responses[`truncated-${length}`] = (response) => response.end(script.slice(0, length));
  const proxy = createServer((request, response) => responses[request.url?.slice(1) ?? '']?.(response));
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  const { port } = proxy.address() as AddressInfo;

  for (const name of Object.keys(responses)) {
    const broken = line
      .replace('--retry 8', '--retry 0')
      .replace(/https:\S+/, `http://127.0.0.1:${port}/${name}`);
    const shell = paste(`${broken}; echo "status $?"; bash -ec '${broken}'; echo "status $?"`, 'broken');
    await shell.ended;
    expect(shell.said().match(/^status [1-9]/gm), `${name}: ${shell.said()}`).toHaveLength(2);
  }
  expect(existsSync(join(folder, 'broken'))).toBe(false);
});

test('waits for a server that refuses connections, for the script and again for the agent', async () => {
  const line = await add();
  const download = paste(/curl [^|]*/.exec(line)?.[0] ?? '', 'download');
  await download.ended;
  const [scriptPort, agentPort] = [await reservePort(), await reservePort()];
  const script = download.said().replace(/^install_url=.*/m, `install_url=http://127.0.0.1:${agentPort}`);
  const serve = (port: number, body: string | Buffer): void => {
    const late = createServer((_, response) => response.end(body)).listen(port, '127.0.0.1');
    onTestFinished(() => void late.close());
  };
  // Without a secret, the line ends after its downloads.
  const shell = paste(
    line.replace(/https:\S+/, `http://127.0.0.1:${scriptPort}`).replace(/SKEP_ENROL=\S+/, ''),
    'patient',
  );
  await until(() => shell.said().includes(`port ${scriptPort}`), 'the script was refused');
  serve(scriptPort, script);
  await until(() => shell.said().includes(`port ${agentPort}`), 'the agent was refused', 60_000);
  serve(agentPort, readFileSync(new URL('../../dist/agent.cjs', import.meta.url)));
  await shell.ended;
  expect(shell.said()).toContain('This host is not enrolled yet');
  expect(existsSync(join(folder, 'patient/bin/agent.cjs'))).toBe(true);
});

test('reports a missing Docker CLI before any download', async () => {
  const path = join(folder, 'path-without-docker');
  mkdirSync(path);
  for (const name of ['sh', 'curl'])
    symlinkSync(execFileSync('which', [name], { encoding: 'utf8' }).trim(), join(path, name));
  writeFileSync(join(path, 'id'), '#!/bin/sh\necho 0\n', { mode: 0o755 });
  const refused = paste(`export PATH=${path} SKEP_RUN=container; ${await add()}`, 'no-cli');
  expect(await refused.ended).toBe(1);
  expect(refused.said()).toMatch(/^skep: The docker command was not found.*Install the Docker CLI.*\n$/);
});

test('leaves a host that belongs to another server unchanged', async () => {
  // systemd links the state folder in this way.
  const target = join(folder, 'private/elsewhere');
  mkdirSync(target, { recursive: true });
  symlinkSync(target, join(folder, 'elsewhere'));
  writeFileSync(
    join(folder, 'elsewhere/membership.json'),
    JSON.stringify({ host: 'host_1', serverKey: 'AAAA' }),
  );
  const refused = paste(await add(), 'elsewhere');
  expect(await refused.ended).toBe(1);
  expect(refused.said()).toContain('belongs to another Skep server');
  expect(refused.said()).toContain(`delete ${realpathSync(target)} and`);
});

test('does not advise deleting a state folder whose server it cannot read', async () => {
  mkdirSync(join(folder, 'unreadable/membership.json'), { recursive: true });
  const refused = paste(await add(), 'unreadable');
  expect(await refused.ended).toBe(1);
  expect(refused.said()).toMatch(/EISDIR.*Cannot read which server this host belongs to/s);
  expect(refused.said()).not.toContain('delete');
});

const update = async (input = ''): Promise<Record<string, any>> =>
  (
    await server.graphql(
      `mutation { updateAgents(input: { ${input} reason: "a new release" }) { state failure { code message } targets { name state failure { message } } } }`,
    )
  ).updateAgents;

test('the server updates an agent only if the host allows it, and the agent reconnects with the new program', async () => {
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
  const { operations } = await server.graphql(
    '{ operations(first: 1) { edges { node { action reason } } } }',
  );
  expect(operations.edges[0].node).toEqual({ action: 'updateAgents', reason: 'a new release' });
});

/** Runs the line until the server has accepted the agent, and `whileConnected` has ended. Then stops the agent. */
const install = async (
  line: string,
  host: string,
  whileConnected?: () => Promise<unknown>,
): Promise<{ output: string; settings: string }> => {
  const shell = paste(line, host);
  await until(() => shell.said().includes('attached to the server'), 'the agent is connected', 30_000).catch(
    (error) => Promise.reject(new Error(shell.said(), { cause: error })),
  );
  await whileConnected?.();
  shell.stop();
  await shell.ended;
  return { output: shell.said(), settings: readFileSync(join(folder, `${host}.env`), 'utf8') };
};

/** Adds a host with an engine of its own, and leaves its agent stopped. @returns its settings */
const addHost = async (host: string): Promise<string> => {
  const own = await startFakeEngine(join(folder, `${host}.sock`));
  own.responses['GET /info'] = { body: { ...inactiveInfo, ID: `ENGINE:${host}` } };
  ownEngines.set(host, own);
  onTestFinished(own.close);
  return (await install(await add(), host)).settings;
};

const replaceSetting = (host: string, name: string, value: string): void => {
  const path = join(folder, `${host}.env`);
  writeFileSync(path, readFileSync(path, 'utf8').replace(new RegExp(`^${name}=.*`, 'm'), `${name}=${value}`));
};

test('sets the addresses of all servers, and keeps those that the operator added', async () => {
  const [own, other] = serverUrls;
  expect(await addHost('addresses')).toContain(`SKEP_AGENT_SERVER=${own},${other}\n`);
  replaceSetting('addresses', 'SKEP_AGENT_SERVER', `"${own?.replace('/agent', '')}, wss://[::1]:1/agent"`);
  const { output, settings } = await install(await add(), 'addresses');
  expect(settings).toContain(`SKEP_AGENT_SERVER=${own},${other},wss://[::1]:1/agent\n`);
  expect(output).toContain('Keeping wss://[::1]:1/agent in SKEP_AGENT_SERVER');
});

test('a host that lacks the address of a server is a problem until it has it', async () => {
  const failoverProblems = async (): Promise<{ cause: string }[]> =>
    (await server.graphql('{ problems { kind cause } }')).problems.filter(
      ({ kind }: { kind: string }) => kind === 'NO_FAILOVER',
    );
  await addHost('failover');
  replaceSetting('failover', 'SKEP_AGENT_SERVER', serverUrls[0] ?? '');
  const agent = paste(
    `node --env-file='${folder}/failover.env' '${folder}/failover/bin/agent.cjs'`,
    'failover',
  );
  const problem = await until(async () => (await failoverProblems())[0], 'the problem is listed');
  expect(problem.cause).toContain(`lacks ${serverUrls[1]},`);
  agent.stop();
  await agent.ended;

  const repaired = paste(await add(), 'failover');
  await until(() => repaired.said().includes('attached to the server'), 'the agent is connected', 30_000);
  await until(async () => (await failoverProblems()).length === 0, 'the problem has ended');
  repaired.stop();
  await repaired.ended;
});

test('allow adds to the permissions of a host, and accepts comma-separated lists', async () => {
  await addHost('added');
  replaceSetting('added', 'SKEP_AGENT_ALLOW', 'reads,update');
  const { output, settings } = await install(
    await add('allow: ["Exec, services:engine", "update"]'),
    'added',
  );
  expect(settings).toContain('SKEP_AGENT_ALLOW=reads,update,exec,services:engine\n');
  expect(output).toContain('This host allows: reads,update,exec,services:engine');
  await expect(add('allow: ["update,root"]')).rejects.toThrow('use services, services:privileged,');
});

test('SKEP_ALLOW replaces the permissions of a host, and prints the previous ones', async () => {
  await addHost('replaced');
  replaceSetting('replaced', 'SKEP_AGENT_ALLOW', 'default,update,exec');
  const { output, settings } = await install(`export SKEP_ALLOW=default; ${await add()}`, 'replaced');
  expect(settings).toContain('SKEP_AGENT_ALLOW=default\n');
  expect(output).toContain('This host allowed: default,update,exec');
});

test('a preset widens or narrows what an enrolled host allows, and keeps its identity', async () => {
  await addHost('preset');
  const readIds = async (): Promise<string[]> => (await hosts()).map(({ id }) => id);
  const ids = await readIds();
  const readAllowed = async (): Promise<string[]> =>
    (await server.graphql('{ host(id: "preset") { allow } }')).host.allow;
  const applyPreset = async (preset: string): Promise<string[]> => {
    const before = String(await readAllowed());
    // The agent sends its report only after it has connected.
    await install(await add(`allow: ["${preset}"]`), 'preset', () =>
      until(async () => String(await readAllowed()) !== before, 'the server has the new report'),
    );
    return readAllowed();
  };
  expect(await applyPreset('full')).toEqual(expect.arrayContaining(['services:engine', 'RunInTask']));
  expect(await applyPreset('read-only')).not.toContain('UpdateService');
  const restricted = await applyPreset('restricted');
  expect(restricted).toContain('UpdateService');
  expect(restricted).not.toContain('services:privileged');
  expect(await readIds()).toEqual(ids);
});

test('removes the setting of a CA file that no longer exists', async () => {
  await addHost('moved');
  appendFileSync(join(folder, 'moved.env'), `SKEP_AGENT_CA_FILE=${join(folder, 'moved/ca.pem')}\n`);
  const { output, settings } = await install(await add(), 'moved');
  expect(settings).not.toContain('SKEP_AGENT_CA_FILE');
  expect(output).toContain('Removing SKEP_AGENT_CA_FILE');
});

test('a proxy variable replaces its saved value, keeps it when unset, and removes it when empty', async () => {
  await addHost('proxied');
  appendFileSync(join(folder, 'proxied.env'), 'HTTPS_PROXY=http://127.0.0.1:1\nNO_PROXY=example.org\n');
  // The agent never uses a proxy for loopback, and this file makes curl do the same.
  writeFileSync(join(folder, '.curlrc'), 'noproxy = 127.0.0.1\n');
  const line = await add();
  const changed = await install(
    `export CURL_HOME=${folder} https_proxy=http://127.0.0.1:2; ${line}`,
    'proxied',
  );
  expect(changed.settings.match(/^.*_PROXY=.*/gm)?.sort()).toEqual([
    'HTTPS_PROXY=http://127.0.0.1:2',
    'NO_PROXY=example.org',
  ]);
  const cleared = await install(`export HTTPS_PROXY=; ${line}`, 'proxied');
  expect(cleared.settings.match(/^.*_PROXY=.*/gm)).toEqual(['NO_PROXY=example.org']);
  expect(cleared.output).toContain('Removing HTTPS_PROXY');
});
