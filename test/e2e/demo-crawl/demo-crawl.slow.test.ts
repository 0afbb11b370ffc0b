// Looks at everything in the demo, as a newcomer without root does: each page and tab of the console, and each
// command that only reads.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { exitCodes } from '../../../cli/exit-codes.ts';
import { formatStackFile } from '../../../demo/stack.ts';
import { createRequester, type GraphQLRequester } from '../../../lab/client.ts';
import { reservePort } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { browserSkipReason, openBrowser, openBrowserSession } from '../../support/browser.ts';
import { type Demo, startDemo } from '../../support/demo.ts';
import { createCliRunner } from '../../support/skep.ts';
import { crawlConsole, findRoute, listRoutes } from './crawl-console.ts';
import { type DemoObjects, listDemoObjects } from './objects.ts';
import { getExpectedStatus, listReadingCommands } from './reading-commands.ts';

/** The server logs the name of a level, and an agent its number. */
const isError = (logLine: string): boolean => /"level":("error"|"fatal"|[56]0)/.test(logLine);

describe('the demo, on SIMULATED engines', () => {
  let dir: string;
  let demo: Demo;
  let request: GraphQLRequester;
  let objects: DemoObjects;

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'skep-demo-'));
    demo = startDemo(dir, ['--port', String(await reservePort())], { SKEP_ENGINES: 'simulated' });
    await demo.ready();
    request = createRequester(() => demo.json().url, demo.json().adminKey);
    objects = await listDemoObjects(request);
  });
  afterAll(async () => {
    // A frozen demo ignores SIGTERM.
    const killTimer = setTimeout(() => void demo.end('SIGKILL'), 30_000);
    await demo?.end('SIGTERM');
    clearTimeout(killTimer);
    rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
  });

  afterEach(async () => {
    const readLog = (name: string): string[] => readFileSync(join(dir, 'demo', name), 'utf8').split('\n');
    for (const { id, hostname } of demo.json().hosts) {
      const { host } = await request('query($id: ID!) { host(id: $id) { status } }', { id });
      expect(host.status, hostname).toBe('CONNECTED');
      const lines = readLog(`agent-${hostname}.log`);
      expect(
        lines.filter((line) => line.includes('attached to the server')),
        hostname,
      ).toHaveLength(1);
      expect(lines.filter(isError), hostname).toEqual([]);
    }
    expect(readLog('server.log').filter(isError)).toEqual([]);
    // The server notices a silent agent only after a while, but this command needs a response from each node.
    await demo.run('skep volume ls');
  });

  it('runs every command that only reads, for every object', { timeout: 600_000 }, async () => {
    const [stackFile, fleetFile] = [join(dir, 'stack.yaml'), join(dir, 'fleet.yaml')];
    writeFileSync(stackFile, formatStackFile(1));
    writeFileSync(fleetFile, '{ skepFleet: 1, cluster: demo, nodes: [{ host: web-1, role: manager }] }');
    const [, cursor = ''] = /after: \\"([^\\]+)/.exec(demo.commands().subscription) ?? [];
    const lines = await listReadingCommands({ objects, stackFile, fleetFile, cursor });
    expect(lines).toContain('service logs blog_db');
    const skep = createCliRunner(dir, { XDG_CONFIG_HOME: join(dir, 'demo/config') });
    for (const line of lines) {
      const { code, err } = await skep(line);
      const status = getExpectedStatus(line, objects);
      expect(code, `skep ${line}\n${err}`).toBe(exitCodes[status].code);
      if (status === 'failed') expect(err, `skep ${line}`).toContain('Code: NOT_FOUND');
      // Logs that a node did not deliver are only a warning.
      if (line.includes(' logs ')) expect(err, `skep ${line}`).toBe('');
    }
  });

  it.skipIf(browserSkipReason)(
    'opens every page and tab of the console, for every object',
    { timeout: 600_000 },
    async () => {
      const browser = await openBrowser();
      onTestFinished(() => browser.close());
      const { createSignInLink } = await request('mutation { createSignInLink(input: {}) { link } }');
      const routes = listRoutes();
      const startUrls = [
        ...routes.filter((route) => !route.includes(':')),
        ...objects.operations.map(({ id }) => `/activity/${id}`),
        ...Array.from({ length: objects.lastRecord }, (_, index) => `/activity/${index + 1}`),
      ];
      // Reading logs adds audit records, so the crawl would never run out of them.
      const isEarlierPage = (url: string): boolean =>
        !(Number(/^\/activity\/(\d+)$/.exec(url)?.[1]) > objects.lastRecord);
      const { urls, faults } = await crawlConsole(
        await openBrowserSession(browser),
        createSignInLink.link,
        startUrls,
        isEarlierPage,
      );
      expect(faults).toEqual([]);
      // A route or an object that no link leads to needs an entry in `startUrls`.
      expect(new Set(urls.map((url) => findRoute(routes, url)))).toEqual(new Set(routes));
      const cluster = at(objects.clusters, 0).id;
      const spareHosts = objects.hosts.filter(
        (host) => !objects.nodes.some(({ name }) => name === host.name),
      );
      expect(urls).toEqual(
        expect.arrayContaining([
          ...[...objects.nodes, ...spareHosts].map(({ id }) => `/nodes/${id}`),
          ...objects.services.map(({ name }) => `/services/${cluster}/${name}?tab=logs`),
          ...objects.stacks.map(({ name }) => `/stacks/${cluster}/${name}?tab=logs`),
          ...objects.networks.map(({ id }) => `/networks/${cluster}/${id}`),
        ]),
      );
    },
  );
});
