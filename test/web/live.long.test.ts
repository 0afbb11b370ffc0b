// The console updates itself, misses no change across a lost connection, and greys out data that is stale.
import type { Browser, Page, WebSocketRoute } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import {
  type BrowserSession,
  browserSkipReason,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { changeNode, listNodes } from '../support/docker.ts';
import { engines, enginesLabel } from '../support/engines.ts';
import { runConcurrently } from '../support/labels.ts';
import { createPerform } from '../support/perform.ts';
import { type Relay, startRelay } from '../support/relay.ts';
import { subscribeSse } from '../support/sse.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(
  `the console's live view (${enginesLabel}${browserSkipReason ?? ''})`,
  () => {
    let system: System;
    let browser: Browser;
    let relay: Relay;
    let visited: BrowserSession;
    let page: Page;
    let worker: string;

    const label = async (key: string, value: string): Promise<void> =>
      changeNode(at(system.members, 0).host, worker, ({ Labels }) => ({
        Labels: { ...Labels, [key]: value },
      }));
    const link = () => page.locator('.side [data-connection]').getAttribute('data-connection');

    beforeAll(async () => {
      system = await startSystem({ engines, hosts: 2 });
      await system.formSwarm();
      const nodes = await listNodes(at(system.members, 0).host);
      worker = nodes.find(({ Spec }) => Spec.Role === 'worker')?.ID ?? '';
      relay = await startRelay(Number(new URL(system.server.url).port));
      browser = await openBrowser();
      visited = await openBrowserSession(browser);
      page = visited.page;
      await signIn(page, `http://127.0.0.1:${relay.port}/`, system.server.adminKey);
      await page.locator('.side [data-connection=live]').waitFor();
    });
    afterAll(async () => {
      await browser?.close();
      await relay?.close();
      await system?.stop();
    });

    it('shows a change on an engine without a reload', async () => {
      await page.getByRole('link', { name: 'Nodes', exact: true }).click();
      await page.getByRole('row').nth(2).waitFor();
      const requestedIds: unknown[] = [];
      page.on('request', (request) => requestedIds.push(request.postDataJSON()?.variables?.ids));
      for (const value of ['one', 'two', 'three']) {
        await label('seen', value);
        await page.getByText(`seen=${value}`).waitFor();
      }
      // Of a long list, only what changed is read again.
      expect(requestedIds).toContainEqual([worker]);
    });

    it('reports a lost connection, greys out and dates the values, and delivers each missed change once', async () => {
      await page.getByRole('link', { name: 'Overview' }).click();
      relay.cut();
      await until(async () => (await link()) === 'reconnecting', 'the break is reported');
      await label('during', 'a');
      await label('during', 'b');
      await label('during', 'c');
      await until(
        async () =>
          (await system.graphql('{ nodes { edges { node { labels { value } } } } }')).nodes.edges.some(
            ({ node }: any) => node.labels.some(({ value }: any) => value === 'c'),
          ),
        'the server saw the last change',
      );
      await page.getByText('Not connected since').waitFor();
      relay.heal();
      await until(async () => (await link()) === 'live', 'it is live again');
      // The page reads again what it shows: the last value, and each change once.
      const during = page.getByRole('listitem').filter({ hasText: 'label during' });
      await during.filter({ hasText: / c on |=c to / }).waitFor();
      const lines = await during.allTextContents();
      expect(new Set(lines).size).toBe(lines.length);
      expect(await page.getByText('Not connected since').count()).toBe(0);
    });

    it('subscribes again after a close code that graphql-ws does not retry, and shows who drained a node', async () => {
      const { page: other, context } = await openBrowserSession(browser);
      const sockets: WebSocketRoute[] = [];
      await other.routeWebSocket(/graphql$/, (socket) => {
        socket.connectToServer();
        sockets.push(socket);
      });
      await signIn(other, `http://127.0.0.1:${relay.port}/nodes/${worker}`, system.server.adminKey);
      for (const code of [4500, 4429, 1011]) {
        await other.locator('.side [data-connection=live]').waitFor();
        const count = sockets.length;
        await sockets.at(-1)?.close({ code });
        await until(() => sockets.length > count, 'the console has reconnected');
        await label('closed', String(code));
        await other.getByText(`closed=${code}`, { exact: true }).waitFor();
      }
      const perform = createPerform(system.server.url, system.server.adminKey);
      await perform('drainNodes', { nodes: [worker], reason: 'new disk' });
      await other
        .locator('.head')
        .getByText(/^Drained by .*new disk/)
        .waitFor();
      await perform('setNodeAvailability', { nodes: [worker], availability: 'ACTIVE' });
      await context.close();
    });

    it('resumes after a server restart', async () => {
      await system.server.stop();
      await until(async () => (await link()) !== 'live', 'the break is reported');
      await system.server.start();
      await until(async () => (await link()) === 'live', 'it is live again', 60_000);
      await label('after', 'restart');
      await page.getByText('after=restart').waitFor();
      expect(visited.faults).toEqual([]);
    });
  },
);

