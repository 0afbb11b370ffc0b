// `npm run screenshots` captures the images of README.md and docs/start/cli-and-console.md from a simulated production
// cluster. `npm run screenshots -- FOLDER [PATTERN]` instead saves every page whose name matches, with long names,
// in light and dark, at 1360 and 390 pixels. It fails if a page scrolls sideways.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import {
  getConsoleUrl,
  measureOverflow,
  openBrowser,
  openBrowserSession,
  signIn,
} from './support/browser.ts';
import { chooseAction } from './support/console-actions.ts';
import { createPerform } from './support/perform.ts';
import {
  longService,
  longStack,
  type ScreenshotScene,
  startScreenshotScene,
} from './support/screenshot-scene.ts';
import type { System } from './support/system.ts';
import { writeVolume } from './support/volumes.ts';

const hostCount = Number(process.env.SKEP_HOSTS ?? 9);
const print = (line: string): void => console.log(line);
const [, , folder, pattern = ''] = process.argv;

type PageShot = {
  path: string;
  /** Opens a dialog or similar before the screenshot. */
  open?: (page: Page) => Promise<unknown>;
};

const clickButton = (name: string) => (page: Page) => page.getByRole('button', { name }).first().click();

const listPageShots = async ({
  system,
  cluster,
  manager,
  down,
}: ScreenshotScene): Promise<Record<string, PageShot>> => {
  const { nodes } = await system.graphql('{ nodes(first: 1000) { edges { node { id hostname } } } }');
  const getNodePath = (name: string): string =>
    `/nodes/${nodes.edges.find(({ node }: { node: { hostname: string } }) => node.hostname === name)?.node.id}`;
  const getServicePath = (name: string): string => `/services/${cluster}/${name}`;
  const longServicePath = getServicePath(`${longStack}_${longService}`);
  const { networks, operations } = await system.graphql(
    '{ networks { edges { node { id } } } operations(first: 1) { edges { node { id } } } }',
  );
  return {
    overview: { path: '/' },
    search: { path: '/', open: (page) => page.keyboard.press('Control+k') },
    stacks: { path: '/stacks' },
    stack: { path: `/stacks/${cluster}/shop` },
    'stack-long': { path: `/stacks/${cluster}/${longStack}` },
    'stack-changes': { path: `/stacks/${cluster}/shop`, open: clickButton('What changed') },
    'stack-logs': { path: `/stacks/${cluster}/shop?tab=logs` },
    'stack-history': { path: `/stacks/${cluster}/${longStack}?tab=history` },
    'stack-approvals': { path: `/stacks/${cluster}/shop?tab=approvals` },
    'follow-git': { path: `/deploy/${cluster}/git` },
    deploy: { path: `/deploy/${cluster}?name=shop` },
    services: { path: '/services' },
    service: { path: getServicePath('shop_web') },
    'service-missing': { path: getServicePath('search_indexer') },
    'service-long': { path: longServicePath },
    'service-configuration': { path: `${longServicePath}?tab=configuration` },
    'service-history': { path: `${longServicePath}?tab=history` },
    'services-by-node': { path: '/services?tab=tasks' },
    'service-edit': { path: getServicePath('shop_cart'), open: clickButton('Edit') },
    'service-new': { path: '/services', open: clickButton('Create service') },
    networks: { path: '/networks' },
    network: { path: `/networks/${cluster}/${networks.edges[0].node.id}` },
    volumes: { path: '/volumes' },
    secrets: { path: '/secrets' },
    nodes: { path: '/nodes' },
    'what-runs-where': { path: '/nodes?view=cards' },
    node: { path: getNodePath(manager) },
    'node-down': { path: getNodePath(down) },
    'node-remove': {
      path: getNodePath(manager),
      open: (page) => chooseAction(page, `Actions for ${manager}`, 'Advanced removal'),
    },
    'add-host': { path: '/nodes/add' },
    maintenance: { path: '/nodes/maintenance' },
    'maintenance-start': { path: '/nodes/maintenance', open: clickButton('Start maintenance') },
    readiness: { path: '/nodes/readiness' },
    'what-if': { path: '/nodes/what-if' },
    fleet: { path: '/fleet' },
    activity: { path: '/activity' },
    operation: { path: `/activity/${operations.edges[0].node.id}` },
    record: { path: '/activity/1' },
    settings: { path: '/settings' },
    keys: { path: '/settings/keys' },
    notifications: { path: '/settings/notifications' },
    repositories: { path: '/settings/repositories' },
    webhooks: { path: '/settings/webhooks' },
    registries: { path: '/settings/registries' },
    shell: { path: `${getServicePath('shop_web')}/shell` },
  };
};

const saveScreenshot = (page: Page, outDir: string, name: string): Promise<unknown> =>
  page.screenshot({ path: join(outDir, `${name}.png`) });

/** All hosts run in this process, so responses are slow on a small machine. */
const waitUntilLoaded = async (page: Page): Promise<void> => {
  await page.getByRole('heading', { level: 1 }).waitFor();
  await page.getByRole('status').filter({ hasText: 'Loading' }).first().waitFor({ state: 'detached' });
};

