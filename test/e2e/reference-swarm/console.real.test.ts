// Takes over the reference swarm in a browser, from the first sign-in.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ForwardedPort } from '../../../lab/engines/netns-sockets.ts';
import {
  type BrowserSession,
  browserSkipReason,
  openBrowser,
  openBrowserSession,
} from '../../support/browser.ts';
import { confirmAction, openPage, runConsoleAction, waitForOutcome } from '../../support/console-actions.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import {
  connectCli,
  type Installation,
  setImageTags,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';
import { defineOwnerTests } from './owner-tests.ts';

const isSkipped = engines.kind !== 'real' || browserSkipReason !== null;

describe.skipIf(isSkipped)(`an owner in the console (${enginesLabel})`, () => {
  let installation: Installation;
  let forwarded: ForwardedPort;
  let browser: Browser;
  let url: string;
  let first: BrowserSession;
  /** Each stack has a window, so that the stacks change at the same time. */
  const windows = new Map<string, BrowserSession>();

  beforeAll(async () => {
    installation = await startInstallation();
    forwarded = await installation.swarm.lab.forward(4000);
    url = `https://127.0.0.1:${forwarded.port}/`;
    browser = await openBrowser();
    first = await openBrowserSession(browser, { ignoreHTTPSErrors: true });
  }, startTimeoutMs);
  afterAll(async () => {
    await browser?.close();
    await forwarded?.close();
    await installation?.swarm.down();
  });

  const openStack = async (stack: string): Promise<Page> => {
    const session =
      windows.get(stack) ??
      (await openBrowserSession(browser, {
        ignoreHTTPSErrors: true,
        storageState: await first.context.storageState(),
      }));
    windows.set(stack, session);
    const { page } = session;
    await page.goto(`${url}stacks`);
    await page.getByRole('link', { name: stack, exact: true }).click();
    await page.getByRole('heading', { level: 1, name: stack }).waitFor();
    return page;
  };

  const openService = async (service: string): Promise<Page> => {
    const page = await openStack(service.replace(/_.*/, ''));
    await page.getByRole('table').getByRole('link', { name: service, exact: true }).click();
    return page;
  };

  const confirm = async (page: Page, title: string): Promise<void> => {
    await confirmAction(page.getByRole('dialog'), title, 'first day');
    expect(await waitForOutcome(page.getByRole('dialog'))).toBe('SUCCEEDED');
  };

  const runAction = async (page: Page, menu: string, title: string): Promise<void> =>
    expect(await runConsoleAction(page, { menu, title, reason: 'first day' })).toBe('SUCCEEDED');

  it('signs in with the first link and creates an account', async () => {
    const { page } = first;
    await page.goto(url + /#ticket=\S+/.exec(installation.server.stdout));
    await page.getByRole('button', { name: 'Set up your account' }).click();
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('olivia');
    await page.getByLabel('New password').fill('nine wet otters juggle');
    await Promise.all([
      page.waitForEvent('load'),
      page.getByRole('button', { name: 'Create the account' }).click(),
    ]);
    await page.getByText('olivia').first().waitFor();
  });

  defineOwnerTests(() => installation.swarm, {
    pinnedServices: ['shop_db', 'shop_writer'],
    adopt: async () => {
      const { page } = first;
      await page.getByRole('link', { name: 'Add a host' }).click();
      await page.getByLabel('Number of machines').fill('3');
      await page.getByRole('radio', { name: /^Full/ }).check();
      await page.getByRole('button', { name: 'Create install command' }).click();
      await installation.pasteOnHosts(await page.getByLabel('install command').inputValue());
      await openPage(page, 'Overview');
      await page.getByRole('button', { name: 'Adopt it' }).click();
      await page.getByRole('dialog').getByText('Skep can change every service.').waitFor();
      const report = await page.getByRole('dialog').innerText();
      await confirm(page, 'Adopt');
      return report;
    },
    deploy: async (stack, tag) => {
      const page = await openStack(stack);
      await page.getByRole('link', { name: 'Edit', exact: true }).click();
      await page.getByText('No changes').waitFor();
      const editor = page.getByRole('textbox', { name: 'Stack file' });
      await editor.press('Control+a');
      // The editor renders only the lines that are in view, but copies all of them.
      const text = await editor.evaluate((element) => {
        const clipboardData = new DataTransfer();
        element.dispatchEvent(new ClipboardEvent('copy', { clipboardData, bubbles: true }));
        return clipboardData.getData('text/plain');
      });
      await editor.evaluate(
        (element, edited) => {
          const clipboardData = new DataTransfer();
          clipboardData.setData('text/plain', edited);
          element.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
        },
        setImageTags(text, tag),
      );
      await page
        .locator('[data-step]')
        .getByText(new RegExp(`/\\w+:${tag}`))
        .first()
        .waitFor();
      await page.getByRole('button', { name: 'Deploy', exact: true }).click();
      await confirm(page, 'Deploy');
    },
    restart: async (service) => runAction(await openService(service), `Actions for ${service}`, 'Restart'),
    rollBack: async (stack) => runAction(await openStack(stack), 'More actions', 'Roll back'),
    expectLogLine: async (stack, text) => {
      const page = await openStack(stack);
      await page.getByRole('tab', { name: 'Logs' }).click();
      await page.locator('.log .line', { hasText: text }).first().waitFor();
    },
    typeInShell: async (service, line) => {
      const page = await openService(service);
      await page
        .getByRole('link', { name: /^Open a shell in / })
        .first()
        .click();
      await page.getByRole('textbox', { name: 'Reason' }).fill('first day');
      await page.getByRole('button', { name: 'Open the shell' }).click();
      await page.locator('.xterm-rows', { hasText: '#' }).waitFor();
      await page.keyboard.type(`${line}\n`);
    },
  });

  const openFromOverview = async (table: string, name: string): Promise<Page> => {
    const { page } = first;
    await page.goto(url);
    await page.getByRole('table', { name: table }).getByRole('link', { name, exact: true }).click();
    await page.getByRole('heading', { level: 1, name }).waitFor();
    return page;
  };

  it('finds the data, the memory and the last change of a stack in two clicks', async () => {
    const [database] = await installation.swarm.listContainers('shop_db');
    const page = await openFromOverview('Stacks', 'shop');
    await page
      .getByRole('region', { name: 'Volumes' })
      .getByText(`shop_db_data on ${database?.host.hostname}`)
      .waitFor();
    const memory = page.getByRole('slider', { name: 'Memory over time' });
    await memory.press('Home');
    await memory.press('PageUp');
    await memory
      .getByText(/deploy/i)
      .first()
      .waitFor();
    await memory.press('End');
    await memory.press('ArrowLeft');
    await memory
      .getByText(/\d\s*Mi?B/)
      .first()
      .waitFor();
    await page.getByRole('button', { name: 'What changed' }).last().click();
    await page.locator('[data-difference=shop_app]').waitFor();
  });

  it('shows on Overview why the app crashes', async () => {
    await installation.swarm.manager.exec([
      'sh',
      '-c',
      'docker service update --detach --args "shop typo" shop_writer',
    ]);
    await first.page.goto(url);
    await first.page.getByText('shop: unknown command typo').first().waitFor();
  });

  it('finds who drained a node in one click', async () => {
    const [database] = await installation.swarm.listContainers('shop_db');
    const node = database?.host.hostname === 'worker1' ? 'worker2' : 'worker1';
    await connectCli(installation);
    await installation.run(`skep drain ${node} --override protected-data --reason 'new disks'`);
    const page = await openFromOverview('Load by node', node);
    await page
      .getByText(/first admin.*new disks/)
      .first()
      .waitFor();
  });

  it('meets no script error', () => {
    expect([first, ...windows.values()].flatMap(({ faults }) => faults)).toEqual([]);
  });
});
