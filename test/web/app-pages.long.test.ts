// What Overview and the pages of a stack and a service say about an app.

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { callDocker } from '../support/docker.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { type StackSystem, service, startStackSystem } from '../support/stack-system.ts';

describe.skipIf(browserSkipReason)(
  `the pages of an app (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let swarm: StackSystem;
    let browser: Browser;
    let page: Page;
    let faults: string[];
    const hostname = (index: number): string => at(swarm.system.members, index).host.hostname;
    const region = (name: string): Locator => page.getByRole('region', { name, exact: true });
    const open = (name: string): Promise<void> =>
      page.getByRole('table').getByRole('link', { name, exact: true }).click();
    const createWithDocker = (stack: string, script: string, replicas: number): Promise<unknown> =>
      callDocker(at(swarm.system.members, 0).host, 'POST', '/services/create', {
        Name: `${stack}_app`,
        Labels: { 'com.docker.stack.namespace': stack },
        Mode: { Replicated: { Replicas: replicas } },
        TaskTemplate: {
          ContainerSpec: { Image: 'bb:1', Command: ['sh', '-c', script] },
          RestartPolicy: { Condition: 'any', Delay: 30e9 },
        },
      });

    beforeAll(async () => {
      swarm = await startStackSystem({
        engines: { kind: 'simulated', version: '28.5', speed: 10 },
        hosts: 3,
      });
      const db = service('1', {
        volumes: ['data:/data'],
        deploy: { placement: { constraints: [`node.hostname==${hostname(1)}`] } },
      });
      for (const image of ['bb:1', 'bb:2']) {
        const web = service('1', {
          image,
          ports: ['8080:80'],
          deploy: { labels: { caddy: 'shop.test javascript:alert(1)' } },
        });
        await swarm.deploy('shop', { web, db }, { top: { volumes: { data: {} } } });
      }
      browser = await openBrowser();
      ({ page, faults } = await openBrowserSession(browser));
      await signIn(page, getConsoleUrl(swarm.system), swarm.system.server.adminKey);
    });
    beforeEach(async () => void (await page.goto(getConsoleUrl(swarm.system))));
    afterEach(() => expect(faults.splice(0)).toEqual([]));
    afterAll(async () => {
      await browser?.close();
      await swarm?.system.stop();
    });

    it('shows the charts, the addresses and the node with the data after one click', async () => {
      await open('shop');
      await region('Usage').waitFor();
      await region('Volumes')
        .getByText(`shop_data on ${hostname(1)}`)
        .waitFor();
      await region('Addresses').getByText('Port 8080 → 80/tcp').waitFor();
      await region('Addresses').getByText('javascript:alert(1)').waitFor();
      expect(await region('Addresses').getByRole('link').getAttribute('href')).toBe('https://shop.test/');
      expect(await findViolations(page)).toEqual([]);
    });

    it('shows what the last deployment changed after two clicks', async () => {
      await page.getByRole('row', { name: /^shop 2\/2 Running.* ago by first admin/ }).waitFor();
      await open('shop');
      await region('Last deployment').getByText('web bb:1 → bb:2').waitFor();
      await page.getByRole('button', { name: 'What changed' }).click();
      await page.locator('[data-difference=shop_web]').getByText('bb:2').first().waitFor();
    });

    it('shows an update by docker that crashes above the last deployment', async () => {
      await swarm.deploy('blog', { web: service('1') });
      const engine = createEngineApi(at(swarm.system.members, 0).host);
      const { ID, Spec, Version } = await engine.get('/services/blog_web');
      Spec.TaskTemplate.ContainerSpec.Command = ['sh', '-c', 'exit 3'];
      Spec.UpdateConfig = { FailureAction: 'pause', Monitor: 60e9 };
      await engine.post(`/services/${ID}/update?version=${Version.Index}`, Spec);
      await open('blog');
      await region('Last deployment').getByText('An update of web is paused').waitFor();
      await page.getByRole('link', { name: 'View changes' }).click();
      await page.locator('summary', { hasText: 'Changed the service blog_web' }).waitFor();
      await callDocker(at(swarm.system.members, 0).host, 'DELETE', `/services/${ID}`);
    });

    it('shows who drained a node after one click', async () => {
      await swarm.perform('drainNodes', {
        cluster: swarm.cluster,
        nodes: [hostname(2)],
        reason: 'new disks',
      });
      await page.getByRole('row', { name: 'Drained' }).getByRole('link').click();
      await page.getByRole('heading', { level: 1, name: hostname(2) }).waitFor();
      await page.locator('.head').getByText('Drained by first admin: new disks. Worker').waitFor();
      await region('Usage').waitFor();
      const headings = await page.getByRole('heading', { level: 2 }).allTextContents();
      expect(headings.filter((title) => title === 'Tasks' || title === 'Usage')).toEqual(['Tasks', 'Usage']);
    });

    it('names what a kernel lacks, and explains it on request', async () => {
      await page.route('**/graphql', async (route) => {
        if (!route.request().postData()?.includes('query HostPage')) return route.continue();
        const json = await (await route.fetch()).json();
        const lacks = ['no IPVS: connections fail', 'no ESP: packets are dropped'];
        json.data.host.kernel = { virtualIps: 'MISSING', encryption: 'MISSING', overlay: 'UNKNOWN', lacks };
        await route.fulfill({ json });
      });
      await open(hostname(1));
      const chips = region('Machine').locator('.tag');
      await chips.first().waitFor();
      expect(await chips.allTextContents()).toEqual(['IPVS', 'ESP']);
      const effect = page.getByText('No ESP: packets are dropped.');
      expect(await effect.isVisible()).toBe(false);
      await chips.first().click();
      await effect.waitFor();
      expect(await findViolations(page)).toEqual([]);
      await page.unrouteAll({ behavior: 'wait' });
    });

    it('does not call a cluster well whose CPU is full', async () => {
      await page.route('**/graphql', async (route) => {
        if (!route.request().postData()?.includes('query OverviewNodes')) return route.continue();
        const json = await (await route.fetch()).json();
        for (const { node } of json.data.nodes.edges) node.usage = { ...node.usage, cpuPercent: 100 };
        await route.fulfill({ json });
      });
      await page.reload();
      await page.getByText('CPU is at 100% on').waitFor();
      expect(await page.getByRole('heading', { level: 1 }).innerText()).not.toBe('No problems');
      await page.unrouteAll({ behavior: 'wait' });
    });

    it('wraps the output of a crash on a phone, and shows only one "…" button for the page', async () => {
      const cause = `${'starting '.repeat(10)}parameter not set`;
      const { ID } = (await createWithDocker('forum', `echo ${cause}; exit 1`, 1)) as { ID: string };
      await open('forum');
      // Overview shows the same output until the page of the stack has loaded.
      await page.getByRole('heading', { level: 1, name: 'forum', exact: true }).waitFor();
      await page.setViewportSize({ width: 390, height: 844 });
      const log = page.locator('[data-failed-task] pre', { hasText: cause });
      expect(await log.evaluate((pre) => pre.scrollWidth - pre.clientWidth)).toBe(0);
      // Each problem has a menu of its own.
      const menus = page.locator('.i-more:visible:not([data-problem] *)');
      await menus.first().waitFor();
      expect(await menus.count()).toBe(1);
      await page.setViewportSize({ width: 1400, height: 900 });
      await callDocker(at(swarm.system.members, 0).host, 'DELETE', `/services/${ID}`);
    });

    it('puts a crashing stack first among 200, and shows its output after two clicks', async () => {
      for (let index = 0; index < 198; index++) await createWithDocker(`preview-${index}`, 'sleep 1d', 0);
      await createWithDocker('wiki', 'echo missing DB_URL; exit 1', 1);
      await page.getByRole('link', { name: 'All 200 stacks' }).waitFor();
      await region('Stacks').locator('tr[data-index="0"][data-id=wiki] .state.bad').waitFor();
      expect(await page.getByRole('list', { name: 'Other stacks' }).getByRole('link').count()).toBe(190);
      expect(await findViolations(page)).toEqual([]);
      await open('wiki');
      await open('wiki_app');
      await region('Latest logs').getByText('missing DB_URL').first().waitFor();
      await page.locator('.state.bad', { hasText: 'Restarting' }).waitFor();
    });
  },
);
