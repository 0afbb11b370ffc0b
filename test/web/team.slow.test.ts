// The console of people whose grants name stacks: alone, next to a viewer's role, or next to another cluster.
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
} from '../support/browser.ts';
import { chooseAction, confirmAction, openPage, waitForOutcome } from '../support/console-actions.ts';
import { createEngineApi, type EngineApi } from '../support/engine-api.ts';
import { createPerform, type Perform } from '../support/perform.ts';
import { gracefulCommand } from '../support/services.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

const password = 'correct horse battery';

const createStackFile = ({
  command = gracefulCommand,
  replicas = 1,
}: {
  command?: readonly string[];
  replicas?: number;
} = {}): string => `services:
  web:
    image: bb:1
    entrypoint: ${JSON.stringify(command)}
    secrets: [key]
    configs: [site]
    volumes: ["data:/data"]
    deploy: {replicas: ${replicas}, update_config: {monitor: 2s}, restart_policy: {delay: 100ms}}
volumes: {data: {}}
secrets: {key: {file: ./key.txt}}
configs: {site: {file: ./site.conf}}
`;

describe.skipIf(browserSkipReason)(
  `teams in the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let system: System;
    let browser: Browser;
    let perform: Perform;
    let engine: EngineApi;
    let cluster: string;
    let page: Page;
    let dialog: Locator;
    /** Script errors, and errors in responses and subscriptions, of the current page. */
    let faults: string[];

    const signInWithGrants = async (name: string, grants: readonly object[]): Promise<void> => {
      expect(await perform('createAccount', { name, password, grants })).toMatchObject({
        state: 'SUCCEEDED',
      });
      await page?.context().close();
      ({ page, faults } = await openBrowserSession(browser));
      dialog = page.getByRole('dialog');
      await page.goto(getConsoleUrl(system));
      await page.getByLabel('Name').fill(name);
      await page.getByLabel('Password').fill(password);
      const recordErrors = (text: string): void => {
        if (/"errors":\[|"type":"error"/.test(text) && !text.includes('UNAUTHENTICATED')) faults.push(text);
      };
      page.on('websocket', (socket) =>
        socket.on('framereceived', ({ payload }) => recordErrors(String(payload))),
      );
      page.on('response', async (response) => {
        // The body of a response is gone once the page has navigated.
        if (response.url().endsWith('/graphql')) recordErrors(await response.text().catch(() => ''));
      });
      await page.getByLabel('Password').press('Enter');
      await page.locator('.side [data-connection=live]').waitFor();
    };
    const goto = async (path: string): Promise<void> => {
      await page.goto(new URL(path, getConsoleUrl(system)).href);
    };
    /** Waits for a text, and for the page's requests. */
    const expectPage = async (text: string | RegExp): Promise<void> => {
      await page.locator('main').getByText(text).filter({ visible: true }).first().waitFor();
      await page.waitForLoadState('networkidle');
      expect(await page.locator('main [role=alert]').allTextContents()).toEqual([]);
      if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/${Date.now()}.png` });
    };
    const search = async (text: string, expected: string): Promise<string> => {
      await page.keyboard.press('Control+k');
      await page.getByRole('combobox', { name: 'Search' }).fill(text);
      await page.getByRole('option', { name: expected }).first().waitFor();
      const results = await page.getByRole('listbox').innerText();
      await page.keyboard.press('Escape');
      return results;
    };
    const listPages = (): Promise<string[]> => page.locator('.nav a > span').allTextContents();
    const readSpec = async (name: string): Promise<any> => (await engine.get(`/services/${name}`)).Spec;
    const deployInEditor = async (content: string, change: string | RegExp): Promise<string> => {
      await page.getByRole('link', { name: 'Edit', exact: true }).click();
      await page.locator('.cm-content').fill(content);
      await page.locator('[data-step="shop_web"]').getByText(change).first().waitFor();
      await page.getByRole('checkbox', { name: /^Restore the previous state/ }).uncheck();
      await page.getByRole('button', { name: 'Deploy', exact: true }).click();
      await confirmAction(dialog, 'Deploy', 'a release');
      return waitForOutcome(dialog);
    };

    beforeAll(async () => {
      system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 2 });
      browser = await openBrowser();
      perform = createPerform(system.server.url, system.server.adminKey);
      const { hostId, host } = at(system.members, 0);
      cluster = (await perform('initCluster', { host: hostId, name: 'production', advertiseAddr: host.address })).clusterId.id;
      engine = createEngineApi(host);
      for (const stack of ['shop', 'zebra']) {
        const operation = await perform('deployStack', {
          cluster,
          stack,
          folder: '/app',
          files: [{ name: 'stack.yml', content: createStackFile() }],
          attachments: ['key.txt', 'site.conf'].map((name) => ({
            path: `/app/${name}`,
            content: `${name} of ${stack}`,
          })),
          resolveImage: 'NEVER',
        });
        expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
      }
    });
    afterEach(() => expect(faults.splice(0)).toEqual([]));
    afterAll(async () => {
      await browser?.close();
      await system?.stop();
    });

    describe('a person who has only stacks', () => {
      beforeAll(() =>
        signInWithGrants('dana', [
          { role: 'OPERATOR', stacks: ['shop', 'shop-*'], permissions: ['task:exec'] },
        ]),
      );

      it('has an overview of these stacks, and no Nodes page', async () => {
        await expectPage('In production, you have access to shop and shop-*.');
        expect(
          await page.getByRole('table', { name: 'Your stacks' }).getByRole('link').allTextContents(),
        ).toEqual(['shop', 'Edit']);
        expect(await listPages()).toEqual([
          'Overview',
          'Stacks',
          'Services',
          'Networks',
          'Volumes',
          'Secrets and configs',
          'Activity',
          'Settings',
        ]);
        expect(await findViolations(page, 'without colours')).toEqual([]);
      });

      it.each([
        ['/', /deployed.* shop/i],
        ['/stacks', 'shop'],
        ['/stacks/production/shop', 'web'],
        ['/stacks/production/shop?tab=logs', 'Pause'],
        ['/stacks/production/shop?tab=history', 'Succeeded'],
        ['/deploy/production', 'Stack file'],
        ['/services', 'web'],
        ['/services?tab=tasks', 'shop_web.1'],
        ['/services/production/shop_web', 'Started'],
        ['/services/production/shop_web?tab=logs', 'Pause'],
        ['/services/production/shop_web?tab=configuration', 'shop_default'],
        ['/services/production/shop_web?tab=history', 'All of its history'],
        ['/networks', 'shop_default'],
        ['/networks/production/shop_default', 'Virtual IP'],
        ['/volumes', 'shop_data'],
        ['/secrets', 'shop_site'],
        ['/activity', /deployed.* shop/i],
        ['/activity?show=access', 'Export'],
        ['/settings', 'Change your password'],
      ])('opens %s without an error or anything of another stack', async (path, text) => {
        await goto(path);
        await expectPage(text);
        expect(await page.locator('main').innerText()).not.toContain('zebra');
        expect(await page.locator('a[href^="/nodes"]').count()).toBe(0);
      });

      it.each([
        ['/nodes', 'No access to this page'],
        ['/nodes/add', 'No access to this page'],
        ['/fleet', 'No access to this page'],
        ['/settings/keys', 'No access to this page'],
        ['/stacks/production/zebra', 'Stack not found'],
        ['/services/production/zebra_web', 'Service not found'],
        ['/deploy/production?name=zebra', 'but have it only for shop and shop-*'],
      ])('is told why %s shows nothing', async (path, text) => {
        await goto(path);
        await expectPage(text);
      });

      it('finds only their own objects and pages', async () => {
        expect(await search('web', 'shop_web')).not.toContain('zebra');
        expect(await search('scale web', 'Scale shop_web')).not.toContain('zebra');
        expect(await search('page ', 'Stacks')).not.toMatch(/Nodes|Fleet|Maintenance/);
      });

      it('reads a config and opens a shell', async () => {
        await goto('/secrets');
        await chooseAction(page, 'Actions for shop_site', 'Show the content');
        expect(await dialog.getByLabel('Content').inputValue()).toBe('site.conf of shop');
        await goto('/services/production/shop_web');
        await page.getByRole('link', { name: 'Open a shell in shop_web.1' }).click();
        await page.locator('form.ask button[type=submit]').click();
        await page.locator('.xterm').waitFor();
        await page.keyboard.type('echo $((6 * 7))\n');
        await expectPage('shop_web.1, on');
      });

      it('sees a change by someone else without reloading', async () => {
        await openPage(page, 'Overview');
        await expectPage('Recent changes');
        await perform('scaleService', {
          cluster,
          services: [{ service: 'shop_web', replicas: 3 }],
          reason: 'for the sale',
        });
        await expectPage('for the sale');
        await expectPage('3 tasks are running');
      });

      it('edits, breaks and rolls back their stack', async () => {
        await goto(`/stacks/${cluster}/shop`);
        expect(await deployInEditor(createStackFile({ replicas: 2 }), '+ Replicas: 2')).toBe('SUCCEEDED');
        const goodSpec = await readSpec('shop_web');
        expect(goodSpec.Mode.Replicated.Replicas).toBe(2);

        await page.reload();
        const command = ['sh', '-c', 'echo no database; exit 3'];
        expect(await deployInEditor(createStackFile({ replicas: 2, command }), /no database/)).toBe('FAILED');
        await page.locator('.toast').getByRole('link', { name: 'Details' }).click();
        await page.locator('[data-failed-task]').getByText('no database').first().waitFor();
        await page
          .getByRole('link', { name: /^Record \d+/ })
          .first()
          .click();
        await page.getByText('Previous hash').waitFor();
        await openPage(page, 'Overview');
        const problem = page.locator('[data-problem]').filter({ hasText: 'shop_web' }).first();
        await problem.waitFor();
        await expectPage(/\d (problem|warning)/);
        await problem.getByRole('button', { name: /^Silence/ }).click();
        await confirmAction(dialog, 'Silence', 'working on it');
        await problem.getByText('Silenced until').waitFor();

        await goto(`/stacks/${cluster}/shop`);
        await chooseAction(page, 'More actions', 'Roll back');
        await confirmAction(dialog, 'Roll back', 'it crashes');
        expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
        expect((await readSpec('shop_web')).TaskTemplate.ContainerSpec).toEqual(
          goodSpec.TaskTemplate.ContainerSpec,
        );
        await openPage(page, 'Overview');
        await page.getByRole('heading', { name: 'No problems' }).waitFor();
      });

      it('deploys a new stack only under a granted name', async () => {
        await goto(`/deploy/${cluster}`);
        await page.getByLabel('Name').fill('blog');
        await page.locator('.cm-content').fill('services: {web: {image: "bb:1"}}');
        await expectPage(
          'You need the permission service:write for blog, but have it only for shop and shop-*',
        );
        await page.getByLabel('Name').fill('shop-preview');
        await page.locator('[data-step="shop-preview_web"]').waitFor();
      });

      it('changes their password', async () => {
        await goto('/settings');
        await page.getByRole('button', { name: 'Change your password' }).click();
        await dialog.getByLabel('Current password').fill(password);
        await dialog.getByLabel('New password').first().fill('another long password');
        await dialog.locator('button[type=submit]').click();
        await dialog.waitFor({ state: 'detached' });
      });
    });

    describe('a viewer of all who is an operator of shop', () => {
      const reason = 'You need the permission service:write for zebra, but have it only for shop';
      const findButton = (name: string): Locator =>
        page.locator('main').getByRole('button', { name, exact: true });

      beforeAll(() => signInWithGrants('kim', [{ role: 'VIEWER' }, { role: 'OPERATOR', stacks: ['shop'] }]));

      it('scales a service of shop', async () => {
        await goto('/services/production/shop_web');
        await findButton('Scale').click();
        await dialog.getByRole('spinbutton').fill('4');
        await confirmAction(dialog, 'Scale', 'more visitors');
        expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
        await until(async () => (await readSpec('shop_web')).Mode.Replicated.Replicas === 4, 'it is scaled');
      });

      it('sees the actions and logs of another stack disabled, with the reason', async () => {
        await goto('/services/production/zebra_web?tab=logs');
        await expectPage('You need the permission log:read for zebra, but have it only for shop.');
        expect(await findButton('Scale').isDisabled()).toBe(true);
        await goto('/services/production/zebra_web?tab=configuration');
        await expectPage('zebra_default');
        await goto('/stacks/production/zebra?tab=history');
        await expectPage('Succeeded');
        await findButton('More actions').click();
        expect(await page.getByRole('menuitem', { disabled: true }).allTextContents()).toEqual([
          expect.stringContaining(reason),
          expect.stringContaining(reason),
        ]);
        await page.keyboard.press('Escape');
        expect(await search('scale web', 'Scale shop_web')).not.toContain('zebra');
      });

      it('cannot change a selection with another stack, or the cluster', async () => {
        await goto('/services');
        await page.getByRole('checkbox', { name: 'shop_web' }).check();
        expect(await findButton('Scale').isDisabled()).toBe(false);
        await page.getByRole('checkbox', { name: 'zebra_web' }).check();
        expect(await findButton('Scale').isDisabled()).toBe(true);
        expect(await findButton('Create service').isDisabled()).toBe(true);
        await openPage(page, 'Nodes');
        await page.getByRole('checkbox', { name: 'Select all shown' }).check();
        await findButton('More actions').click();
        await page.getByRole('menuitem').first().waitFor();
        expect(await page.getByRole('menuitem', { disabled: false }).allTextContents()).toEqual([]);
      });
    });

    describe('a person who has one whole cluster and a stack in another', () => {
      let staging: string;

      beforeAll(async () => {
        const { hostId, host } = at(system.members, 1);
staging = (await perform('initCluster', { host: hostId, name: 'staging', advertiseAddr: host.address })).clusterId.id;
        await signInWithGrants('lee', [
          { role: 'OPERATOR', clusters: [staging] },
          { role: 'OPERATOR', clusters: [cluster], stacks: ['shop'] },
        ]);
      });

      it('sees both clusters, and nodes only in the whole one', async () => {
        await expectPage('No problems in your stacks');
        await page.getByRole('table').getByRole('link', { name: 'production' }).click();
        await expectPage('In production, you have access to shop.');
        expect(await listPages()).not.toContain('Nodes');
        for (const name of ['Stacks', 'Services', 'Networks', 'Volumes', 'Secrets and configs', 'Activity']) {
          await openPage(page, name);
          await expectPage('shop');
          expect(await page.locator('main').innerText()).not.toContain('zebra');
        }
        await goto('/services/production/shop_web');
        await expectPage('Started');
        await goto(`/nodes?cluster=${cluster}`);
        await expectPage('Yours in production is limited to shop.');
        await goto(`/?cluster=${staging}`);
        await expectPage('1 of 1 up');
        await openPage(page, 'Nodes');
        await expectPage('1 manager');
      });
    });
  },
);
