// Tests the console's shell and logs in a real browser, using the real engines and services of
// logs.long.real.test.ts.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../../../../support/browser.ts';
import { createPerform } from '../../../../support/perform.ts';
import type { System } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

export const defineConsoleScenarios = (context: { system: () => System; cluster: () => string }): void => {
  let browser: Browser;
  beforeAll(async () => {
    if (browserSkipReason === null) browser = await openBrowser();
  });
  afterAll(() => browser?.close());

  const submitReason = async (page: Page): Promise<void> => {
    await page.getByRole('textbox', { name: 'Reason' }).fill('requests are slow');
    await page.keyboard.press('Enter');
  };
  const readTerminal = async (page: Page): Promise<string> =>
    (await page.locator('.xterm-rows').innerText()).replaceAll('\u00a0', ' ');
  const waitForOutput = (page: Page, text: RegExp) =>
    until(async () => text.test(await readTerminal(page)), `the terminal shows ${text}`);

  it.skipIf(browserSkipReason)(
    'a shell opens in the page, is refused with the reason, and ends with it',
    async () => {
      const system = context.system();
      const url = getConsoleUrl(system);
      const { page, faults } = await openBrowserSession(browser);
      await signIn(page, url, system.server.adminKey);
      await page.keyboard.press('Control+k');
      await page.keyboard.type('shell many');
      await page.getByRole('option', { name: /^Open a shell in many/ }).click();
      await page.getByRole('button', { name: 'bash' }).click();
      await submitReason(page);
      await page.getByText('The image of many.1 has no program bash.').waitFor();

      await page.getByRole('button', { name: 'sh', exact: true }).click();
      await submitReason(page);
      await waitForOutput(page, /# /);
      // Fast output waits for the page to catch up, and arrives complete.
      await page.keyboard.type(
        'stty size; seq 30000; printf "\\342\\202"; sleep 0.1; printf "\\254 la""st\\n"\n',
      );
      await waitForOutput(page, /29999\n30000\n€ last/);
      // Pasting lines that would run immediately requires a confirmation.
      await page.evaluate(() => {
        const clipboardData = new DataTransfer();
        clipboardData.setData('text/plain', 'clear\necho o""ne\necho t""wo\u001b\n');
        const event = new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true });
        document.querySelector('.xterm-helper-textarea')?.dispatchEvent(event);
      });
      await page
        .getByRole('dialog', { name: 'Paste 3 lines?' })
        .getByRole('button', { name: 'Paste' })
        .click();
      await waitForOutput(page, /one\n.*echo t""wo/);
      await page.keyboard.press('Enter');
      await waitForOutput(page, /two/);
      expect(await findViolations(page)).toEqual([]);
      // The delay imitates a user. A shell treats input that immediately follows Escape as part of the same
      // key.
      await page.keyboard.press('Escape', { delay: 100 });
      await page.keyboard.press('Tab');
      expect(await page.evaluate(() => document.activeElement?.textContent)).toBe('What runs here?');
      await page.keyboard.press('Enter');
      await waitForOutput(page, /PID/);
      // Leaving the page ends the program.
      await page.keyboard.type('sleep 4343\n');
      await page.getByLabel('Above this page').getByText('many').click();
      await page.getByRole('link', { name: 'Open a shell in many.1' }).click();
      await submitReason(page);
      await waitForOutput(page, /# /);
      await until(async () => {
        await page.keyboard.type('clear; ps | grep -c "[s]leep 4343"\n');
        return /^0$/m.test(await readTerminal(page));
      }, 'nothing of it runs');
      await page.keyboard.type('exit 3\n');
      await page.getByText('sh has ended with code 3.').waitFor();

      const perform = createPerform(system.server.url, system.server.adminKey);
      const { payload } = await perform('createApiKey', { name: 'looks', role: 'ADMIN' });
      const { page: other } = await openBrowserSession(browser);
      await signIn(other, url, payload.key);
      await other.goto(new URL(`/services/${context.cluster()}/many/shell`, url).href);
      await other.getByText('You need the permission task:exec to open shells').waitFor();
      expect(faults).toEqual([]);
    },
  );

  it.skipIf(browserSkipReason)('logs stay in place while one reads earlier lines', async () => {
    const { page } = await openBrowserSession(browser, { viewport: { width: 1280, height: 600 } });
    const url = getConsoleUrl(context.system());
    await signIn(page, url, context.system().server.adminKey);
    await page.goto(new URL(`/services/${context.cluster()}/pair?tab=logs`, url).href);
    await page.locator('.log .line').first().waitFor();
    await page.getByLabel('Time range').selectOption('all');
    await page.locator('.log .line').nth(30).waitFor();
    await page.getByText('Following').waitFor();
    await page.locator('.log').hover();
    await page.mouse.wheel(0, -200);
    await page.getByText(/^Paused, [2-9] new lines/).waitFor();
    await page.mouse.wheel(0, 1_000);
    await page.getByText('Following').waitFor();
  });
};