describe.skipIf(browserSkipReason)(
  `missing data in the console (SIMULATED engines${browserSkipReason ?? ''})`,
  () => {
    let system: System;
    let browser: Browser;
    let relay: Relay;
    let page: Page;
    let cluster: string;

    beforeAll(async () => {
      system = await startSystem({
        engines: { kind: 'simulated', version: '28.5', speed: 10 },
        hosts: 2,
        env: { SKEP_EVENTS_KEPT: '1000' },
      });
      cluster = await system.formSwarm();
      relay = await startRelay(Number(new URL(system.server.url).port));
      browser = await openBrowser();
      page = (await openBrowserSession(browser)).page;
      await signIn(page, `http://127.0.0.1:${relay.port}/`, system.server.adminKey);
      await page.locator('.side [data-connection=live]').waitFor();
    });
    afterAll(async () => {
      await browser?.close();
      await relay?.close();
      await system?.stop();
    });

    it('reloads all data and resumes when the server no longer has the missed events', async () => {
      const perform = createPerform(system.server.url, system.server.adminKey);
      const { nodes, eventCursor } = await system.graphql('{ eventCursor nodes { edges { node { id } } } }');
      const node: string = nodes.edges[1].node.id;
      const label = (value: string) =>
        perform('updateNodeLabels', { cluster, nodes: [node], set: [{ key: 'turn', value }] });
      await page.getByRole('link', { name: 'Nodes', exact: true }).click();
      await page.getByRole('row').nth(2).waitFor();
      relay.cut();
      await label('first');
      // Each refusal causes three events, and the server prunes after every thousand.
      await runConcurrently(8, 700, async () => {
        await system.graphql('mutation { cancelOperation(input: { id: "none" }) { state } }');
      });
      const stream = subscribeSse(
        system.server.url,
        system.server.adminKey,
        'subscription($after: String) { nodeChanged(after: $after) { cursor } }',
        { after: eventCursor },
      );
      await until(() => stream.received.length + stream.errors.length > 0, 'an answer');
      stream.stop();
      expect(JSON.stringify(stream.errors)).toContain('CURSOR_TOO_OLD');
      await label('last');
      relay.heal();
      await page.getByText('turn=last').waitFor();
      await label('after');
      await page.getByText('turn=after').waitFor();
    });

    it('shows the age of the data if no agent responds', async () => {
      await Promise.all(system.members.map(({ agent }) => agent.stop()));
      await page.getByRole('link', { name: 'Overview', exact: true }).click();
      await page.getByText('No manager of test answers').waitFor();
      await page.getByRole('row').getByText('Not responding').nth(1).waitFor();
      expect(await page.getByText('As a result').count()).toBe(0);
      expect(await page.locator('.state.ok, .comb .ok').count()).toBe(0);
      expect(await page.locator('body').innerText()).not.toMatch(/\d of \d up|, live/);
      await page
        .getByRole('link', { name: /^Nodes/ })
        .first()
        .click();
      await page
        .getByRole('row')
        .filter({ hasText: 'Not responding' })
        .filter({ hasText: 'Manager' })
        .getByRole('link')
        .click();
      await page.getByText('Unknown until the cluster can be read.').waitFor();
      expect(await page.locator('main').innerText()).not.toContain('leader');
    });
  },
);
