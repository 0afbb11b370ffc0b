// Checks that every page renders without errors or axe-core violations, in light and dark mode, as an admin
// and as a viewer.

import { once } from 'node:events';
import { rmSync } from 'node:fs';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createHostRoot, gib } from '../../lab/simulated/host-root.ts';
import { at } from '../support/at.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
  type Violation,
} from '../support/browser.ts';
import { chooseAction } from '../support/console-actions.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { createPerform } from '../support/perform.ts';
import { hasFewRepetitions } from '../support/repetitions.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

/** Width, height, and pixels for each. The last is what a browser makes of 1280 by 800 at 200 %. */
const sizes = [
  [1280, 800, 1],
  [390, 844, 1],
  [768, 1024, 1],
  [640, 400, 2],
] as const;

const chart = '[role=slider] canvas';

describe.skipIf(browserSkipReason)(
  `pages of the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let system: System;
    let browser: Browser;
    let root: ReturnType<typeof createHostRoot>;
    let viewerKey: string;
    let hostname: string;
    /** `title` is null if it varies. `parts` selects what loads later than the title. */
    let pages: [path: string, title: string | null, ...parts: string[]][];

    beforeAll(async () => {
      root = createHostRoot(2, 'system.slice');
      system = await startSystem({
        engines: { kind: 'simulated', version: '28.5', speed: 10 },
        hosts: 5,
        agentEnv: () => ({ SKEP_AGENT_HOST_ROOT: root.path }),
      });
      const perform = createPerform(system.server.url, system.server.adminKey);
      const ids = system.members.map(({ hostId }) => hostId);
      const init = await perform('initCluster', { host: ids[0], name: 'north' });
      const cluster: string = init.clusterId.id;
      await perform('joinHosts', {
        cluster,
        hosts: ids.slice(1, 3).map((host) => ({ host })),
        waitSeconds: 60,
      });
      await perform('createNetwork', { cluster, name: 'front' });
      await perform('createSecret', { cluster, name: 'password', value: 'a' });
      await perform('createConfig', { cluster, name: 'settings', value: 'a' });
      const service = await perform('createService', {
        cluster,
        name: 'web',
        image: 'bb:1',
        replicas: 3,
        networks: ['front'],
        endpointMode: 'DNSRR',
      });
      system.machines.world?.engines()[0]?.disk.volumes.set('data', { bytes: 2 ** 20 });
      // A second cluster, a stack, and something that is wrong.
      await perform('initCluster', { host: ids[4], name: 'south' });
      await perform('deployStack', {
        cluster,
        stack: 'shop',
        files: [{ name: 'stack.yml', content: 'services: {api: {image: "bb:1"}}' }],
      });
      await perform('createService', {
        cluster,
        name: 'lost',
        image: 'bb:1',
        waitSeconds: 0,
        constraints: ['node.labels.disk==ssd'],
      });
      for (const { host } of system.members)
        for (const { Id } of await createEngineApi(host).get('/containers/json'))
          root.addContainer(Id, { used: gib, cache: 0, limit: 2 * gib });
      await perform('preflight', { hosts: ids.slice(0, 2).map((host) => ({ host })) });
      const { nodes } = await system.graphql('{ nodes { edges { node { id hostname } } } }');
      const { node } = nodes.edges.find(
        (edge: any) => edge.node.hostname === at(system.members, 0).host.hostname,
      );
      hostname = node.hostname;
      await perform('updateNodeLabels', {
        cluster,
        nodes: [node.id],
        set: [{ key: 'zone', value: 'a' }],
        reason: 'a',
      });
      const { networks } = await system.graphql(
        'query($cluster: ID) { networks(cluster: $cluster) { edges { node { id name } } } }',
        {
          cluster,
        },
      );
      const front = networks.edges.find((edge: any) => edge.node.name === 'front').node;
      const created = await perform('createApiKey', { name: 'looks', role: 'VIEWER' });
      viewerKey = created.payload.key;
      pages = [
        ['/', null],
        [`/?cluster=${cluster}`, null, 'tr[data-id=shop]', '.health .bar', '[data-problem]'],
        ['/nodes', 'Nodes'],
        [`/nodes?view=cards&cluster=${cluster}`, 'Nodes', '.waiting-tasks'],
        [`/nodes/${node.id}`, node.hostname, chart],
        [`/hosts/${ids[3]}`, at(system.members, 3).host.hostname],
        [`/services?cluster=${cluster}`, 'Services'],
        [`/services/${cluster}/web`, 'web', chart],
        [`/services/${cluster}/web/shell`, 'Shell in web.1'],
        [`/services/${cluster}/web?tab=logs`, 'web'],
        [`/services/${cluster}/web?tab=configuration`, 'web'],
        [`/services/${cluster}/web?tab=history`, 'web'],
        ['/stacks', 'Stacks'],
        [`/stacks/${cluster}/shop`, 'shop', chart, 'main :text("first admin")'],
        [`/stacks/${cluster}/shop?tab=history`, 'shop'],
        [`/deploy/${cluster}?name=shop`, 'Deploy shop'],
        [`/deploy/${cluster}/git`, 'Follow git'],
        ['/networks', 'Networks'],
        [`/networks/${cluster}/${front.id}`, 'front'],
        ['/volumes', 'Volumes'],
        ['/help', 'Help'],
        ['/secrets', 'Secrets and configs'],
        // These four are old addresses, which redirect.
        ['/readiness', 'Readiness'],
        ['/what-if', 'What if'],
        ['/maintenance', 'Maintenance'],
        ['/hosts/add', 'Add a host'],
        ['/fleet', 'Fleet'],
        ['/activity', 'Activity'],
        [`/activity/${service.id}`, 'Created web'],
        ['/activity/1', 'Record 1'],
        ['/settings', 'Settings'],
        ['/settings/keys', 'Settings'],
        ['/settings/notifications', 'Settings'],
        ['/settings/webhooks', 'Settings'],
        ['/settings/registries', 'Settings'],
        ['/settings/repositories', 'Settings'],
        ['/nowhere', 'Page not found'],
      ];
      browser = await openBrowser();
    });
    afterAll(async () => {
      await browser?.close();
      await system?.stop();
      rmSync(root.path, { recursive: true });
    });

    /**
     * Looks at what is shown in every size. Colours do not depend on it, so they are looked at once in each theme.
     * @param turn another page begins with the other theme. 0: all themes in all sizes
     */
    const look = async (page: Page, turn: number): Promise<Record<string, Violation[]>> => {
      const found: Record<string, Violation[]> = {};
      const device = await page.context().newCDPSession(page);
      // The first two sizes, desktop and phone, cover both themes.
      const checkedSizes = hasFewRepetitions && turn !== 0 ? sizes.slice(0, 2) : sizes;
      for (const [index, [width, height, deviceScaleFactor]] of checkedSizes.entries()) {
        const size = { width, height, deviceScaleFactor, mobile: false };
        await device.send('Emulation.setDeviceMetricsOverride', size);
        const themes = ['light', 'dark'] as const;
        for (const colorScheme of turn === 0 ? themes : themes.slice((turn + index) % 2).slice(0, 1)) {
          await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
          const violations = await findViolations(page, turn === 0 || index < 2 ? 'all' : 'without colours');
          if (violations.length > 0) found[`${width} ${colorScheme}`] = violations;
        }
      }
      await device.detach();
      return found;
    };

    /** As a link does. */
    const open = async (page: Page, [path, title, ...parts]: (typeof pages)[number]): Promise<void> => {
      await page.evaluate((to) => history.pushState(null, '', to), path);
      await page
        .getByRole('heading', title === null ? { level: 1 } : { name: title, exact: true })
        .first()
        .waitFor();
      for (const part of parts) await page.locator(part).first().waitFor();
      await until(
        async () => (await page.getByRole('status').filter({ hasText: 'Loading' }).count()) === 0,
        'all of it is read',
      );
    };

    it('axe reports nothing: in light and dark, at every width, and at 200 %', {
      timeout: 600_000,
    }, async () => {
      const { page, faults } = await openBrowserSession(browser);
      const found: Record<string, unknown> = {};
      let turn = 1;
      const note = async (name: string): Promise<void> => {
        const here = await look(page, name === '/' ? 0 : turn++);
        if (Object.keys(here).length > 0) found[name] = here;
      };
      await page.goto(getConsoleUrl(system));
      await page.getByRole('button', { name: 'Sign in' }).waitFor();
      await note('sign in');
      await signIn(page, getConsoleUrl(system), system.server.adminKey);
      for (const each of pages) {
        await open(page, each);
        await note(each[0]);
      }
      const [path, name] = pages.find(([, title]) => title === hostname) ?? ['', ''];
      await open(page, [path, name]);
      const dialog = await chooseAction(page, `Actions for ${name}`, 'Drain');
      await dialog.locator('.impact-summary').waitFor();
      await note('a dialog');
      await page.keyboard.press('Escape');
      await page.keyboard.press('Control+k');
      await page.getByRole('option').first().waitFor();
      await note('the search');
      const search = page.getByRole('combobox', { name: 'Search' });
      await search.fill('shop');
      await page.getByRole('option', { name: /^shop\s*stack/ }).waitFor();
      await search.fill('scale shop');
      await page.getByRole('option', { name: 'Scale shop_api' }).waitFor();
      await page.keyboard.press('Enter');
      await page.getByRole('dialog', { name: 'Scale shop_api?' }).waitFor();
      expect(found).toEqual({});
      expect(faults).toEqual([]);
    });

    it('the search finds what was typed before the clusters had loaded', async () => {
      const { page } = await openBrowserSession(browser);
      const gate = new EventTarget();
      const released = once(gate, 'release');
      await page.route('**/graphql', async (route) => {
        if (route.request().postData()?.includes('query Situation')) await released;
        await route.continue();
      });
      await signIn(page, getConsoleUrl(system), system.server.adminKey);
      await page.keyboard.press('Control+k');
      const searched = page.waitForRequest((request) => !!request.postData()?.includes('query SearchNodes'));
      await page.keyboard.type('scale shop');
      await searched;
      gate.dispatchEvent(new Event('release'));
      await page.getByRole('option', { name: 'Scale shop_api' }).waitFor();
    });

    it.each([
      ['query ShellTasks', /\/shell$/],
      ['query NetworkPage', /^\/networks\/./],
    ])('does not say that an object is missing if its %s fails', async (query, pathPattern) => {
      const { page } = await openBrowserSession(browser);
      await page.route('**/graphql', (route) =>
        route.request().postData()?.includes(query) ? route.abort() : route.continue(),
      );
      await signIn(page, getConsoleUrl(system), system.server.adminKey);
      const [path = ''] = pages.find(([candidate]) => pathPattern.test(candidate)) ?? [];
      await page.evaluate((to) => history.pushState(null, '', to), path);
      await page.getByRole('alert').getByText('The server does not answer').waitFor();
      expect(await page.getByRole('main').innerText()).not.toMatch(/not found|was removed/);
    });

    it('a viewer sees all pages', async () => {
      const { page, faults } = await openBrowserSession(browser);
      await signIn(page, getConsoleUrl(system), viewerKey);
      const found: Record<string, unknown> = {};
      for (const each of pages) {
        await open(page, each);
        // The test above has already checked these pages with axe, as an admin.
        if (hasFewRepetitions) continue;
        const violations = await findViolations(page, 'without colours');
        if (violations.length > 0) found[each[0]] = violations;
      }
      expect(found).toEqual({});
      expect(faults).toEqual([]);
    });
  },
);
