// Keys, sign-in links and new hosts: each secret is shown once and grants the access that it should.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startAgent } from '../../lab/processes.ts';
import { createKey, isAccepted, signInAsOwner } from '../server/features/people/offboarding/fixture.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { chooseAction, confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';

describe.skipIf(browserSkipReason)(
  `access in the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let signed: ConsoleFixture;

    beforeAll(async () => {
      signed = await startConsoleFixture({ hosts: 1 });
    });
    afterAll(() => signed?.stop());

    it('a key is shown once, signs in with its permissions, and is signed out when it is revoked', async () => {
      const { system, browser, page, goto } = signed;
      await goto('/settings/keys');
      await page.getByRole('button', { name: 'Create a key' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByRole('textbox', { name: /^Name/ }).fill('pipelines');
      await dialog.getByRole('textbox', { name: 'Reason' }).fill('releases');
      await dialog.getByRole('button', { name: 'Create the key' }).click();
      const key = await dialog.getByLabel('API key', { exact: true }).inputValue();
      expect(key).toMatch(/^skep_key_/);
      await page.keyboard.press('Escape');
      await dialog.waitFor({ state: 'detached' });
      await page.getByRole('cell', { name: 'pipelines', exact: true }).waitFor();
      expect(await page.content()).not.toContain(key);

      const { page: other } = await openBrowserSession(browser);
      await signIn(other, getConsoleUrl(system), key);
      await other.goto(new URL('/settings/keys', getConsoleUrl(system)).href);
      await other.getByText('(permission key:admin)').waitFor();
      expect(await other.getByRole('button', { name: 'Create a key' }).isDisabled()).toBe(true);

      await page.getByRole('button', { name: 'Revoke pipelines' }).click();
      await dialog.getByRole('textbox', { name: 'Reason' }).fill('no releases');
      await dialog.getByLabel('Type pipelines to confirm').fill('pipelines');
      await dialog.getByRole('button', { name: 'Revoke', exact: true }).click();
      await other.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
    });

    it('a user gets an account, signs in with it, changes the password, and is disabled', async () => {
      const { system, browser, page, goto } = signed;
      await goto('/access');
      await page.getByRole('button', { name: 'Add an account' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByRole('textbox', { name: /^Name/ }).fill('Alice');
      await dialog.getByLabel('New password').fill('correct horse battery');
      await dialog.getByRole('button', { name: 'Add the account' }).click();
      await dialog.getByText('can sign in now').waitFor();
      await page.keyboard.press('Escape');

      const { page: other } = await openBrowserSession(browser);
      const enter = async (password: string) => {
        await other.getByLabel('Name').fill('alice');
        await other.getByRole('textbox', { name: 'Password' }).fill(password);
        await other.getByRole('button', { name: 'Sign in', exact: true }).click();
      };
      await other.goto(getConsoleUrl(system));
      await enter('not the password');
      await other
        .getByRole('alert')
        .getByText(/name or the password is wrong/i)
        .waitFor();
      expect(await findViolations(other)).toEqual([]);
      await enter('correct horse battery');
      await other.getByRole('navigation', { name: 'Pages' }).waitFor();
      await other.goto(new URL('/access', getConsoleUrl(system)).href);
      await other.getByRole('button', { name: 'Change your password' }).click();
      const own = other.getByRole('dialog');
      await own.getByLabel('Current password').fill('correct horse battery');
      await own.getByLabel('New password').fill('another long password');
      await own.getByRole('button', { name: 'Set the password' }).click();
      await other.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
      await enter('another long password');
      await other.getByRole('navigation', { name: 'Pages' }).waitFor();

      const runAction = async (title: string, reason: string): Promise<void> => {
        await page.getByRole('button', { name: 'Actions for alice' }).click();
        await page.getByRole('menuitem', { name: title }).click();
        await confirmAction(dialog, title, reason);
        expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      };
      await runAction('Block', 'left the team');
      await other.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
      await page.getByRole('row').getByText('blocked').waitFor();
      await other.context().close();
    });

    it('all access of a person is revoked in one dialog, except for a key that is kept', async () => {
      const { system, page, goto } = signed;
      const { server } = system;
      const bea = await signInAsOwner(server, 'bea');
      const [laptop, deploy] = [
        await createKey(server, bea, 'laptop'),
        await createKey(server, bea, 'deploy'),
      ];
      await deploy.perform('createEnrolment', { name: 'pool' });
      await bea('revealJoinToken', { role: 'MANAGER' });
      await bea('createAccount', { name: 'helper', password: 'a very long password', role: 'VIEWER' });
      await goto('/access');
      const dialog = await chooseAction(page, 'Actions for bea', 'Revoke all access');
      await dialog.getByText(/deploy is an API key that bea created. It was last used/).waitFor();
      await dialog.getByLabel('Revoke deploy').uncheck();
      await dialog.getByRole('list', { name: 'Warnings' }).getByText('deploy', { exact: true }).waitFor();
      expect(await findViolations(page)).toEqual([]);
      await dialog.getByLabel('Type bea to confirm').fill('bea');
      await confirmAction(dialog, 'Revoke all access', 'left the team');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      expect([await isAccepted(server, laptop), await isAccepted(server, deploy)]).toEqual([false, true]);
    });

    it('a sign-in link is created and works', async () => {
      const { browser, page, goto } = signed;
      await goto('/access');
      await page.getByRole('button', { name: 'Sign in on another device' }).click();
      await page.getByRole('button', { name: 'Create the link' }).click();
      const link = page.getByLabel('sign-in link');
      const { page: other } = await openBrowserSession(browser);
      await other.goto(await link.inputValue());
      await other.getByRole('navigation', { name: 'Pages' }).waitFor();
      await other.context().close();
      await page.keyboard.press('Escape');
    });

    it('a registry is saved when it accepts the password, which is never shown again', async () => {
      const { page, goto } = signed;
      await goto('/settings/registries');
      await page.getByText('None yet').waitFor();
      await page.getByRole('button', { name: 'Add a registry' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByRole('textbox', { name: /^Registry/ }).fill('private.test');
      await dialog.getByRole('textbox', { name: 'User name' }).fill('ci');
      const password = dialog.getByLabel('Password or access token');
      await password.fill('wrong');
      await confirmAction(dialog, 'Save', 'private images');
      await dialog.getByText('private.test refused the user name or password').waitFor();
      await password.fill('right');
      await dialog.getByRole('button', { name: 'Save', exact: true }).click();
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      const row = page.getByRole('row', { name: /private.test/ });
      await row.getByText('ci').waitFor();
      expect(await page.content()).not.toContain('right');

      await page.getByRole('button', { name: 'Actions for private.test' }).click();
      await page.getByRole('menuitem', { name: /^Save a new password/ }).click();
      expect(await password.inputValue()).toBe('');
      await password.fill('right');
      await confirmAction(dialog, 'Save', 'the old one ended');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');

      await page.getByRole('button', { name: 'Actions for private.test' }).click();
      await page.getByRole('menuitem', { name: 'Remove' }).click();
      await confirmAction(dialog, 'Remove', 'no private images');
      await page.getByText('None yet').waitFor();
    });

    it('a host is added with a command that is shown once, is checked, and joins', async () => {
      const { system, page, goto } = signed;
      await goto('/nodes/add');
      await page.getByText('More options').click();
      await page.getByRole('textbox', { name: /^Name/ }).fill('rack-9');
      await page.getByRole('button', { name: 'Create install command' }).click();
      const line = await page.getByLabel('install command').inputValue();
      const enrolment = /SKEP_ENROL=(\S+)/.exec(line)?.[1] ?? '';
      const dir = mkdtempSync(join(tmpdir(), 'skep-console-'));
      const host = await system.machines.addHost();
      const agent = await startAgent({ dir, host, server: system.server.agentUrl, enrolment });
      try {
        await page.getByRole('heading', { name: 'rack-9 is here' }).waitFor();
        await page.locator('.checks .check').first().waitFor();
        await page.getByRole('button', { name: 'Join test' }).click();
        const dialog = page.getByRole('dialog');
        await confirmAction(dialog, 'Join swarm', 'more room');
        expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
        await page.getByText('rack-9 is in test').waitFor();
      } finally {
        await agent.stop();
        rmSync(dir, { recursive: true, force: true });
      }
      await goto('/nodes');
      await page
        .getByRole('row', { name: /rack-9/ })
        .getByText('Agent not connected')
        .waitFor();
      expect(signed.faults).toEqual([]);
    });
  },
);
