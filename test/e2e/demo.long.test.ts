// Runs `npm run demo` as a user does, and checks its output, its files, its commands and its cleanup.
import { execFile, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { createRequester, type GraphQLRequester } from '../../lab/client.ts';
import { callEngine } from '../../lab/engines/engine-http.ts';
import { getNetnsPath, netnsFolder } from '../../lab/engines/net-namespaces.ts';
import { isRunning, listNetnsProcesses, type ProcessIdentity } from '../../lab/engines/processes.ts';
import { permissions } from '../../shared/permissions.ts';
import { type Demo, startDemo } from '../support/demo.ts';
import { engines, enginesLabel } from '../support/engines.ts';
import { until } from '../support/until.ts';

const isLinux = process.platform === 'linux';
const asUser = async (command: string): Promise<Record<string, any>> => {
  const { stdout } = await promisify(execFile)('sh', ['-c', command]);
  return JSON.parse(stdout);
};

const isClosed = (url: string): Promise<boolean> =>
  fetch(url).then(
    () => false,
    () => true,
  );

/** Checks the printed link and account, and that the server allows the dashboard's origin. */
const signInToDashboard = async (demo: Demo): Promise<void> => {
  const { url, name, password } = demo.dashboard();
  const { origin } = new URL(url);
  expect(await (await fetch(`${url}config.js`)).text()).toContain(demo.json().console);
  const preflight = await fetch(demo.json().url, { method: 'OPTIONS', headers: { origin } });
  expect(preflight.headers.get('access-control-allow-origin')).toBe(origin);
  const session = await fetch(`${demo.json().console}/session`, {
    method: 'POST',
    headers: { origin: demo.json().console, 'content-type': 'application/json' },
    body: JSON.stringify({ name, password }),
  });
  expect(session.status).toBe(200);
};

const expectUsage = (graphql: GraphQLRequester): Promise<boolean> =>
  until(
    async () => {
      const { hosts } = await graphql(
        '{ hosts { edges { node { usage { cpuPercent memoryUsedBytes diskUsedBytes } } } } }',
      );
      return hosts.edges.every(
        ({ node: { usage } }: any) => usage && Object.values<number>(usage).every((value) => value > 0),
      );
    },
    'every host reports its CPU, memory and disk',
    30_000,
  );

/** The agents of simulated machines run inside the demo's process. */
const countChildren = (hostCount: number): number => 1 + (engines.kind === 'real' ? hostCount : 0);

let data: string;
let running: Demo[] = [];

const start = (args: readonly string[], env: NodeJS.ProcessEnv = {}): Demo => {
  const demo = startDemo(data, args, { SKEP_ENGINES: process.env.SKEP_ENGINES ?? 'simulated', ...env });
  running.push(demo);
  return demo;
};

/** Everything on this machine that is a demo's: processes, and what its names stand for. */
type Traces = { prefix: string; folder: string; processes: ProcessIdentity[] };

const tracesOf = async (demo: Demo): Promise<Traces> => {
  const { hosts, engines: kind } = demo.json();
  const folder = dirname((hosts[0]?.dockerHost ?? '').replace('unix://', ''));
  // A real engine's socket is /run/skep/PREFIX/INDEX/docker.sock, and its network namespace is PREFIX and INDEX.
  const prefix = basename(kind === 'real' ? dirname(folder) : folder);
  const networks = kind === 'real' ? hosts.map((_, at) => getNetnsPath(`${prefix}${at + 1}`)) : [];
  const inside = await Promise.all(networks.map((path) => listNetnsProcesses(statSync(path).ino)));
  return {
    prefix,
    folder,
    processes: [...(isLinux ? await demo.children() : []), ...inside.flat()],
  };
};

const stillRunning = async ({ processes }: Traces): Promise<ProcessIdentity[]> => {
  const states = await Promise.all(processes.map(isRunning));
  return processes.filter((_, at) => states[at]);
};

const leftOnDisk = ({ prefix, folder }: Traces): string[] => {
  const named = (path: string): string[] =>
    existsSync(path)
      ? readdirSync(path)
          .filter((name) => name.replace(/(\d+|sw)$/, '') === prefix)
          .map((name) => join(path, name))
      : [];
  const mounts = isLinux
    ? readFileSync('/proc/self/mounts', 'utf8')
        .split('\n')
        .filter((line) => line.includes(`/${prefix}1`) || line.includes(`/${prefix}/`))
    : [];
  return [
    ...named(netnsFolder),
    ...named('/run/skep'),
    ...named('/sys/fs/cgroup'),
    ...mounts,
    ...(existsSync(folder) ? [folder] : []),
  ];
};

beforeAll(() => {
  data = mkdtempSync(join(tmpdir(), 'skep-demo-'));
});
afterEach(async () => {
  for (const demo of running) await demo.end('SIGTERM');
  running = [];
});
afterAll(() => rmSync(data, { recursive: true, force: true }));

describe(`npm run demo on ${enginesLabel}`, () => {
  /** What the demo that was killed left, for the next test. */
  let killed: Traces;

  it('runs the main scenario and prints a console link and working commands; kill -9 also ends its server and agents', {
    timeout: 300_000,
  }, async () => {
    const demo = start([]);
    await demo.ready();
    const output = demo.output();
    expect(output).toContain(
      engines.kind === 'real' ? ' REAL Docker Engines ' : 'engines: SIMULATED, not real Docker Engines: ',
    );
    expect(output).toContain('Create a swarm on web-1');
    expect(output).toContain('Try to demote web-2 (refused: NO_FAULT_TOLERANCE)');
    expect(output).toContain('Drain web-2 gracefully');
    const lines = output.trimEnd().split('\n');
    expect(lines.length).toBeLessThanOrEqual(30);
    const printed = /^ +(http\S+#ticket=\S+)$/m.exec(output)?.[1] ?? '';
    const [next, joinSpare, powerOff, newLink = ''] = lines
      .slice(-4)
      .map((line) => line.trim().split(/ {2,}/)[0]);
    expect([next, joinSpare, powerOff]).toEqual([
      'skep problems',
      'skep swarm join --host web-4',
      'demo-power off web-3',
    ]);
    expect(output).toMatch(/managers: 3, 1 can fail/);
    expect(output).toContain('none was changed');
    expect(output).not.toContain(demo.json().adminKey);

    const signIn = async (link: string): Promise<number> => {
      const { console: address } = demo.json();
      expect(link.startsWith(`${address}/#ticket=skep_ticket_`)).toBe(true);
      const { status } = await fetch(`${address}/session`, {
        method: 'POST',
        headers: { origin: address, 'content-type': 'application/json' },
        body: JSON.stringify({ ticket: link.split('#ticket=')[1] }),
      });
      return status;
    };
    expect(await signIn(printed)).toBe(200);
    expect(await signIn(printed)).toBe(401);
    expect(await signIn((await demo.run(newLink)).trim())).toBe(200);
    expect(readFileSync(join(data, 'demo.json'), 'utf8')).not.toContain('ticket');

    const dashboard = demo.dashboard();
    await signInToDashboard(demo);

    const commands = demo.commands();
    const { data: another } = await asUser(commands.link);
    expect(await signIn(another.createSignInLink.link)).toBe(200);
    const listed = await asUser(commands.query);
    const names = ['web-1', 'web-2', 'web-3'];
    expect(listed.data.nodes.edges.map(({ node }: any) => node.hostname).sort()).toEqual(names);
    const graphql = createRequester(() => demo.json().url, demo.json().adminKey);
    const { hosts } = await graphql('{ hosts { edges { node { name } } } }');
    expect(hosts.edges.map(({ node }: any) => node.name).sort()).toEqual([...names, 'web-4']);
    await expectUsage(graphql);
    const { preflight } = await graphql(
      'mutation { preflight(input: { cluster: "demo", hosts: [{ host: "web-4" }] }) { readiness { findings { message } } } }',
    );
    expect(preflight.readiness.findings).toEqual([]);
    expect((await asUser(commands.mutation)).data.updateNodeLabels).toEqual({
      state: 'SUCCEEDED',
      failure: null,
    });
    const curl = spawn('sh', ['-c', `exec ${commands.subscription}`], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    try {
      let commandOutput = '';
      curl.stdout.setEncoding('utf8').on('data', (text: string) => {
        commandOutput += text;
      });
      await until(
        () => commandOutput.includes('labels.pasted'),
        'the subscription tells of the label',
        30_000,
      );
      // The scenario too: it begins at a cursor from before.
      expect(commandOutput).toContain('labels.zone');
    } finally {
      curl.kill();
    }

    // It ends with 7 while something is wrong.
    const problemsOutput = await demo.run(`${next} || test $? = 7`);
    expect(problemsOutput).toContain('shop has 0 of 2 tasks');
    expect(problemsOutput).toContain('relabel after disk swap');
    expect(await demo.run('skep audit --node web-2')).toContain('do we need three?');
    await demo.run(/^ +(skep node update .*)$/m.exec(problemsOutput)?.[1] ?? '');
    await until(
      async () => !(await demo.run('skep problems || test $? = 7')).includes('shop'),
      'the command that it names has fixed it',
      30_000,
    );
    await until(
      async () => (await demo.run('skep service logs shop')).includes('the shop is open'),
      'the service has logs',
      30_000,
    );

    killed = await tracesOf(demo);
    const children = isLinux ? await demo.children() : [];
    if (isLinux) expect(children).toHaveLength(countChildren(4));
    await demo.end('SIGKILL');
    await until(
      async () => (await stillRunning({ ...killed, processes: children })).length === 0,
      'the server and the agents end after the demo was killed',
    );
    await until(() => isClosed(dashboard.url), 'the dashboard ends too');
  });

  it('cleans up at start, writes demo.json, stops before forming a swarm with --idle, and leaves nothing after SIGINT', {
    timeout: 300_000,
  }, async () => {
    const demo = start(['--idle']);
    await demo.ready();
    expect(leftOnDisk(killed)).toEqual([]);
    expect(await stillRunning(killed)).toEqual([]);

    const json = demo.json();
    expect(statSync(join(data, 'demo.json')).mode & 0o777).toBe(0o600);
    expect(Object.keys(json).sort()).toEqual(['adminKey', 'console', 'engines', 'hosts', 'url']);
    expect(json.engines).toBe(engines.kind);
    expect(json.hosts).toHaveLength(3);
    const graphql = createRequester(() => json.url, json.adminKey);
    for (const host of json.hosts) {
      expect(Object.keys(host).sort()).toEqual(['dockerHost', 'hostname', 'id']);
      expect(host.dockerHost).toMatch(/^unix:\/\/\//);
      const socket = host.dockerHost.replace('unix://', '');
      const info = await callEngine(socket, { path: '/info', timeoutMs: 10_000 });
      expect(info.text).toContain(`"${host.hostname}"`);
      const known = await graphql(
        'query($id: ID!) { host(id: $id) { hostname status swarm { localState } } }',
        {
          id: host.id,
        },
      );
      expect(known.host).toEqual({
        hostname: host.hostname,
        status: 'CONNECTED',
        swarm: { localState: 'INACTIVE' },
      });
    }
    const { viewer } = await graphql('{ viewer { permissions } }');
    expect([...viewer.permissions].sort()).toEqual(Object.keys(permissions).sort());

    const second = start(['--idle']);
    expect(await second.exited()).toBe(1);
    expect(second.output()).toMatch(/A demo of this checkout is already running \(process \d+\)/);
    const commands = demo.commands();
    expect((await asUser(commands.query)).data.hosts.edges).toHaveLength(3);
    expect((await asUser(commands.mutation)).data.initCluster.state).toBe('SUCCEEDED');

    const traces = await tracesOf(demo);
    expect(traces.processes.length).toBeGreaterThanOrEqual(isLinux ? countChildren(3) : 0);
    expect(await demo.end('SIGINT')).toBe(130);
    expect(await stillRunning(traces)).toEqual([]);
    expect(leftOnDisk(traces)).toEqual([]);
    expect(existsSync(join(data, 'demo.json'))).toBe(false);
    expect(await isClosed(demo.dashboard().url)).toBe(true);
  });
});

describe('npm run demo on simulated engines (SKEP_ENGINES=simulated)', () => {
  const simulated = { SKEP_ENGINES: 'simulated' };

  it('uses the requested number of hosts, resolves public images, and uses another port if 4000 is taken', async () => {
    const demo = start(['--hosts', '5'], simulated);
    await demo.ready();
    expect(demo.output()).toContain(
      'engines: SIMULATED, not real Docker Engines: SKEP_ENGINES=simulated asks for',
    );
    const { engines: kind, hosts } = demo.json();
    expect([kind, hosts.length]).toEqual(['simulated', 6]);
    expect((await asUser(demo.commands().query)).data.nodes.edges).toHaveLength(5);
    await demo.run('skep node update --label-add ssd=yes web-5');
    await until(
      async () => (await demo.run('skep exec --reason look shop.1 ls 2>&1 || true')).includes('simulated'),
      'a shell is refused with the reason',
      30_000,
    );

    await expect(demo.run('demo-power off web-7')).rejects.toThrow('The hosts are web-1, web-2');
    const { deployStack } = await createRequester(() => demo.json().url, demo.json().adminKey)(
      'mutation($content: String!) { deployStack(input: { stack: "db", files: [{ name: "db.yaml", content: $content }], waitSeconds: 60 }) { state warnings { message } } }',
      { content: 'services: { db: { image: "postgres:16" }, app: { image: "ghcr.io/example/app:1" } }' },
    );
    expect(deployStack).toEqual({ state: 'SUCCEEDED', warnings: [] });

    const other = startDemo(mkdtempSync(join(tmpdir(), 'skep-demo-')), ['--idle', '--hosts', '1'], simulated);
    running.push(other);
    await other.ready();
    expect(other.output()).toMatch(/server: port 4000 is in use; using \d+/);

    const traces = await tracesOf(demo);
    expect(await demo.end('SIGTERM')).toBe(143);
    expect(await stillRunning(traces)).toEqual([]);
    expect(leftOnDisk(traces)).toEqual([]);
  });

  it('shuts down cleanly on a signal during startup', async () => {
    const demo = start(['--idle'], simulated);
    await until(
      () => demo.output().includes('server and agents: starting'),
      'the agents are starting',
      30_000,
    );
    expect(await demo.end('SIGINT')).toBe(130);
    expect(demo.output()).toContain('\nstopped\n');
    expect(existsSync(join(data, 'demo.json'))).toBe(false);
  });

  it('keeps the audit log on request', async () => {
    const first = start(['--idle', '--hosts', '1'], simulated);
    await first.ready();
    const { adminKey } = first.json();
    await first.end('SIGINT');
    const second = start(['--idle', '--hosts', '1', '--keep'], simulated);
    await second.ready();
    expect(second.json().adminKey).toBe(adminKey);
    await signInToDashboard(second);
    const graphql = createRequester(() => second.json().url, adminKey);
    expect((await graphql('{ hosts { totalCount } }')).hosts.totalCount).toBe(2);
  });

  it.each([
    [['--hosts', '0'], '--hosts must be a whole number from 1 to 50'],
    [['--port', 'http'], '--port must be a whole number from 1 to 65535'],
    [['--what'], "Unknown option '--what'"],
  ])('refuses %j with one line and the usage', async (args, message) => {
    const demo = start(args, simulated);
    expect(await demo.exited()).toBe(64);
    expect(demo.output()).toContain(message);
    expect(demo.output()).toContain('npm run demo -- [options]');
  });
});
