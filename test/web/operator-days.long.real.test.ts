// The first days of an operator, in a browser and on real engines. The engine judges each result.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../lab/engines/lab.ts';
import { findRealEngineBlocker } from '../../lab/machines.ts';
import { at } from '../support/at.ts';
import { type BareServer, installCurl, pasteOnHost, startBareServer } from '../support/bare-hosts.ts';
import { browserSkipReason, openBrowser, openBrowserSession, signIn } from '../support/browser.ts';
import {
  chooseAction,
  confirmAction,
  fillStackFile,
  getConsent,
  openOptions,
  openPage,
} from '../support/console-actions.ts';
import { createEngineApi, type EngineApi } from '../support/engine-api.ts';
import { engines } from '../support/engines.ts';
import { connectToLabServer, type LabServerClient } from '../support/lab-server-client.ts';
import { findRefusedControls } from '../support/refused-controls.ts';
import { gracefulCommand } from '../support/services.ts';
import { until } from '../support/until.ts';

const version = engines.kind === 'real' ? engines.version : '20.10';

const stackFile = `services:
  web:
    image: bb:1
    entrypoint: ${JSON.stringify(gracefulCommand)}
    deploy:
      update_config: {monitor: 10ms, order: start-first}
      replicas: 3
`;

describe.skipIf(browserSkipReason ?? findRealEngineBlocker())(
  `an operator's days in the console (real engines ${version})`,
  { timeout: 600_000 },
  () => {
    let folder: string;
    let lab: Lab;
    let hosts: LabHost[];
    let engine: EngineApi;
    let browser: Browser;
    let running: BareServer;
    let server: LabServerClient;
    let page: Page;
    const faults: string[][] = [];

    /** Replaces `page` with one in a new browser profile. */
    const signInWithNewProfile = async (key: string): Promise<void> => {
      await page?.context().close();
      const session = await openBrowserSession(browser, { ignoreHTTPSErrors: true });
      faults.push(session.faults);
      page = session.page;
      await signIn(page, server.url, key);
    };
    /** Presses the page's primary button, which must be the only one. */
    const pressPrimary = async (name: string): Promise<void> => {
      const buttons = page.locator('main .b.main');
      await buttons.filter({ hasText: name }).waitFor();
      expect(await buttons.allTextContents()).toEqual([name]);
      await buttons.click();
    };
    const waitForSuccess = async (reason: string): Promise<void> => {
      const { state } = await until(
        async () => {
          const { operations } = await server.graphql(
            '{ operations(first: 50, filter: { open: false }) { edges { node { reason state } } } }',
          );
          return operations.edges.find(({ node }: any) => node.reason === reason)?.node;
        },
        `“${reason}” has ended`,
        180_000,
      );
      expect(state).toBe('SUCCEEDED');
    };
    const deploy = async (reason: string): Promise<void> => {
      await pressPrimary('Deploy');
      await confirmAction(page.getByRole('dialog'), 'Deploy', reason);
      await waitForSuccess(reason);
    };
    const listRunningTasks = async (): Promise<any[]> =>
      (await engine.get('/tasks')).filter(({ Status }: any) => Status.State === 'running');
    const waitForTasks = async (count: number): Promise<void> => {
      await until(async () => (await listRunningTasks()).length === count, `${count} tasks run`, 60_000);
      await page.getByText(`${count} tasks are running.`, { exact: true }).waitFor();
    };

    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'skep-days-'));
      lab = createLab({ dir: getLabFolder(), prefix: createProcessPrefix('od'), subnet: '10.85.0' });
      hosts = await Promise.all([0, 1, 2].map(() => lab.addHost({ version })));
      await Promise.all([installCurl(hosts), ...hosts.map((host) => host.importImage())]);
      engine = createEngineApi(at(hosts, 0));
      running = await startBareServer({ netns: lab.netns, address: lab.address, dataDir: folder });
      server = await connectToLabServer(lab, lab, running.key);
      browser = await openBrowser();
    }, 600_000);

    afterAll(async () => {
      await browser?.close();
      await server?.close();
      await running?.stop();
      await lab?.down();
      rmSync(folder, { recursive: true, force: true });
    });

    it('leads from no host to a running stack with one primary button at each step', async () => {
      await signInWithNewProfile(running.key);
      await pressPrimary('Add a host');
      await page.getByLabel('Number of machines').fill('3');
      await page.getByRole('radio', { name: /^Full/ }).check();
      await pressPrimary('Create install command');
      const line = await page.getByLabel('install command').inputValue();
      await Promise.all(hosts.map((host) => pasteOnHost(host, line)));
      await Promise.all(hosts.map(({ hostname }) => server.waitForHost(hostname)));
      // A user who comes back later continues on the overview.
      await page.goto(server.url);
      await page.locator('.checks').waitFor();
      await pressPrimary('Create a swarm');
      await confirmAction(page.getByRole('dialog'), 'Create swarm', 'our first');
      await page.getByText('3 of 3 reachable').waitFor();
      const nodes = Object.values(await engine.nodes());
      expect(nodes.map(({ Spec }) => Spec.Role)).toEqual(['manager', 'manager', 'manager']);
      await pressPrimary('Deploy a stack');
      await page.getByRole('textbox', { name: 'Name' }).fill('shop');
      await fillStackFile(page, stackFile);
      await page.locator('[data-step="shop_web"][data-action="CREATE"]').waitFor();
      await deploy('first release');
      await waitForTasks(3);
    });

    it('edits the stack in new browser profiles, and rolls back two versions', async () => {
      for (const replicas of [4, 2]) {
        await signInWithNewProfile(running.key);
        await openPage(page, 'Stacks');
        await page.getByRole('link', { name: 'Edit shop' }).click();
        await page.getByRole('textbox', { name: 'Stack file' }).getByText('replicas').click();
        for (const key of ['End', 'Backspace', String(replicas)]) await page.keyboard.press(key);
        await page
          .locator('[data-step="shop_web"]')
          .getByText(new RegExp(`deploy.replicas: \\d+ → ${replicas}$`))
          .waitFor();
        await deploy(`${replicas} replicas`);
        await waitForTasks(replicas);
      }
      await page.getByRole('tab', { name: 'History' }).click();
      await page.getByRole('row', { name: /^3 Succeeded/ }).waitFor();
      const dialog = await chooseAction(page, 'Actions for version 1', 'Roll back');
      await dialog.getByText(/deploy\.replicas: \d+ → 3$/).waitFor();
      await confirmAction(dialog, 'Roll back', 'as at first');
      await waitForSuccess('as at first');
      await waitForTasks(3);
      expect((await engine.get('/services/shop_web')).Spec.Mode.Replicated.Replicas).toBe(3);
    });

    it('takes every node through graceful maintenance', async () => {
      await openPage(page, 'Nodes');
      const dialog = await chooseAction(page, 'Maintenance and checks', 'Start maintenance');
      await dialog.getByRole('heading', { name: 'Start maintenance of 3 nodes?' }).waitFor();
      await openOptions(dialog);
      expect(await dialog.getByRole('checkbox', { name: /^Graceful/ }).isChecked()).toBe(true);
      const { clusters } = await server.graphql('{ clusters { name } }');
      await dialog.getByLabel(/^Type .* to confirm/).fill(clusters[0].name);
      await dialog.locator('[type=submit]:not([aria-disabled])').waitFor();
      for (const consent of await getConsent(dialog).all()) await consent.check();
      await confirmAction(dialog, 'Start maintenance', 'new kernel');
      await page.getByRole('heading', { level: 1, name: 'Maintenance' }).waitFor();
      await page.getByRole('navigation', { name: 'Above this page' }).getByText('Nodes').click();
      await page.getByRole('link', { name: 'Open maintenance' }).click();
      const serviced = new Set<string>();
      while (serviced.size < hosts.length) {
        const next = page.getByRole('button', { name: /^Continue with/ });
        const hostname = (await next.getAttribute('aria-label'))?.split(' ').at(-1) ?? '';
        const { ID, Spec } = (await engine.nodes())[hostname];
        const tasks = await listRunningTasks();
        expect(Spec.Availability).toBe('drain');
        expect(tasks.map(({ NodeID }) => NodeID === ID)).toEqual([false, false, false]);
        await next.click();
        await page.getByRole('button', { name: `Continue with ${hostname}` }).waitFor({ state: 'detached' });
        serviced.add(hostname);
      }
      await waitForSuccess('new kernel');
      await page.getByText('No maintenance is running').waitFor();
      const nodes = Object.values(await engine.nodes());
      expect(nodes.map(({ Spec }) => Spec.Availability)).toEqual(['active', 'active', 'active']);
      expect(await listRunningTasks()).toHaveLength(3);
    });

    it('shows a viewer no enabled button that is then refused', async () => {
      const { clusters, nodes } = await server.graphql('{ clusters { id } nodes { edges { node { id } } } }');
      const cluster: string = clusters[0].id;
      await server.perform('createConfig', { cluster, name: 'settings', value: 'a' });
      await server.perform('createSecret', { cluster, name: 'password', value: 'a' });
      const labelled = await server.perform('updateNodeLabels', {
        nodes: [nodes.edges[0].node.id],
        set: [{ key: 'zone', value: 'a' }],
      });
      const { payload } = await server.perform('createApiKey', { name: 'looks', role: 'VIEWER' });
      const { ID: network } = await engine.get('/networks/shop_default');
      await signInWithNewProfile(payload.key);
      const { pressed, refused } = await findRefusedControls(page, [
        ...[
          '/',
          '/stacks',
          '/services',
          '/networks',
          '/volumes',
          '/secrets',
          '/nodes',
          '/activity',
          '/fleet',
        ],
        ...['', '?tab=logs', '?tab=history'].flatMap((tab) => [
          `/stacks/${cluster}/shop${tab}`,
          `/services/${cluster}/shop_web${tab}`,
        ]),
        ...['add', 'maintenance', 'readiness', 'what-if', nodes.edges[0].node.id].map(
          (name) => `/nodes/${name}`,
        ),
        ...['', '/keys', '/notifications', '/webhooks', '/registries'].map((name) => `/settings${name}`),
        `/networks/${cluster}/${network}`,
        `/deploy/${cluster}`,
        `/activity/${labelled.id}`,
      ]);
      expect(refused).toEqual([]);
      expect(pressed).toBeGreaterThan(15);
      expect(faults.flat()).toEqual([]);
    });
  },
);
