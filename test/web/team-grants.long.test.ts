// The console with grants for stacks: alone, next to a viewer's role, or next to another cluster.
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { browserSkipReason } from '../support/browser.ts';
import {
  chooseAction,
  confirmAction,
  fillStackFile,
  openPage,
  waitForOutcome,
} from '../support/console-actions.ts';
import {
  startTeamFixture,
  type TeamFixture,
  type TeamSession,
  teamPassword,
} from '../support/team-fixture.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(`grants for stacks in the console${browserSkipReason ?? ''}`, () => {
  let fixture: TeamFixture;
  let session: TeamSession;
  let page: Page;
  let dialog: Locator;

  const signInWithGrants = async (name: string, grants: readonly object[]): Promise<void> => {
    await page?.context().close();
    session = await fixture.signInWithGrants(name, grants);
    page = session.page;
    dialog = page.getByRole('dialog');
  };

  beforeAll(async () => {
    fixture = await startTeamFixture({ hosts: 2 });
  });
  afterEach(() => expect(session.faults.splice(0)).toEqual([]));
  afterAll(() => fixture?.stop());

  describe('a person who has only stacks', () => {
    beforeAll(() =>
      signInWithGrants('dana', [
        { role: 'OPERATOR', stacks: ['shop', 'shop-*'], permissions: ['task:exec', 'config:reveal'] },
      ]),
    );

    it.each([
      ['/nodes', 'No access to this page'],
      ['/nodes/add', 'No access to this page'],
      ['/nodes/maintenance', 'No access to this page'],
      ['/hosts', 'No access to this page'],
      ['/fleet', 'No access to this page'],
      ['/settings/keys', 'No access to this page'],
      ['/stacks/production/zebra', 'Stack not found'],
      ['/services/production/zebra_web', 'Service not found'],
      ['/services/production/zebra_web/shell', 'not found'],
      ['/activity/1', 'Record not found'],
      ['/deploy/production?name=zebra', 'but have it only for shop and shop-*'],
    ])('sees why %s is unavailable', async (path, text) => {
      await session.goto(path);
      await session.expectPage(text);
    });

    it('opens a link to a network only if it is theirs', async () => {
      await session.goto(`/networks/production/${await fixture.readNetworkId('shop_default')}`);
      await session.expectPage('Virtual IP');
      await session.goto(`/networks/production/${await fixture.readNetworkId('zebra_default')}`);
      await session.expectPage('Network not found');
    });

    it('finds only their own objects and pages', async () => {
      expect(await session.search('web', 'shop_web')).not.toContain('zebra');
      expect(await session.search('scale web', 'Scale shop_web')).not.toContain('zebra');
      expect(await session.search('page ', 'Stacks')).not.toMatch(/Nodes|Fleet|Maintenance/);
    });

    it('reads a config, and requests a shell that only the host refuses', async () => {
      await session.goto('/secrets');
      await chooseAction(page, 'Actions for shop_site', 'Show the content');
      expect(await dialog.getByLabel('Content').inputValue()).toBe('site.conf of shop');
      await session.goto('/services/production/shop_web');
      await page.getByRole('link', { name: 'Open a shell in shop_web.1' }).click();
      await page.locator('form.ask button[type=submit]').click();
      // Simulated hosts run no programs. A missing permission would be named in this message too.
      await session.expectPage(/running a program in shop_web: the agent of \S+ does not allow exec\.$/);
      await session.expectPage('shop_web.1, on');
    });

    it('sees a change by someone else without reloading', async () => {
      await openPage(page, 'Overview');
      await session.expectPage('Recent changes');
      await fixture.perform('scaleService', {
        cluster: fixture.cluster,
        services: [{ service: 'shop_web', replicas: 3 }],
        reason: 'for the sale',
      });
      await session.expectPage('for the sale');
      await session.expectPage('3 tasks are running');
    });

    it('deploys a new stack only under a granted name', async () => {
      await session.goto(`/deploy/${fixture.cluster}`);
      await page.getByLabel('Name').fill('blog');
      await fillStackFile(page, 'services: {web: {image: "bb:1"}}');
      await session.expectPage(
        'You need the permission service:write for blog, but have it only for shop and shop-*',
      );
      await page.getByLabel('Name').fill('shop-preview');
      await page.locator('[data-step="shop-preview_web"]').waitFor();
    });

    it('creates a sign-in link', async () => {
      await session.goto('/settings');
      await page.getByRole('button', { name: 'Sign in on another device' }).click();
      await dialog.locator('button[type=submit]').click();
      expect(await dialog.getByLabel('sign-in link', { exact: true }).inputValue()).toMatch(/^http.*#/);
    });

    it('changes their password, and signs in with the new one', async () => {
      await session.goto('/settings');
      await page.getByRole('button', { name: 'Change your password' }).click();
      await dialog.getByLabel('Current password').fill(teamPassword);
      await dialog.getByLabel('New password').first().fill('another long password');
      await dialog.locator('button[type=submit]').click();
      await page.getByText('Your session has ended').waitFor();
      await page.getByLabel('Name').fill('dana');
      await page.getByLabel('Password').fill('another long password');
      await page.getByLabel('Password').press('Enter');
      await session.expectPage('Change your password');
    });
  });

  describe('a viewer of all who is an operator of shop', () => {
    const reason = 'You need the permission service:write for zebra, but have it only for shop';
    const findButton = (name: string): Locator =>
      page.locator('main').getByRole('button', { name, exact: true });

    beforeAll(() => signInWithGrants('kim', [{ role: 'VIEWER' }, { role: 'OPERATOR', stacks: ['shop'] }]));

    it('scales a service of shop', async () => {
      await session.goto('/services/production/shop_web');
      await findButton('Scale').click();
      await dialog.getByRole('spinbutton').fill('4');
      await confirmAction(dialog, 'Scale', 'more visitors');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      await until(
        async () => (await fixture.readSpec('shop_web')).Mode.Replicated.Replicas === 4,
        'it is scaled',
      );
    });

    it('sees the actions and logs of another stack disabled, with the reason', async () => {
      await session.goto('/services/production/zebra_web?tab=logs');
      await session.expectPage('You need the permission log:read for zebra, but have it only for shop.');
      expect(await findButton('Scale').isDisabled()).toBe(true);
      await session.goto('/services/production/zebra_web?tab=configuration');
      await session.expectPage('zebra_default');
      await session.goto('/stacks/production/zebra?tab=history');
      await session.expectPage('Succeeded');
      await findButton('More actions').click();
      expect(await page.getByRole('menuitem', { disabled: true }).allTextContents()).toEqual([
        expect.stringContaining(reason),
        expect.stringContaining('You need the permission repository:write'),
        expect.stringContaining(reason),
      ]);
      await page.keyboard.press('Escape');
      expect(await session.search('scale web', 'Scale shop_web')).not.toContain('zebra');
    });

    it('cannot change a selection with another stack, or the cluster', async () => {
      await session.goto('/services');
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
      staging = await fixture.initCluster(1, 'staging');
      await signInWithGrants('lee', [
        { role: 'OPERATOR', clusters: [staging] },
        { role: 'OPERATOR', clusters: [fixture.cluster], stacks: ['shop'] },
      ]);
    });

    it('sees both clusters, and nodes only in the whole one', async () => {
      await session.expectPage('No problems in your stacks');
      await page.getByRole('table').getByRole('link', { name: 'production' }).click();
      await session.expectPage('In production, you have access to shop.');
      expect(await session.listPages()).not.toContain('Nodes');
      for (const name of ['Stacks', 'Services', 'Networks', 'Volumes', 'Secrets and configs', 'Activity']) {
        await openPage(page, name);
        await session.expectPage('shop');
        expect(await page.locator('main').innerText()).not.toContain('zebra');
      }
      await session.goto('/services/production/shop_web');
      await session.expectPage('Created');
      await session.goto(`/nodes?cluster=${fixture.cluster}`);
      await session.expectPage('Yours in production is limited to shop.');
      await session.goto(`/?cluster=${staging}`);
      await session.expectPage('1 of 1 up');
      await openPage(page, 'Nodes');
      await session.expectPage('1 manager');
    });
  });
});
