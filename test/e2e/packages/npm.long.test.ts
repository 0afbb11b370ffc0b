// Packs the npm packages, installs them into an empty directory with npm, and runs them.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startPostgres } from '../../../lab/postgres.ts';
import { reservePort, startServer } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { browserSkipReason, openBrowser, openBrowserSession } from '../../support/browser.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { runGraphiqlExample } from '../../support/graphiql.ts';
import { createPerform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

const folder = mkdtempSync(join(tmpdir(), 'skep-npm-'));
const packed = join(folder, 'packed');
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Installs a package alone into a folder of its own, and gives that folder. */
const install = (file: string): string => {
  const into = join(folder, file.replace(/\.tgz$/, ''));
  mkdirSync(into);
  const args = ['install', '--no-audit', '--no-fund', '--prefer-offline', '--prefix', into];
  execFileSync('npm', [...args, join(packed, file)], { cwd: into, stdio: 'pipe' });
  return into;
};

const run = (into: string, name: string, ...args: string[]) => {
  const { status, stdout, stderr } = spawnSync(join(into, 'node_modules/.bin', name), args, {
    cwd: into,
    encoding: 'utf8',
    env: { PATH: process.env.PATH },
    // One that starts in place of answering.
    timeout: 10_000,
    killSignal: 'SIGKILL',
  });
  return { status, stdout, stderr };
};

/** Each package with what it brings along beside itself. */
const installed = new Map<string, string>();
const whereIs = (name: string): string => installed.get(name) ?? '';

beforeAll(() => {
  execFileSync(process.execPath, [join(root, 'scripts/pack.mjs'), '--to', packed], { stdio: 'pipe' });
  for (const file of readdirSync(packed)) {
    const name = file.replace(`-${manifest.version}.tgz`, '').replace(/^skep-client$/, '@skep/client');
    installed.set(name, install(file));
  }
}, 300_000);

describe('each package', () => {
  it('exists, with the common version, the licence and a README', () => {
    expect([...installed.keys()].sort()).toEqual(['@skep/client', 'skep', 'skep-agent', 'skep-server']);
    for (const [name, into] of installed) {
      const own = join(into, 'node_modules', name);
      const { version, license, engines } = JSON.parse(readFileSync(join(own, 'package.json'), 'utf8'));
      expect({ version, license, engines }).toEqual({
        version: manifest.version,
        license: 'Apache-2.0',
        engines: ['skep-agent', '@skep/client'].includes(name)
          ? { node: '^20.19 || >=22.3' }
          : manifest.engines,
      });
      expect(readFileSync(join(own, 'LICENSE'), 'utf8')).toContain('Apache License');
      expect(readFileSync(join(own, 'README.md'), 'utf8')).toContain(`# ${name}\n`);
    }
  });

  it.each([
    ['skep-server', ['graphql-yoga', '@prisma/client', 'yaml', 'dockerode', 'react-dom', 'graphiql']],
    ['skep-agent', ['dockerode', 'ws']],
    ['skep', ['graphql', 'ws']],
    ['@skep/client', ['graphql-ws']],
  ])('%s has the licences of its bundled libraries', (name, libraries) => {
    const notices = readFileSync(join(whereIs(name), 'node_modules', name, 'THIRD-PARTY-NOTICES.md'), 'utf8');
    for (const library of libraries) expect(notices).toContain(`\n## ${library} - `);
    expect(notices).toContain('Permission is hereby granted');
  });

  it('has its own SBOM', () => {
    for (const [name, into] of installed) {
      const sbom = JSON.parse(readFileSync(join(into, 'node_modules', name, 'sbom.cdx.json'), 'utf8'));
      expect(sbom.metadata.component).toMatchObject({ name, version: manifest.version });
    }
  });

  it.each(['skep', 'skep-agent', 'skep-server'])('%s installs no other package', (name) => {
    const beside = readdirSync(join(whereIs(name), 'node_modules')).filter((each) => !each.startsWith('.'));
    expect(beside).toEqual([name]);
  });

  it.each(['skep', 'skep-agent', 'skep-server'])('%s prints its version', (name) => {
    expect(statSync(join(whereIs(name), 'node_modules/.bin', name)).mode & 0o111).toBe(0o111);
    const { status, stdout, stderr } = run(whereIs(name), name, '--version');
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    expect(stdout).toContain(manifest.version);
  });

  it.each(['skep', 'skep-agent', 'skep-server'])('%s prints its usage', (name) => {
    const { status, stdout } = run(whereIs(name), name, '--help');
    expect(status).toBe(0);
    expect(stdout).toContain(name);
    expect(stdout).toContain('--help');
  });

  it.each(['skep-agent', 'skep-server'])('%s has its unit', (name) => {
    const unit = readFileSync(join(whereIs(name), 'node_modules', name, `${name}.service`), 'utf8');
    expect(unit).toBe(readFileSync(join(root, `packages/systemd/${name}.service`), 'utf8'));
  });

  it('@skep/client has the example dashboard, which starts as the manual says', async () => {
    const [block = ''] = readShellBlocks('docs/api/frontend.md', '## Run the example');
    const port = await reservePort();
    const script = `${block.trim().replace('dist/npm', packed).replace('node ', 'exec node ')} ${port}`;
    const child = spawn('sh', ['-ec', script], { cwd: folder, stdio: 'ignore' });
    onTestFinished(() => void child.kill());
    const get = (path: string): Promise<Response> => fetch(`http://127.0.0.1:${port}${path}`);
    expect(await (await until(() => get('/'), 'it listens')).text()).toContain('<title>Swarm nodes</title>');
    expect(await (await get('/config.js')).text()).toContain('"https://skep.example.org:4000"');
    expect(await (await get('/client.js')).text()).toContain('createSkepClient');
    expect((await get('/missing.js')).status).toBe(404);
  });

  it.each(['skep-server', '@skep/client'])('%s has the schema', (name) => {
    const schema = readFileSync(join(whereIs(name), 'node_modules', name, 'schema.graphql'), 'utf8');
    expect(schema).toBe(readFileSync(join(root, 'schema.graphql'), 'utf8'));
  });

  it('skep-agent refuses to start without a server, and names what is missing', () => {
    const { status, stderr } = run(whereIs('skep-agent'), 'skep-agent');
    expect(status).toBe(2);
    expect(stderr).toContain('SKEP_AGENT_SERVER: is missing');
  });
});

describe('server and agents that npm installed, on SIMULATED engines', () => {
  let system: System;
  const server = () => join(whereIs('skep-server'), 'node_modules/skep-server/server.cjs');
  const agent = () => join(whereIs('skep-agent'), 'node_modules/skep-agent/agent.cjs');

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 4 },
      hosts: 2,
      launch: (options) => startServer({ ...options, entry: server() }),
      agentEntry: agent(),
    });
  });
  afterAll(() => system?.stop());

  it('form a swarm, and the console is served', async () => {
    await system.formSwarm();
    const { nodes, verifyAudit } = await system.graphql(
      '{ nodes { edges { node { hostname status { state } } } } verifyAudit { ok } }',
    );
    expect(nodes.edges.map(({ node }: { node: { hostname: string } }) => node.hostname).sort()).toEqual(
      system.members.map(({ host }) => host.hostname).sort(),
    );
    expect(verifyAudit.ok).toBe(true);
    const page = await fetch(new URL('/', system.server.url));
    expect(await page.text()).toContain('<title>Skep</title>');
  });

  it.skipIf(browserSkipReason)('GraphiQL runs its examples without a request to another server', async () => {
    const browser = await openBrowser();
    onTestFinished(() => browser.close());
    const { page, faults } = await openBrowserSession(browser);
    const hosts = new Set<string>();
    page.on(
      'request',
      (request) => request.url().startsWith('data:') || hosts.add(new URL(request.url()).host),
    );
    let isSubscribed = false;
    page.on('websocket', (socket) => {
      hosts.add(new URL(socket.url()).host);
      socket.on('framesent', ({ payload }) => {
        isSubscribed ||= payload.includes('WatchNodes');
      });
    });
    // A browser that opens the address of the API is asked to sign in, and then sees GraphiQL.
    await page.goto(system.server.url);
    await page.getByLabel('API key').fill(system.server.adminKey);
    await page.getByLabel('API key').press('Enter');
    const result = page.getByRole('region', { name: 'Result Window' });
    const { hostname } = at(system.members, 1).host;
    await runGraphiqlExample(page, 'ListNodes');
    await result.getByText(hostname).waitFor();

    await runGraphiqlExample(page, 'DrainNode');
    await result.getByText('NOT_FOUND').waitFor();

    await runGraphiqlExample(page, 'WatchNodes');
    await until(() => isSubscribed, 'the subscription is sent');
    const perform = createPerform(system.server.url, system.server.adminKey);
    await perform('drainNodes', { nodes: [hostname], reason: 'new disk' });
    await result.getByText('DRAIN').waitFor();

    await runGraphiqlExample(page, 'WhoChangedNodes');
    await result.getByText('new disk').waitFor();
    await page.getByRole('button', { name: 'Show Documentation Explorer' }).click();
    await page.getByRole('button', { name: /Subscription ?: ?Subscription$/ }).waitFor();
    await page.getByRole('button', { name: 'Show API overview' }).click();
    await page.getByText('Skep manages the nodes').waitFor();
    await page.getByRole('link', { name: 'Back to the console' }).click();
    await page.getByRole('navigation', { name: 'Pages' }).waitFor();
    expect([...hosts]).toEqual([new URL(system.server.url).host]);
    expect(faults).toEqual([]);
    expect(
      await page.evaluate(() => Object.keys(localStorage).filter((key) => !key.startsWith('skep'))),
    ).toEqual([]);
  });

  it('the server starts with PostgreSQL too', async () => {
    const postgres = await startPostgres();
    onTestFinished(postgres.stop);
    const env = { SKEP_DATABASE: await postgres.createDatabase('skep') };
    const started = await startServer({ dir: mkdtempSync(join(folder, 'pg-')), entry: server(), env });
    await started.stop();
  });
});
