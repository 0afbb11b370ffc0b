// A read-only user sees the same pages. Unavailable actions are shown disabled, with the reason.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  browserSkipReason,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(
  `a viewer in the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let system: System;
    let browser: Browser;
    let page: Page;
    let keyId: string;

    beforeAll(async () => {
      system = await startSystem({ engines: { kind: 'simulated', version: '20.10', speed: 4 }, hosts: 2 });
      await system.formSwarm();
      const { createApiKey } = await system.graphql(
        'mutation { createApiKey(input: { name: "looks", role: VIEWER }) { key apiKey { id } } }',
      );
      keyId = createApiKey.apiKey.id;
      browser = await openBrowser();
      page = (await openBrowserSession(browser)).page;
      await signIn(page, getConsoleUrl(system), createApiKey.key);
    });
    afterAll(async () => {
      await browser?.close();
      await system?.stop();
    });

    it('is refused with a wrong key, and sees an error', async () => {
      const { page: other } = await openBrowserSession(browser);
      await other.goto(getConsoleUrl(system));
      await other.getByLabel('API key').fill('skep_key_aaaaaaaa_wrong');
      await other.getByRole('button', { name: 'Sign in' }).click();
      await other.locator('[role=alert][data-code=UNAUTHENTICATED]').waitFor();
    });

    it('sees nodes, with every action disabled and the missing permission named', async () => {
      await page.getByRole('link', { name: 'Nodes', exact: true }).click();
      await page.getByRole('checkbox', { name: 'Select all shown' }).check();
      await page.getByRole('button', { name: 'More actions' }).click();
      const items = page.getByRole('menuitem');
      await until(async () => (await items.count()) >= 7, 'the menu is there');
      for (const item of await items.all()) {
        expect(await item.isDisabled()).toBe(true);
        expect(await item.textContent()).toMatch(/Viewers cannot .* \(permission \w+:\w+\)/);
      }
      // The reasons make the menu longer than the room on either side of its button.
      const { y = -1, height = 0 } = (await page.getByRole('menu').boundingBox()) ?? {};
      expect(y).toBeGreaterThanOrEqual(0);
      expect(y + height).toBeLessThanOrEqual(900);
      await page.keyboard.press('Escape');
    });

    it('cannot change a cluster either', async () => {
      await page.getByRole('link', { name: 'Overview' }).click();
      await page.getByRole('button', { name: 'Actions for test' }).click();
      await until(async () => (await page.getByRole('menuitem').count()) > 0, 'the menu is there');
      // The only enabled item is a link to a page.
      const enabled = page.getByRole('menuitem', { disabled: false });
      expect(await enabled.allTextContents()).toEqual([expect.stringMatching(/^Fleet document/)]);
      await page.keyboard.press('Escape');
    });

    it('cannot choose the role manager with permissions to join and to read tokens', async () => {
      const { createApiKey } = await system.graphql(
        'mutation { createApiKey(input: { name: "joins", role: VIEWER, permissions: ["host:join", "secret:reveal"] }) { key } }',
      );
      const { host } = await system.enrol(await system.machines.addHost());
      const { page: other } = await openBrowserSession(browser);
      await signIn(other, getConsoleUrl(system), createApiKey.key);
      const expectWorkersOnly = async (): Promise<void> => {
        const dialog = other.getByRole('dialog');
        await dialog.getByText('Viewers cannot promote nodes (permission node:promote)').waitFor();
        await dialog.getByRole('button', { name: 'Manager', disabled: true }).click({ force: true });
        await dialog.getByRole('button', { name: 'Worker', pressed: true }).waitFor();
        await other.keyboard.press('Escape');
      };
      await other.getByRole('link', { name: 'Overview' }).click();
      await other.getByRole('button', { name: 'Actions for test' }).click();
      await other.getByRole('menuitem', { name: 'Show join command' }).click();
      await expectWorkersOnly();
      await other.getByRole('link', { name: 'Nodes', exact: true }).click();
      await other.getByRole('checkbox', { name: host.hostname }).check();
      await other.getByRole('button', { name: 'More actions' }).click();
      await other.getByRole('menuitem', { name: 'Join swarm' }).click();
      await expectWorkersOnly();
    });

    it('learns that host:enrol for one cluster does not show what can add hosts', async () => {
      const { clusters } = await system.graphql('{ clusters { id } }');
      const { createApiKey } = await system.graphql(
        'mutation($id: ID!) { createApiKey(input: { name: "local", role: ADMIN, clusters: [$id] }) { key } }',
        { id: clusters[0].id },
      );
      const { page: other } = await openBrowserSession(browser);
      await signIn(other, getConsoleUrl(system), createApiKey.key);
      await other.getByRole('link', { name: 'Nodes', exact: true }).click();
      await other.getByText('you need the permission host:enrol for all clusters').waitFor();
    });

    it('is signed out when the key is revoked, and sees the reason', async () => {
      await system.graphql(
        'mutation($id: ID!) { revokeApiKey(input: { id: $id, reason: "gone" }) { state } }',
        {
          id: keyId,
        },
      );
      await page.locator('[role=alert][data-code=SESSION_ENDED]').waitFor();
      await page.reload();
      await page.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
    });
  },
);
