// The owner's account at the first sign-in, and what the console lets an admin do with it.
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { permissions } from '../../shared/permissions.ts';
import {
  browserSkipReason,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { createPerform, type Perform } from '../support/perform.ts';
import { type System, startSystem } from '../support/system.ts';

const password = 'correct horse battery';

describe.skipIf(browserSkipReason)(
  `owners in the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let system: System;
    let perform: Perform;
    let browser: Browser;

    beforeAll(async () => {
      system = await startSystem({ engines: { kind: 'simulated', version: '20.10', speed: 1 }, hosts: 1 });
      perform = createPerform(system.server.url, system.server.adminKey);
      browser = await openBrowser();
    });
    afterAll(async () => {
      await browser?.close();
      await system?.stop();
    });

    it('offers the owner’s account at the first sign-in, and signs in with it', async () => {
      const { page } = await openBrowserSession(browser);
      const { payload } = await perform('createSignInLink', {});
      await page.goto(`${getConsoleUrl(system)}#ticket=${payload.ticket}`);
      const offer = page.getByRole('button', { name: 'Set up your account' });
      await offer.click();
      await page.getByRole('dialog').getByLabel('Name', { exact: true }).fill('Olga');
      await page.getByLabel('New password').fill(password);
      await page.getByRole('button', { name: 'Create the account' }).click();
      await page.getByRole('button', { name: 'olga' }).click();
      await page.getByRole('menuitem', { name: /^Sign out.*Owner/ }).waitFor();
      expect(await page.getByRole('menuitem').count()).toBe(1);
      expect(await offer.count()).toBe(0);
    });

    it('names the roles, and lets an admin neither grant nor change ownership', async () => {
      const grants = { name: 'ada', role: 'ADMIN', permissions: Object.keys(permissions) };
      await perform('createAccount', { ...grants, password });
      const { page } = await openBrowserSession(browser);
      await signIn(
        page,
        `${getConsoleUrl(system)}settings`,
        (await perform('createApiKey', grants)).payload.key,
      );
      await page.getByRole('row', { name: /ada Admin and 8 permissions/ }).waitFor();
      await page
        .getByRole('row', { name: /olga Owner/ })
        .getByRole('button', { name: 'Actions for olga' })
        .click();
      await page.getByRole('menuitem', { name: /^Delete/, disabled: true }).waitFor();
      expect(await page.getByRole('menuitem', { disabled: false }).count()).toBe(0);
      await page.keyboard.press('Escape');
      await page.getByRole('button', { name: 'Add an account' }).click();
      for (const role of ['Viewer', 'Operator', 'Admin', 'Owner'])
        expect(await page.getByRole('option', { name: role }).isDisabled()).toBe(role === 'Owner');
    });
  },
);
