// Using the console without a mouse: search, filters stored in the URL, list navigation, opening, selecting
// and running actions.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  browserSkipReason,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { waitForOutcome } from '../support/console-actions.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(
  `the console by keyboard (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let system: System;
    let browser: Browser;
    let page: Page;
    let names: string[];

    const rows = () => page.locator('tbody tr[data-index]');

    beforeAll(async () => {
      system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 4 });
      await system.formSwarm({ managers: 3 });
      names = system.members.map(({ host }) => host.hostname).sort();
      browser = await openBrowser();
      page = (await openBrowserSession(browser)).page;
      await signIn(page, getConsoleUrl(system), system.server.adminKey);
      await page.getByRole('heading', { level: 1 }).waitFor();
    });
    afterAll(async () => {
      await browser?.close();
      await system?.stop();
    });

    it('finds a node from anywhere', async () => {
      await page.keyboard.press('Control+k');
      await page.keyboard.type(names[2] ?? '');
      await page.getByRole('option', { name: 'node,' }).waitFor();
      await page.keyboard.press('Enter');
      await page.getByRole('heading', { level: 1, name: names[2] ?? '' }).waitFor();
    });

    it('stores the filter and the sort order in the URL', async () => {
      await page.keyboard.press('g');
      await page.keyboard.press('n');
      await until(async () => (await rows().count()) === 4, 'four nodes');
      await page.keyboard.press('/');
      await page.keyboard.type(names[1] ?? '');
      await until(async () => (await rows().count()) === 1, 'one node');
      await until(() => page.url().includes(`text=${names[1]}`), 'the address has it');
      await page.reload();
      await until(async () => (await rows().count()) === 1, 'one node after a reload');
      await page.goto(`${getConsoleUrl(system)}nodes?show=managers`);
      await until(async () => (await rows().count()) === 3, 'three managers');
      await page.getByRole('button', { name: 'Name', exact: true }).click();
      await page.getByRole('button', { name: 'Name', exact: true }).click();
      const shown = await rows().locator('a').allTextContents();
      expect(shown).toEqual([...shown].sort().reverse());
      await page.goto(`${getConsoleUrl(system)}nodes?text=nowhere`);
      await page.getByText('Nothing matches').waitFor();
    });

    it('moves, selects, runs an action and opens a row', async () => {
      await page.goto(`${getConsoleUrl(system)}nodes`);
      await until(async () => (await rows().count()) === 4, 'four nodes');
      const second = await rows().nth(1).locator('a').innerText();
      await page.keyboard.press('j');
      await page.keyboard.press('ArrowDown');
      await page.keyboard.press('x');
      expect(await page.getByRole('checkbox', { name: `Select ${second}` }).isChecked()).toBe(true);
      await page.getByRole('button', { name: 'More actions' }).focus();
      await page.keyboard.press('Enter');
      await page.keyboard.press('ArrowDown');
      await page.keyboard.press('Enter');
      const dialog = page.getByRole('dialog');
      await dialog.getByRole('heading', { name: `Pause ${second}?` }).waitFor();
      // The button is enabled when the dry run has returned.
      await dialog.getByRole('button', { name: 'Pause', exact: true, disabled: false }).waitFor();
      // The optional reason never gets the focus, and Enter still confirms.
      expect(await page.locator('dialog:focus').count()).toBe(1);
      await page.keyboard.press('Enter');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      // The paused node changes its position in the list when the list has been refetched.
      await rows().filter({ hasText: second }).getByText('Paused').waitFor();
      await rows().nth(1).focus();
      await page.keyboard.press('k');
      const first = await rows().nth(0).locator('a').innerText();
      await page.keyboard.press('Enter');
      await page.getByRole('heading', { level: 1, name: first }).waitFor();
    });

    it('types into the first real field of a dialog', async () => {
      const name = names[0] ?? '';
      await page.goto(`${getConsoleUrl(system)}nodes`);
      await page.getByRole('link', { name, exact: true }).click();
      for (const label of ['disk=ssd', 'zone=a']) {
        await page.getByRole('button', { name: 'Edit labels' }).press('Enter');
        const dialog = page.getByRole('dialog');
        await dialog.waitFor();
        await page.keyboard.type(label);
        await dialog.getByRole('button', { name: 'Change labels', disabled: false }).click();
        await page.locator('.tag', { hasText: label }).waitFor();
      }
      const { node } = await system.graphql(`{ node(ref: "${name}") { labels { key value } } }`);
      expect(node.labels).toEqual([
        { key: 'disk', value: 'ssd' },
        { key: 'zone', value: 'a' },
      ]);
    });

    it('finds the join token, and shows the outcome in a bar below the end of the page', async () => {
      await page.keyboard.press('Control+k');
      await page.keyboard.type('token');
      await page.getByRole('option', { name: 'Show join command' }).waitFor();
      await page.getByRole('option', { name: 'Rotate join token' }).click();
      const dialog = page.getByRole('dialog', { name: 'Rotate join token of test?' });
      await dialog.getByRole('button', { name: 'Rotate join token', exact: true, disabled: false }).waitFor();
      const coveredPx = page.waitForFunction(() => {
        const toast = document.querySelector('.toast:has([data-operation])');
        if (!toast) return null;
        window.scrollTo(0, document.documentElement.scrollHeight);
        const end = document.querySelector('main > :last-child')?.getBoundingClientRect().bottom;
        return [Math.max(0, Number(end) - toast.getBoundingClientRect().top)];
      });
      await dialog.getByRole('button', { name: 'Rotate join token', exact: true }).press('Enter');
      expect(await (await coveredPx).jsonValue()).toEqual([0]);
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    });

    it('closes a dialog when its page is left, and runs a double-pressed action once', async () => {
      const name = names[3] ?? '';
      await page.goto(`${getConsoleUrl(system)}nodes`);
      await page.getByRole('link', { name, exact: true }).click();
      const drain = page.getByRole('button', { name: 'Drain', exact: true });
      const dialog = page.getByRole('dialog');
      await drain.click();
      await dialog.waitFor();
      await page.goBack();
      await page.getByRole('heading', { level: 1, name: 'Nodes' }).waitFor();
      expect(await dialog.count()).toBe(0);
      await page.goForward();
      await drain.click();
      await dialog.getByRole('textbox', { name: 'Reason' }).fill('twice');
      await dialog.getByRole('button', { name: 'Drain', exact: true, disabled: false }).dblclick();
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      const { operations } = await system.graphql('{ operations(first: 10) { edges { node { reason } } } }');
      expect(operations.edges.filter(({ node }: any) => node.reason === 'twice')).toHaveLength(1);
    });
  },
);
