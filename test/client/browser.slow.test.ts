// Uses the package in a browser: a page from another, allowed origin queries, mutates and subscribes.
import { readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserSkipReason, openBrowser, openBrowserSession } from '../support/browser.ts';
import { type Relay, startRelay } from '../support/relay.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

const built = fileURLToPath(new URL('../../dist/client', import.meta.url));

const script = `
import { createSkepClient } from './client.js';
import * as documents from './documents.js';
window.received = [];
const { url, key, node } = Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
const client = createSkepClient({ url, key });
const onLine = (up) => window.received.push({ up });
const { eventCursor: after } = await client.request(documents.eventCursor);
const set = (value) => client.perform(documents.updateNodeLabels, {
  input: { nodes: [node], set: [{ key: 'page', value }] },
});
window.set = async (value) => (await set(value)).updateNodeLabels.state;
for await (const { nodeChanged } of client.subscribe(documents.nodeChanged, {}, { after, onLine }))
  window.received.push(nodeChanged.changes[0].new);
`;

describe.skipIf(browserSkipReason !== null)('the package in a browser', () => {
  let system: System;
  let relay: Relay;
  let pages: Server;
  let browser: Browser;
  let page: Page;
  const faults: string[] = [];
  beforeAll(async () => {
    const files = new Map([
      ['/', '<script type="module" src="/page.js"></script>'],
      ['/page.js', script],
      ...['/client.js', '/documents.js'].map(
        (path) => [path, readFileSync(join(built, path), 'utf8')] as const,
      ),
    ]);
    pages = createServer(({ url = '' }, response) => {
      const text = files.get(url);
      response.statusCode = text === undefined ? 404 : 200;
      response.setHeader('content-type', url.endsWith('.js') ? 'text/javascript' : 'text/html').end(text);
    });
    await new Promise<void>((resolve) => pages.listen(0, '127.0.0.1', resolve));
    const origin = `http://127.0.0.1:${(pages.address() as AddressInfo).port}`;
    system = await startSystem({
      engines: { kind: 'simulated', version: '20.10', speed: 10 },
      hosts: 1,
      env: { SKEP_ALLOWED_ORIGINS: origin },
    });
    await system.formSwarm();
    relay = await startRelay(Number(new URL(system.server.url).port));
    browser = await openBrowser();
    const visited = await openBrowserSession(browser);
    page = visited.page;
    page.on('pageerror', (error) => faults.push(String(error)));
    const params = new URLSearchParams({
      url: `http://127.0.0.1:${relay.port}`,
      key: system.server.adminKey,
      node: system.members[0]?.host.hostname ?? '',
    });
    await page.goto(`${origin}/#${params}`);
  });
  afterAll(async () => {
    await browser?.close();
    pages?.close();
    await relay?.close();
    await system?.stop();
  });

  const readEvents = () => page.evaluate('window.received') as Promise<unknown[]>;
  const set = (value: string) => page.evaluate(`window.set(${JSON.stringify(value)})`);

  it('mutates, and keeps a subscription across a broken connection', async () => {
    await until(async () => (await readEvents()).length > 0, 'the page follows');
    expect(await set('first')).toBe('SUCCEEDED');
    await until(async () => (await readEvents()).includes('first'), 'the first change is reported');
    relay.cut();
    await until(async () => (await readEvents()).length === 3, 'the line is away');
    relay.heal();
    expect(await set('second')).toBe('SUCCEEDED');
    await until(async () => (await readEvents()).includes('second'), 'the second change is reported');
    expect(await readEvents()).toEqual([{ up: true }, 'first', { up: false }, { up: true }, 'second']);
    expect(faults).toEqual([]);
  });

  it('names the origin of a page that the server does not allow', async () => {
    // For a browser, localhost and 127.0.0.1 are different origins.
    const origin = new URL(page.url()).origin.replace('127.0.0.1', 'localhost');
    await page.goto(`${origin}/client.js`);
    const message = await page.evaluate(`import('/client.js')
      .then(({ createSkepClient }) => createSkepClient({ url: '${system.server.url}', key: 'any' }).request('{ eventCursor }'))
      .catch((error) => error.message)`);
    expect(message).toContain(`SKEP_ALLOWED_ORIGINS allows the origin ${origin} (CORS)`);
  });
});
