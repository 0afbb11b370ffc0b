// On a host that was added without --allow, the commands of the first refusal are enough to make the change succeed.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createRequester } from '../../lab/client.ts';
import { createProcessPrefix } from '../../lab/engines/lab.ts';
import { type Machines, startMachines } from '../../lab/machines.ts';
import { at } from '../support/at.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { type InProcessServer, startInProcessServer } from '../support/in-process.ts';
import { createPerform } from '../support/perform.ts';
import { createService } from '../support/services.ts';
import { type CliRunResult, createCliRunner } from '../support/skep.ts';
import { until } from '../support/until.ts';

const stackFile = `services:
  app:
    image: bb:1
    cap_add: [NET_ADMIN]
    secrets: [token]
    volumes: ["/etc/localtime:/etc/localtime:ro"]
  proxy:
    image: bb:1
    volumes: ["/var/run/docker.sock:/var/run/docker.sock", "/srv/certs:/certs"]
secrets:
  token: { file: token }
`;

let dir: string;
let machines: Machines;
let server: InProcessServer;
let stopAgent = async (): Promise<void> => {};

const run = (key: string, line: string): Promise<CliRunResult> =>
  createCliRunner(dir, { SKEP_SERVER: server.url, SKEP_KEY: key })(line);

const runAsOwner = async (line: string): Promise<string> => {
  const { code, out, err } = await run(server.adminKey, line);
  expect(code, err).toBe(0);
  return out.trim();
};

const createOperatorKey = async (name: string, permissions: string[] = []): Promise<string> =>
  (await createPerform(server.url, server.adminKey)('createApiKey', { name, role: 'OPERATOR', permissions }))
    .payload.key;

const readHost = async (): Promise<any> =>
  (await createRequester(() => server.url, server.adminKey)('{ hosts { edges { node { status allow } } } }'))
    .hosts.edges[0]?.node;

/** Runs an install command as on a host without systemd, and waits until its agent has reported what it now allows. */
const paste = async (line: string): Promise<void> => {
  const allowedBefore = (await readHost())?.allow.length ?? 0;
  await stopAgent();
  const shell = spawn('sh', ['-c', line], {
    env: {
      PATH: process.env.PATH,
      SKEP_RUN: 'foreground',
      SKEP_AGENT_STATE: join(dir, 'agent'),
      SKEP_AGENT_SETTINGS: join(dir, 'agent.env'),
      SKEP_AGENT_DOCKER_SOCKET: at(machines.hosts, 0).socketPath,
      SKEP_AGENT_HOSTNAME: 'manager',
    },
    detached: true,
  });
  shell.stdout.resume();
  shell.stderr.resume();
  const closed = once(shell, 'close');
  stopAgent = async () => {
    if (shell.pid && shell.exitCode === null && shell.signalCode === null)
      process.kill(-shell.pid, 'SIGTERM');
    await closed;
  };
  await until(
    async () => {
      const host = await readHost();
      return host?.status === 'CONNECTED' && host.allow.length > allowedBefore;
    },
    'the agent has reported',
    60_000,
  );
};

const listHints = (text: string): string[] => text.split('\n').filter((line) => line.startsWith('Hint: '));

/** Runs the commands of a refusal that add permissions, as they are printed. */
const followHints = async (text: string): Promise<void> => {
  const commands = listHints(text)
    .filter((hint) => !hint.includes('skep stack approve'))
    .map((hint) => hint.replace(/^.*: skep /, ''));
  expect(commands, text).toEqual([
    expect.stringMatching(/^key update /),
    expect.stringMatching(/^host add /),
  ]);
  await paste(await runAsOwner(at(commands, 1)));
  await runAsOwner(at(commands, 0));
};

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'skep-'));
  writeFileSync(join(dir, 'stack.yml'), stackFile);
  writeFileSync(join(dir, 'token'), 'value');
  machines = await startMachines({
    engines: { kind: 'simulated', version: '28.5', speed: 1 },
    count: 1,
    prefix: createProcessPrefix('fr'),
  });
  const host = at(machines.hosts, 0);
  await createEngineApi(host).post('/swarm/init', { ListenAddr: '0.0.0.0', AdvertiseAddr: host.address });
  await createService(host, { name: 'vpn', container: { CapabilityAdd: ['CAP_NET_ADMIN'] } });
  server = await startInProcessServer({ dir, web: null, env: {} });
  await paste(await runAsOwner('host add'));
  await until(
    async () => (await run(server.adminKey, 'cluster adopt --name production')).code === 0,
    'the swarm is adopted',
  );
});

afterAll(async () => {
  await stopAgent();
  await server?.stop();
  await machines?.down();
  rmSync(dir, { recursive: true, force: true });
});

it('names what all steps of a fleet document lack', async () => {
  const document = {
    skepFleet: 1,
    cluster: 'production',
    nodes: [{ match: { name: '*' }, role: 'manager' }],
    services: [{ name: 'clock', image: 'bb:1', capabilitiesAdd: ['SYS_TIME'] }],
    stacks: [{ name: 'shop', files: ['stack.yml'] }],
  };
  writeFileSync(join(dir, 'fleet.json'), JSON.stringify(document));
  const { err } = await run(
    await createOperatorKey('fleet', ['fleet:apply']),
    `fleet apply ${dir}/fleet.json`,
  );
  for (const text of ['SYS_TIME', 'NET_ADMIN', 'docker.sock']) expect(err).toContain(text);
  expect(listHints(err)).toEqual([
    expect.stringContaining('skep stack approve shop -c '),
    expect.stringMatching(/,permission=secret:write,permission=service:engine$/),
    expect.stringMatching(/ --allow services:engine$/),
  ]);
});

it('is enough for a shell in a task with host access', async () => {
  const key = await createOperatorKey('support');
  await until(async () => / 1\/1 /.test(await runAsOwner('service ls')), 'vpn runs');
  const { err } = await run(key, 'exec vpn.1 sh');
  expect(err).toContain('CAP_NET_ADMIN');
  await followHints(err);
  // The request reaches the engine.
  expect((await run(key, 'exec vpn.1 sh')).err).toContain('this engine is simulated');
});

it('is enough for a stack, is shown by the dry run too, and takes nothing from the host', async () => {
  const key = await createOperatorKey('pipeline');
  const deploy = `stack deploy -c ${dir}/stack.yml --resolve-image never --detach shop`;
  const [planned, refused] = [await run(key, `${deploy} --dry-run`), await run(key, deploy)];
  for (const output of [planned.out, refused.err]) {
    for (const text of ['secret:write', 'NET_ADMIN', 'docker.sock', '/srv/certs', 'allow services:engine'])
      expect(output).toContain(text);
    expect(output).not.toContain('localtime');
  }
  expect(listHints(planned.out)).toEqual(listHints(refused.err));
  const allowedBefore = (await readHost()).allow;
  await followHints(refused.err);
  expect(await run(key, deploy)).toMatchObject({ code: 0 });
  const services = await createEngineApi(at(machines.hosts, 0)).get('/services');
  expect(services.map(({ Spec }: any) => Spec.Name).sort()).toEqual(['shop_app', 'shop_proxy', 'vpn']);
  expect((await readHost()).allow).toEqual(expect.arrayContaining(allowedBefore));
});
