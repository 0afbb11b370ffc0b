// The GraphiQL page in a browser: its editor, its theme and what it stores.
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  type BrowserSession,
  browserSkipReason,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { runGraphiqlExample } from '../support/graphiql.ts';
import { createPerform } from '../support/perform.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

const getEditor = (page: Page): Locator => page.getByRole('region', { name: 'Operation Editor' });
const getResult = (page: Page): Locator => page.getByRole('region', { name: 'Result Window' });
const listStoredKeys = (page: Page): Promise<string[]> =>
  page.evaluate(() => Object.keys({ ...sessionStorage, ...localStorage }));

describe.skipIf(browserSkipReason)(`GraphiQL (SIMULATED engines)${browserSkipReason ?? ''}`, () => {
  let system: System;
  let browser: Browser;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '20.10', speed: 4 }, hosts: 1 });
    await system.formSwarm();
    browser = await openBrowser();
  });
  afterAll(async () => {
    await browser?.close();
    await system?.stop();
  });

  const openGraphiql = async ({
    stored = {},
    key = system.server.adminKey,
  }: {
    stored?: Record<string, string>;
    key?: string;
  } = {}): Promise<BrowserSession> => {
    const session = await openBrowserSession(browser, { colorScheme: 'light' });
    onTestFinished(() => session.context.close());
    const { page } = session;
    await signIn(page, getConsoleUrl(system), key);
    await page.evaluate((items) => void Object.assign(localStorage, items), stored);
    await page.goto(`${getConsoleUrl(system)}graphiql`);
    await getEditor(page).locator('.view-line').first().waitFor();
    await page.getByText(/^\d+ types$/).waitFor();
    return session;
  };

  it('completes fields and marks errors, and does not treat typed letters as shortcuts', async () => {
    const { page, faults } = await openGraphiql();
    await getEditor(page).getByText('availability').click();
    await page.keyboard.press('End');
    // Outside of an input, `g` and `n` open the nodes page.
    await page.keyboard.type(' signal lastRole');
    expect(new URL(page.url()).pathname).toBe('/graphiql');
    await page.getByRole('option', { name: /^lastRoleChange/ }).waitFor();
    await getEditor(page).locator('.squiggly-error').first().waitFor();
    expect(faults).toEqual([]);
  });

  it('follows the theme of the system, unless the user has chosen one', async () => {
    const waitForTheme = async (page: Page, theme: string, editorClass: string): Promise<void> => {
      await page.locator(`.graphiql-container[data-theme=${theme}]`).waitFor();
      await getEditor(page).locator(`.monaco-editor.${editorClass}`).waitFor();
    };
    const { page } = await openGraphiql({ stored: { 'skep-graphiql:theme': 'dark' } });
    await waitForTheme(page, 'light', 'vs');
    await page.emulateMedia({ colorScheme: 'dark' });
    await waitForTheme(page, 'dark', 'vs-dark');

    const { page: darkPage } = await openGraphiql({ stored: { 'skep-theme': 'dark' } });
    await waitForTheme(darkPage, 'dark', 'vs-dark');
    expect(await darkPage.locator('html').getAttribute('data-theme')).toBe('dark');
    expect((await listStoredKeys(darkPage)).filter((key) => !key.startsWith('skep-'))).toEqual([]);
  });

  it('opens the tabs and the history that GraphiQL 4 has stored', async () => {
    const query = 'query Stored { nodes { edges { node { hostname } } } }';
    const tab = { id: 'a', title: 'Stored', operationName: 'Stored', query };
    const emptyValues = { hash: null, variables: null, headers: null, response: null };
    const { page, faults } = await openGraphiql({
      stored: {
        'skep-graphiql:query': query,
        'skep-graphiql:tabState': JSON.stringify({ activeTabIndex: 0, tabs: [{ ...tab, ...emptyValues }] }),
        'skep-graphiql:queries': JSON.stringify({
          queries: [{ query: 'query Earlier { eventCursor }', variables: '', operationName: 'Earlier' }],
        }),
        'skep-graphiql:visiblePlugin': 'History',
      },
    });
    await page.getByRole('region', { name: 'History' }).getByText('Earlier').first().waitFor();
    await runGraphiqlExample(page, 'Stored');
    await getResult(page).getByText('hostname').waitFor();
    expect(faults).toEqual([]);
  });

  it('leaves nothing in the browser after signing out', async () => {
    const perform = createPerform(system.server.url, system.server.adminKey);
    const { payload } = await perform('createApiKey', { name: 'leaves', role: 'OPERATOR' });
    const { page, faults } = await openGraphiql({ key: payload.key });
    await runGraphiqlExample(page, 'DrainNode');
    await getResult(page).getByText('NOT_FOUND').waitFor();
    await page.getByRole('button', { name: 'Settings', exact: true }).click();
    await page.getByText('Spacious').click();
    await until(async () => (await listStoredKeys(page)).includes('graphiql:settings'), 'it is stored');
    await page.keyboard.press('Escape');
    await page.getByRole('link', { name: 'Back to the console' }).click();
    await page.getByRole('button', { name: 'leaves' }).click();
    await page.getByRole('menuitem', { name: /^Sign out/ }).click();
    await page.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
    expect(await listStoredKeys(page)).toEqual([]);
    expect(await page.evaluate(() => indexedDB.databases())).toEqual([]);
    expect(faults).toEqual([]);
  });
});
