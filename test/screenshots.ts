// `npm run screenshots`: the pictures of README.md and docs/console.md, of a simulated night in production.
// `npm run screenshots -- FOLDER` also takes every page there, in light and dark, at 1280, 768 and 390 pixels.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { getConsoleUrl, openBrowser, openBrowserSession, signIn } from './support/browser.ts';
import { chooseAction } from './support/console-acts.ts';
import { type ScreenshotScene, startScreenshotScene } from './support/night.ts';
import type { System } from './support/system.ts';

/** As many as the prototype has; fewer on a busy machine. */
const count = Number(process.env.SKEP_HOSTS ?? 50);
const say = (line: string): void => console.log(line);
const [, , folder] = process.argv;

type Shown = {
  /** Where it is. */
  path: string;
  /** What is opened on it. */
  open?: (page: Page) => Promise<unknown>;
};

const button = (name: string) => (page: Page) => page.getByRole('button', { name }).first().click();

const pagesOf = async ({
  system,
  cluster,
  manager,
  down,
}: ScreenshotScene): Promise<Record<string, Shown>> => {
  const { nodes } = await system.graphql('{ nodes(first: 1000) { edges { node { id hostname } } } }');
  const nodeOf = (name: string): string =>
    `/nodes/${nodes.edges.find(({ node }: { node: { hostname: string } }) => node.hostname === name)?.node.id}`;
  const service = (name: string): string => `/services/${cluster}/${name}`;
  return {
    overview: { path: '/' },
    search: { path: '/', open: (page) => page.keyboard.press('Control+k') },
    stacks: { path: '/stacks' },
    stack: { path: `/stacks/${cluster}/shop` },
    deploy: { path: `/deploy/${cluster}?name=shop` },
    services: { path: '/services' },
    service: { path: service('shop_web') },
    'service-missing': { path: service('shop_api') },
    'service-edit': { path: service('shop_cart'), open: button('Edit') },
    'service-new': { path: '/services', open: button('Create service') },
    networks: { path: '/networks' },
    secrets: { path: '/secrets' },
    nodes: { path: '/nodes' },
    node: { path: nodeOf(manager) },
    'node-down': { path: nodeOf(down) },
    hosts: { path: '/hosts' },
    'add-host': { path: '/hosts/add' },
    maintenance: { path: '/maintenance' },
    activity: { path: '/activity' },
    settings: { path: '/settings' },
    keys: { path: '/settings/keys' },
    webhooks: { path: '/settings/webhooks' },
    registries: { path: '/settings/registries' },
    shell: { path: `${service('shop_web')}/shell` },
  };
};

const shoot = (page: Page, to: string, name: string): Promise<unknown> =>
  page.screenshot({ path: join(to, `${name}.png`) });

/** All hosts live in this process: answers come late on a small machine. */
const isRead = async (page: Page): Promise<void> => {
  await page.getByRole('heading', { level: 1 }).waitFor();
  await page.getByRole('status').filter({ hasText: 'Loading' }).first().waitFor({ state: 'detached' });
};

const takeEach = async (browser: Browser, night: ScreenshotScene, to: string): Promise<void> => {
  const pages = Object.entries(await pagesOf(night));
  for (const colorScheme of ['light', 'dark'] as const)
    for (const width of [1280, 768, 390]) {
      const { page, context } = await openBrowserSession(browser, {
        colorScheme,
        viewport: { width, height: 860 },
      });
      page.setDefaultTimeout(120_000);
      await signIn(page, getConsoleUrl(night.system), night.system.server.adminKey);
      await page.locator('.side [data-connection=live]').waitFor({ state: 'attached' });
      for (const [name, { path, open }] of pages) {
        await page.goto(new URL(path, getConsoleUrl(night.system)).href);
        await isRead(page);
        await open?.(page);
        await page.waitForLoadState('networkidle');
        await shoot(page, to, `${name}-${width}-${colorScheme}`);
      }
      await context.close();
    }
};

/** Before there is any host. */
const takeFirst = async (browser: Browser, system: System, to: string): Promise<void> => {
  mkdirSync(to, { recursive: true });
  const { page, context } = await openBrowserSession(browser, { viewport: { width: 1280, height: 860 } });
  await page.goto(getConsoleUrl(system));
  await page.getByRole('button', { name: 'Sign in' }).waitFor();
  await shoot(page, to, 'sign-in');
  await signIn(page, getConsoleUrl(system), system.server.adminKey);
  await isRead(page);
  await shoot(page, to, 'first-start');
  await context.close();
};

const takeForDocuments = async (browser: Browser, { system, manager }: ScreenshotScene): Promise<void> => {
  const { page, context } = await openBrowserSession(browser, {
    viewport: { width: 1280, height: 860 },
    colorScheme: 'light',
  });
  page.setDefaultTimeout(120_000);
  await signIn(page, getConsoleUrl(system), system.server.adminKey);
  await page.locator('[data-problem=TASKS_MISSING]').getByText('relabel').waitFor({ timeout: 300_000 });
  await page.getByText('Highest:').nth(2).waitFor();
  await page.locator('.side [data-connection=live]').waitFor();
  await shoot(page, 'docs', 'console-overview');
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.locator(`.comb a[title^="${manager}:"]`).click();
  const dialog = await chooseAction(page, `Actions for ${manager}`, 'Demote');
  await dialog.locator('[data-code=NO_FAULT_TOLERANCE]').waitFor();
  await dialog.getByText('Better: promote').waitFor();
  await dialog.getByRole('textbox', { name: 'Reason' }).fill('do we need three?');
  await shoot(page, 'docs', 'console-demote');
  await context.close();
};

// As vitest does: server and agents run in this process.
const { setup } = await import(new URL('../lab/inside/build.mjs', import.meta.url).href);
await setup();
say(`starting ${count} simulated hosts`);
const browser = await openBrowser();
try {
  const night = await startScreenshotScene(count, async (system) => {
    if (folder) await takeFirst(browser, system, folder);
  });
  try {
    await takeForDocuments(browser, night);
    say('taken: docs/console-overview.png, docs/console-demote.png');
    if (folder) await takeEach(browser, night, folder);
  } finally {
    await night.stop();
  }
} finally {
  await browser.close();
}
