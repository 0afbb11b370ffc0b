// Nothing that a user typed into the console stays in the browser for the next one.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  browserSkipReason,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { fillStackFile } from '../support/console-actions.ts';
import { createPerform, type Perform } from '../support/perform.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

const password = 'typed-by-the-operator';

describe.skipIf(browserSkipReason)(
  `the browser's storage (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let system: System;
    let perform: Perform;
    let browser: Browser;
    let editorUrl: string;

    beforeAll(async () => {
      system = await startSystem({ engines: { kind: 'simulated', version: '20.10', speed: 4 }, hosts: 1 });
      editorUrl = `${getConsoleUrl(system)}deploy/${await system.formSwarm()}`;
      perform = createPerform(system.server.url, system.server.adminKey);
      browser = await openBrowser();
    });
    afterAll(async () => {
      await browser?.close();
      await system?.stop();
    });

    const stored = (page: Page): Promise<string> =>
      page.evaluate('JSON.stringify({ ...sessionStorage, ...localStorage })');

    /** A new operator, who has typed a stack file and chosen a setting. */
    const withDraft = async (name: string): Promise<{ page: Page; keyId: string }> => {
      const { payload } = await perform('createApiKey', { name, role: 'OPERATOR' });
      const { page } = await openBrowserSession(browser);
      await signIn(page, editorUrl, payload.key);
      await fillStackFile(page, `services: {web: {image: x, environment: {PASS: ${password}}}}`);
      await page.evaluate("localStorage.setItem('skep-drain-minutes', '7')");
      await until(async () => (await stored(page)).includes(password), 'the draft is stored');
      return { page, keyId: payload.apiKey.id };
    };

    it('is empty after signing out', async () => {
      const { page } = await withDraft('leaves');
      await page.getByRole('button', { name: 'leaves' }).click();
      await page.getByRole('menuitem', { name: /^Sign out/ }).click();
      await page.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
      expect(await stored(page)).toBe('{}');
    });

    it('is empty after the session has ended', async () => {
      const { page, keyId } = await withDraft('revoked');
      await perform('revokeApiKey', { id: keyId, reason: 'left the team' });
      await page.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
      expect(await stored(page)).toBe('{}');
    });

    it('has no ticket left after a link is pasted into the open sign-in page', async () => {
      const { page } = await openBrowserSession(browser);
      await page.goto(getConsoleUrl(system));
      await page.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
      const { payload } = await perform('createSignInLink', { reason: 'same tab' });
      await page.evaluate(`location.hash = 'ticket=${payload.ticket}'`);
      await page.getByRole('navigation', { name: 'Pages' }).waitFor();
      expect(page.url() + (await stored(page))).not.toContain(payload.ticket);
    });

    it('is cleared when another user signs in with a link', async () => {
      const { page } = await withDraft('replaced');
      const { payload } = await perform('createSignInLink', { reason: 'another user' });
      await page.goto(`${getConsoleUrl(system)}#ticket=${payload.ticket}`);
      await page.getByRole('navigation', { name: 'Pages' }).waitFor();
      expect(await stored(page)).not.toMatch(new RegExp(`${password}|drain-minutes`));
    });
  },
);