/** The first key would be asked to set up an account. */
const signInAs = async (page: Page, { server }: System, name: string): Promise<void> => {
  const { payload } = await createPerform(server.url, server.adminKey)('createApiKey', {
    name,
    role: 'ADMIN',
    permissions: ['repository:write', 'task:exec'],
  });
  await signIn(page, getConsoleUrl({ server }), payload.key);
};

/** Waits until the overview has its problem, and the usage of every stack. */
const waitForScene = async (page: Page): Promise<void> => {
  await page.locator('[data-problem=TASKS_MISSING]').getByText('relabel').first().waitFor();
  await page.getByText('Highest:').nth(2).waitFor();
  await page.locator('tr[data-id=shop]').getByText('cores').waitFor();
  await page.locator('.side [data-connection=live]').waitFor();
};

const captureAllPages = async (browser: Browser, scene: ScreenshotScene, outDir: string): Promise<void> => {
  const shots = Object.entries(await listPageShots(scene)).filter(([name]) => new RegExp(pattern).test(name));
  const { page, context } = await openBrowserSession(browser, { reducedMotion: 'reduce' });
  await signInAs(page, scene.system, 'alexandra.featherstonehaugh');
  await waitForScene(page);
  for (const [name, { path, open }] of shots) {
    await page.goto(new URL(path, getConsoleUrl(scene.system)).href);
    await waitUntilLoaded(page);
    await open?.(page);
    await page.waitForLoadState('networkidle');
    for (const width of [390, 1360]) {
      await page.setViewportSize({ width, height: 860 });
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme });
        await page.screenshot({ path: join(outDir, `${name}-${width}-${colorScheme}.png`), fullPage: !open });
      }
      const overflow = await measureOverflow(page);
      if (overflow === 0) continue;
      print(`${name} scrolls sideways by ${overflow} pixels at ${width}`);
      process.exitCode = 1;
    }
  }
  await context.close();
};

/** Captures the pages that are shown before any host exists. */
const captureFirstStart = async (browser: Browser, system: System, outDir: string): Promise<void> => {
  mkdirSync(outDir, { recursive: true });
  const { page, context } = await openBrowserSession(browser, { viewport: { width: 1280, height: 860 } });
  await page.goto(getConsoleUrl(system));
  await page.getByRole('button', { name: 'Sign in' }).waitFor();
  await saveScreenshot(page, outDir, 'sign-in');
  await signIn(page, getConsoleUrl(system), system.server.adminKey);
  await waitUntilLoaded(page);
  await saveScreenshot(page, outDir, 'first-start');
  await context.close();
};

/** Gives the services with a volume their data, and pins them. */
const captureWhatRunsWhere = async (page: Page, system: System): Promise<void> => {
  await page.goto(new URL('/nodes?view=cards&group=label:zone', getConsoleUrl(system)).href);
  const perform = createPerform(system.server.url, system.server.adminKey);
  for (const [service, volume] of [
    ['shop_db', 'shop_pgdata'],
    ['monitoring_prometheus', 'monitoring_metrics'],
  ] as const) {
    const getCard = (text: string) =>
      page.locator('[data-node]', { has: page.getByRole('button', { name: `${service}: ${text}` }) });
    const hostname = await getCard('1 running').getAttribute('data-node');
    for (const { host } of system.members)
      if (host.hostname === hostname) writeVolume(host, volume, { data: 'rows' });
    await getCard('1 running, local data').waitFor();
    await perform('pinService', { service });
    await getCard('1 running, local data, pinned').waitFor();
  }
  await page.locator('[data-mark=busy]').first().waitFor({ state: 'detached' });
  await saveScreenshot(page, 'docs', 'console-what-runs-where');
};

const captureDocsImages = async (browser: Browser, { system, manager }: ScreenshotScene): Promise<void> => {
  const { page, context } = await openBrowserSession(browser, {
    viewport: { width: 1360, height: 900 },
    colorScheme: 'light',
  });
  await signInAs(page, system, 'olivia');
  await waitForScene(page);
  await page.getByRole('table', { name: 'Stacks' }).getByText('cores').nth(5).waitFor();
  await saveScreenshot(page, 'docs', 'console-overview');
  await captureWhatRunsWhere(page, system);
  await page.goto(getConsoleUrl(system));
  await page.setViewportSize({ width: 1280, height: 860 });
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.locator(`.comb a[title^="${manager}:"]`).click();
  const dialog = await chooseAction(page, `Actions for ${manager}`, 'Demote');
  await dialog.locator('[data-code=NO_FAULT_TOLERANCE]').waitFor();
  await dialog.getByText('Better: promote').waitFor();
  await dialog.getByRole('textbox', { name: 'Reason' }).fill('do we need three?');
  await saveScreenshot(page, 'docs', 'console-demote');
  await context.close();
};

// Server and agents run in this process, so they need the same build step as under Vitest.
const { setup } = await import(new URL('../lab/inside/build.mjs', import.meta.url).href);
await setup();
print(`starting ${hostCount} simulated hosts`);
const browser = await openBrowser();
try {
  const scene = await startScreenshotScene(hostCount, folder !== undefined, async (system) => {
    if (folder) await captureFirstStart(browser, system, folder);
  });
  try {
    await (folder ? captureAllPages(browser, scene, folder) : captureDocsImages(browser, scene));
    print(`saved in ${folder ?? 'docs'}`);
  } finally {
    await scene.stop();
  }
} finally {
  await browser.close();
}
