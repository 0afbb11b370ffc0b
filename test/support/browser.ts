// Drives the console in a real browser: Debian's Chromium, through playwright-core.
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type Browser, type BrowserContext, chromium, type Page } from 'playwright-core';
import type { System } from './system.ts';

/** The headless shell is Playwright's default too. It starts with a fifth of the CPU time of the full browser. */
const executablePath =
  process.env.SKEP_CHROMIUM ??
  ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium', '/usr/bin/chromium-browser'].find((path) =>
    existsSync(path),
  );

/**
 * Why the console tests are skipped, or null if a browser is installed. In CI a missing browser is an error.
 */
export const browserSkipReason: string | null = executablePath
  ? null
  : 'no Chromium: apt-get install chromium-headless-shell, or name one by SKEP_CHROMIUM';
if (browserSkipReason !== null && process.env.CI === 'true')
  throw new Error(`CI needs a browser: ${browserSkipReason}`);

/**
 * The flags are for running as root in a container, where Chromium has no sandbox and /dev/shm may be too
 * small for a page.
 */
export const openBrowser = (flags: readonly string[] = []): Promise<Browser> => {
  if (!executablePath) throw new Error(browserSkipReason ?? 'no browser');
  return chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-dev-shm-usage', ...flags] });
};

/** The console is served at the root of the server's URL. */
export const getConsoleUrl = ({ server }: Pick<System, 'server'>): string => new URL('/', server.url).href;

export type BrowserSession = {
  context: BrowserContext;
  page: Page;
  /** Uncaught script errors and resources that the browser refused to load. */
  faults: string[];
};

/** Runs in the page. The message about a success disappears after six seconds, which a busy test process can miss. */
const recordOperationState = (): void => {
  new MutationObserver(() => {
    const state = document.querySelector('.toast [data-operation]')?.getAttribute('data-operation');
    if (state) document.documentElement.dataset.lastOperation = state;
  }).observe(document, { subtree: true, childList: true, attributeFilter: ['data-operation'] });
};

/** Opens a page in a new browser context, without cookies. */
export const openBrowserSession = async (
  browser: Browser,
  options: Parameters<Browser['newContext']>[0] = {},
): Promise<BrowserSession> => {
  const context = await browser.newContext({
    viewport: { width: 1400, height: 900 },
    // Without a GPU, one spinner takes a large part of a core from the operation that the test waits for.
    reducedMotion: 'reduce',
    ...options,
  });
  await context.addInitScript(recordOperationState);
  const page = await context.newPage();
  // This only ends what hangs. It is below the test timeout, so that the error names the locator.
  page.setDefaultTimeout(120_000);
  const faults: string[] = [];
  page.on('pageerror', (error) => faults.push(String(error)));
  page.on('console', (message) => {
    // The server responds with 401 before sign-in and after the session ends.
    if (message.type() === 'error' && !/status of 401|WebSocket|ERR_/.test(message.text()))
      faults.push(message.text());
  });
  return { context, page, faults };
};

/** Signs in with an API key on the sign-in page. */
export const signIn = async (page: Page, url: string, key: string): Promise<void> => {
  await page.goto(url);
  await page.getByLabel('API key').fill(key);
  await page.getByLabel('API key').press('Enter');
  await page.getByRole('navigation', { name: 'Pages' }).waitFor();
};

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

export type Violation = { id: string; impact: string; where: string[] };

/** These rules take most of axe's time. */
const colourRules = ['color-contrast', 'link-in-text-block'];

/** Returns the accessibility violations that axe-core finds on the current page. */
export const findViolations = async (
  page: Page,
  scope: 'all' | 'without colours' = 'all',
): Promise<Violation[]> => {
  // The script is injected through the debugger protocol, because the page's CSP blocks foreign scripts.
  await page.evaluate(`void (globalThis.axe || (() => { ${axe} })())`);
  return page.evaluate(
    async (disabledRules) => {
      const { violations } = await (globalThis as any).axe.run({
        resultTypes: ['violations'],
        rules: Object.fromEntries(disabledRules.map((rule) => [rule, { enabled: false }])),
      });
      return violations.map(({ id, impact, nodes }: any) => ({
        id,
        impact,
        where: nodes
          .slice(0, 3)
          .map(({ html, any }: any) => `${html.slice(0, 200)} ${any[0]?.message ?? ''}`),
      }));
    },
    scope === 'all' ? [] : colourRules,
  );
};

/** Returns by how many pixels the page scrolls sideways. */
export const measureOverflow = (page: Page): Promise<number> =>
  page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);
