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
