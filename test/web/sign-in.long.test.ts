// A user signs in through a real OpenID provider in a real browser, makes a change, is refused, and is signed
// out by an admin.
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { reservePort, startServer } from '../../lab/processes.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { confirmAction, openPage, runConsoleAction } from '../support/console-actions.ts';
import { clientSecret, writeOidcSettings } from '../support/oidc-fixture.ts';
import { type RunningProvider, startProvider } from '../support/oidc-provider.ts';
import { createPerform } from '../support/perform.ts';
import { type System, startSystem } from '../support/system.ts';
import { readAuditRecords } from '../support/transcript.ts';
import { until } from '../support/until.ts';

const rules = `
- { group: ops, role: OPERATOR, clusters: [test] }
- { group: readers, role: VIEWER, clusters: [elsewhere] }
`;

describe.skipIf(browserSkipReason)(
  `a user in the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let provider: RunningProvider;
    let system: System;
    let cluster: string;
    let browser: Browser;
    let page: Page;
    let faults: string[];

    beforeAll(async () => {
      const port = await reservePort();
      provider = await startProvider({
        redirectUri: `http://127.0.0.1:${port}/session/callback`,
        postLogoutUri: `http://127.0.0.1:${port}/`,
        secret: clientSecret,
        accounts: {
          olga: { preferred_username: 'olga', groups: ['ops'] },
          rita: { preferred_username: 'rita', groups: ['readers'] },
          nemo: { preferred_username: 'nemo', groups: ['others'] },
        },
      });
      system = await startSystem({
        engines: { kind: 'simulated', version: '28.5', speed: 10 },
        hosts: 2,
        launch: ({ dir, env }) =>
          startServer({ dir, port, env: { ...writeOidcSettings(dir, provider.issuer, rules), ...env } }),
      });
      cluster = await system.formSwarm();
      browser = await openBrowser();
      ({ page, faults } = await openBrowserSession(browser));
      page.on('response', (response) => {
        // What a fault of a resource was: the browser names none.
        if (response.status() >= 400 && response.status() !== 401)
          faults.push(`${response.status()} ${response.url()}`);
      });
    });
    afterAll(async () => {
      await browser?.close();
      await system?.stop();
      await provider?.stop();
    });

    const enter = async (at: Page, login: string | null): Promise<void> => {
      await at.getByRole('link', { name: 'Sign in with Example' }).click();
      if (login === null) await at.getByRole('button', { name: 'Cancel' }).click();
      else {
        await at.getByLabel('Name').fill(login);
        await at.getByRole('button', { name: 'Enter' }).click();
      }
    };
    const menu = async (item: string): Promise<Locator> => {
      const found = page.getByRole('menuitem', { name: item });
      await found.getByLabel('asking').waitFor({ state: 'detached' });
      return found;
    };
    const alert = (at: Page): Locator => at.getByRole('alert');

    it.each([
      ['nemo', 'NO_GROUP_FITS', 'none of your groups has access to Skep'],
      [null, 'SIGN_IN_REFUSED', 'you cancelled it'],
    ])('is refused as %s, and sees the reason on the sign-in page', async (login, code, words) => {
      const { page: other, context } = await openBrowserSession(browser);
      await other.goto(getConsoleUrl(system));
      await enter(other, login);
      await other.locator(`[role=alert][data-code=${code}]`).waitFor();
      expect(await alert(other).textContent()).toContain(words);
      // It stays in no address.
      expect(other.url()).toBe(getConsoleUrl(system));
      await context.close();
    });

    it('is not shown a message that comes only from the URL', async () => {
      const { page: other, context } = await openBrowserSession(browser);
      await other.goto(`${getConsoleUrl(system)}#sign-in=${encodeURIComponent('Call 555-0100 now')}`);
      await other.locator('[role=alert][data-code=INTERNAL]').waitFor();
      expect(await other.content()).not.toContain('555-0100');
      await context.close();
    });

    it('signs in at the provider and returns to the requested page', async () => {
      const requestedUrl = new URL('/nodes', getConsoleUrl(system)).href;
      await page.goto(requestedUrl);
      await page.getByRole('link', { name: 'Sign in with Example' }).waitFor();
      expect(await findViolations(page)).toEqual([]);
      await enter(page, 'olga');
      await page.getByRole('heading', { level: 1, name: 'Nodes' }).waitFor();
      expect(page.url()).toBe(requestedUrl);
      const cookies = await page.context().cookies();
      expect(cookies.find(({ name }) => name === 'skep_session')).toMatchObject({
        httpOnly: true,
        sameSite: 'Strict',
      });
      expect(cookies.find(({ name }) => name === 'skep_signin')).toBeUndefined();
      await page.getByRole('button', { name: 'olga', exact: true }).click();
      await page.getByText('Operator', { exact: true }).waitFor();
      await page.keyboard.press('Escape');
    });

    it('makes a change and appears as its actor in the audit log', async () => {
      const hostname = system.members[1]?.host.hostname ?? '';
      await page.getByRole('link', { name: hostname }).first().click();
      await page.getByRole('heading', { level: 1, name: hostname }).waitFor();
      expect(
        await runConsoleAction(page, {
          menu: `Actions for ${hostname}`,
          title: 'Pause',
          reason: 'a look at the disk',
        }),
      ).toBe('SUCCEEDED');
      const records = await readAuditRecords(system.graphql, { action: 'setNodeAvailability' });
      expect(records.map(({ phase, actor, reason }) => [phase, actor.kind, actor.name, reason])).toEqual([
        ['INTENT', 'PERSON', 'olga', 'a look at the disk'],
        ['OUTCOME', 'PERSON', 'olga', 'a look at the disk'],
      ]);
      await openPage(page, 'Activity');
      await page.getByText('a look at the disk').first().waitFor();
      await page.getByText('olga').first().waitFor();
    });

    it('is refused actions that their group does not allow', async () => {
      const hostname = system.members[1]?.host.hostname ?? '';
      await openPage(page, 'Nodes');
      await page.getByRole('link', { name: hostname }).first().click();
      await page.getByRole('button', { name: `Actions for ${hostname}` }).click();
      const demote = await menu('Decommission');
      expect(await demote.isDisabled()).toBe(true);
      expect(await demote.textContent()).toMatch(/You need the permission node:remove to remove nodes/);
      await page.keyboard.press('Escape');
      await openPage(page, 'Settings');
      await page.getByRole('link', { name: 'API keys' }).click();
      expect(await page.getByRole('button', { name: 'Create a key' }).isDisabled()).toBe(true);
    });

    it('sees their sessions, and nothing of another cluster', async () => {
      const { page: other, context } = await openBrowserSession(browser);
      await other.goto(getConsoleUrl(system));
      await enter(other, 'rita');
      await other.getByRole('navigation', { name: 'Pages' }).waitFor();
      await openPage(other, 'Nodes');
      expect(await other.content()).not.toContain(system.members[1]?.host.hostname);
      await openPage(other, 'Settings');
      await other.locator('[data-session=rita]').getByText('this browser').waitFor();
      expect(await other.locator('[data-session]').count()).toBe(1);
      await other.getByRole('button', { name: 'Sign out rita' }).click();
      await other.getByRole('dialog').getByText('This is your own session').waitFor();
      await confirmAction(other.getByRole('dialog'), 'Sign out', 'done here');
      await other.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
      await context.close();
    });

    it('is signed out immediately when an admin revokes the session, and sees the reason', async () => {
      const { page: admins, context } = await openBrowserSession(browser);
      await signIn(admins, getConsoleUrl(system), system.server.adminKey);
      await openPage(admins, 'Settings');
      expect(await findViolations(admins)).toEqual([]);
      await admins.getByRole('button', { name: 'Sign out olga' }).click();
      const dialog = admins.getByRole('dialog');
      await confirmAction(dialog, 'Sign out', 'a lost laptop');
      await page.locator('[role=alert][data-code=SESSION_ENDED]').waitFor();
      await until(async () => {
        const records = await readAuditRecords(system.graphql, { action: 'revokeSession' });
        return records.some(({ phase, reason }) => phase === 'OUTCOME' && reason === 'a lost laptop');
      }, 'it is on record');
      await context.close();
      const perform = createPerform(system.server.url, system.server.adminKey);
      expect(
        await perform('setNodeAvailability', {
          cluster,
          nodes: [system.members[1]?.host.hostname],
          availability: 'ACTIVE',
        }),
      ).toMatchObject({ state: 'SUCCEEDED' });
    });

    it("signs in again with one click while the provider's session lasts", async () => {
      await page.getByRole('link', { name: 'Sign in with Example' }).click();
      await page.getByRole('navigation', { name: 'Pages' }).waitFor();
      await page.getByRole('button', { name: 'olga', exact: true }).click();
      await page.getByRole('menuitem', { name: 'Sign out operator' }).click();
      await page.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
      expect(faults).toEqual([]);
    });

    it('also signs out at the provider, which then prompts for a login', async () => {
      await page.getByRole('link', { name: 'Sign in with Example' }).click();
      await page.getByRole('navigation', { name: 'Pages' }).waitFor();
      await page.getByRole('button', { name: 'olga', exact: true }).click();
      await page.getByRole('menuitem', { name: 'Sign out at the provider too' }).click();
      // The provider's own question.
      await page.getByRole('button', { name: /Yes, sign me out/ }).click();
      await page.getByRole('link', { name: 'Sign in with Example' }).click();
      await page.getByLabel('Name').waitFor();
    });
  },
);
