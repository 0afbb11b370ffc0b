// `npm run screenshots` captures the images of README.md and docs/console.md from a simulated production
// cluster. `npm run screenshots -- FOLDER` also saves every page there, in light and dark, at 1280, 768 and
// 390 pixels.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { getConsoleUrl, openBrowser, openBrowserSession, signIn } from './support/browser.ts';
import { chooseAction } from './support/console-actions.ts';
import { type ScreenshotScene, startScreenshotScene } from './support/screenshot-scene.ts';
import type { System } from './support/system.ts';

/** The default matches the design prototype. Use fewer on a busy machine. */
const hostCount = Number(process.env.SKEP_HOSTS ?? 50);
const print = (line: string): void => console.log(line);
const [, , folder] = process.argv;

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
  return {
    overview: { path: '/' },
    search: { path: '/', open: (page) => page.keyboard.press('Control+k') },
    stacks: { path: '/stacks' },
    stack: { path: `/stacks/${cluster}/shop` },
    deploy: { path: `/deploy/${cluster}?name=shop` },
    services: { path: '/services' },
    service: { path: getServicePath('shop_web') },
    'service-missing': { path: getServicePath('shop_api') },
    'service-edit': { path: getServicePath('shop_cart'), open: clickButton('Edit') },
    'service-new': { path: '/services', open: clickButton('Create service') },
    networks: { path: '/networks' },
    volumes: { path: '/volumes' },
    secrets: { path: '/secrets' },
    nodes: { path: '/nodes' },
    node: { path: getNodePath(manager) },
    'node-down': { path: getNodePath(down) },
    'node-remove': {
      path: getNodePath(manager),
      open: (page) => chooseAction(page, `Actions for ${manager}`, 'Remove'),
    },
    'add-host': { path: '/nodes/add' },
    maintenance: { path: '/nodes/maintenance' },
    readiness: { path: '/nodes/readiness' },
    'what-if': { path: '/nodes/what-if' },
    fleet: { path: '/fleet' },
    activity: { path: '/activity' },
    settings: { path: '/settings' },
    keys: { path: '/settings/keys' },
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

const captureAllPages = async (browser: Browser, scene: ScreenshotScene, outDir: string): Promise<void> => {
  const pages = Object.entries(await listPageShots(scene));
  for (const colorScheme of ['light', 'dark'] as const)
    for (const width of [1280, 768, 390]) {
      const { page, context } = await openBrowserSession(browser, {
        colorScheme,
        viewport: { width, height: 860 },
      });
      page.setDefaultTimeout(120_000);
      await signIn(page, getConsoleUrl(scene.system), scene.system.server.adminKey);
      await page.locator('.side [data-connection=live]').waitFor({ state: 'attached' });
      for (const [name, { path, open }] of pages) {
        await page.goto(new URL(path, getConsoleUrl(scene.system)).href);
        await waitUntilLoaded(page);
        await open?.(page);
        await page.waitForLoadState('networkidle');
        await saveScreenshot(page, outDir, `${name}-${width}-${colorScheme}`);
      }
      await context.close();
    }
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

const captureDocsImages = async (browser: Browser, { system, manager }: ScreenshotScene): Promise<void> => {
  const { page, context } = await openBrowserSession(browser, {
    viewport: { width: 1280, height: 860 },
    colorScheme: 'light',
  });
  page.setDefaultTimeout(120_000);
  await signIn(page, getConsoleUrl(system), system.server.adminKey);
  await page.locator('[data-problem=TASKS_MISSING]').getByText('relabel').waitFor({ timeout: 300_000 });
  await page.getByText('Highest:').nth(2).waitFor();
  await page.locator('.side [data-connection=live]').waitFor();
  await saveScreenshot(page, 'docs', 'console-overview');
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
  const scene = await startScreenshotScene(hostCount, async (system) => {
    if (folder) await captureFirstStart(browser, system, folder);
  });
  try {
    await captureDocsImages(browser, scene);
    print('taken: docs/console-overview.png, docs/console-demote.png');
    if (folder) await captureAllPages(browser, scene, folder);
  } finally {
    await scene.stop();
  }
} finally {
  await browser.close();
}
