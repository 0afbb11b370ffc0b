// The fixture for tests of teams in the console: a cluster `production` with the stacks `shop` and `zebra`.
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import { at } from './at.ts';
import { getConsoleUrl, openBrowser, openBrowserSession } from './browser.ts';
import { createEngineApi } from './engine-api.ts';
import { createPerform } from './perform.ts';
import { gracefulCommand } from './services.ts';
import { startSystem } from './system.ts';

export const teamPassword = 'correct horse battery';

export const createStackFile = ({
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
    volumes: ["data:/data:ro"]
    deploy: {replicas: ${replicas}, update_config: {monitor: 2s}, restart_policy: {delay: 100ms}}
volumes: {data: {}}
secrets: {key: {file: ./key.txt}}
configs: {site: {file: ./site.conf}}
`;

export type TeamSession = {
  page: Page;
  /** Script errors, and errors in responses and subscriptions. */
  faults: string[];
  goto(path: string): Promise<void>;
  /** Waits for a text and for the page's requests, and expects no error banner. */
  expectPage(text: string | RegExp): Promise<void>;
  /** Returns the text of all results, once one has the expected name. */
  search(text: string, expected: string): Promise<string>;
  /** Returns the titles in the navigation. */
  listPages(): Promise<string[]>;
};

const recordApiErrors = (page: Page, faults: string[]): void => {
  const record = (text: string): void => {
    if (/"errors":\[|"type":"error"/.test(text)) faults.push(text);
  };
  page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => record(String(payload))));
  page.on('response', async (response) => {
    // The body of a response is gone once the page has navigated.
    if (response.url().endsWith('/graphql') && response.status() !== 401)
      record(await response.text().catch(() => ''));
  });
};

const createSession = (page: Page, faults: string[], url: string): TeamSession => ({
  page,
  faults,
  goto: async (path) => void (await page.goto(new URL(path, url).href)),
  expectPage: async (text) => {
    await page.locator('main').getByText(text).filter({ visible: true }).first().waitFor();
    await page.waitForLoadState('networkidle');
    expect(await page.locator('main [role=alert]').allTextContents()).toEqual([]);
  },
  search: async (text, expected) => {
    await page.keyboard.press('Control+k');
    await page.getByRole('combobox', { name: 'Search' }).fill(text);
    await page.getByRole('option', { name: expected }).first().waitFor();
    const results = await page.getByRole('listbox').innerText();
    await page.keyboard.press('Escape');
    return results;
  },
  listPages: () => page.locator('.nav a > span').allTextContents(),
});

/** Only the first host is in `production`. */
export const startTeamFixture = async ({ hosts }: { hosts: number }) => {
  const system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts });
  const browser = await openBrowser();
  const perform = createPerform(system.server.url, system.server.adminKey);
  const initCluster = async (index: number, name: string): Promise<string> => {
    const { hostId, host } = at(system.members, index);
    return (await perform('initCluster', { host: hostId, name, advertiseAddr: host.address })).clusterId.id;
  };
  const cluster = await initCluster(0, 'production');
  const engine = createEngineApi(at(system.members, 0).host);
  const deployments = ['shop', 'zebra'].map((stack) =>
    perform('deployStack', {
      cluster,
      stack,
      folder: '/app',
      files: [{ name: 'stack.yml', content: createStackFile() }],
      attachments: ['key.txt', 'site.conf'].map((name) => ({
        path: `/app/${name}`,
        content: `${name} of ${stack}`,
      })),
      resolveImage: 'NEVER',
    }),
  );
  for (const operation of await Promise.all(deployments))
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
  // A simulated task does not create its volume.
  for (const name of ['shop_data', 'zebra_data'])
    system.machines.world?.engines()[0]?.disk.volumes.set(name, { bytes: 2 ** 20 });
  return {
    cluster,
    readNetworkId: async (name: string): Promise<string> => (await engine.get(`/networks/${name}`)).Id,
    perform,
    initCluster,
    readSpec: async (service: string): Promise<any> => (await engine.get(`/services/${service}`)).Spec,
    /** Creates an account, and signs in with its password. */
    signInWithGrants: async (name: string, grants: readonly object[]): Promise<TeamSession> => {
      const operation = await perform('createAccount', { name, password: teamPassword, grants });
      expect(operation).toMatchObject({ state: 'SUCCEEDED' });
      const { page, faults } = await openBrowserSession(browser);
      recordApiErrors(page, faults);
      await page.goto(getConsoleUrl(system));
      await page.getByLabel('Name').fill(name);
      await page.getByLabel('Password').fill(teamPassword);
      await page.getByLabel('Password').press('Enter');
      await page.locator('.side [data-connection=live]').waitFor();
      return createSession(page, faults, getConsoleUrl(system));
    },
    stop: async (): Promise<void> => {
      await browser.close();
      await system.stop();
    },
  };
};

export type TeamFixture = Awaited<ReturnType<typeof startTeamFixture>>;
