// Notifications in the console: adding and testing a channel, a node's symptoms, and silencing its problem.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type MailServer, startMailServer } from '../server/features/monitoring/notifications/receivers.ts';
import { at } from '../support/at.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import {
  chooseAction,
  chooseProblemStep,
  confirmAction,
  waitForOutcome,
} from '../support/console-actions.ts';
import { createService, listTasks } from '../support/services.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(
  `notifications in the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  { timeout: 600_000 },
  () => {
    let system: System;
    let browser: Browser;
    let page: Page;
    let faults: string[];
    let mail: MailServer;

    beforeAll(async () => {
      system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 2 });
      await system.formSwarm();
      mail = await startMailServer('PLAIN');
      browser = await openBrowser();
      ({ page, faults } = await openBrowserSession(browser));
      await signIn(page, getConsoleUrl(system), system.server.adminKey);
    }, 600_000);
    afterAll(async () => {
      await browser?.close();
      await system?.stop();
      mail?.close();
    });

    it('adds a channel in one dialog, tests it with one click, and changes it', async () => {
      await page.goto(`${getConsoleUrl(system)}settings/notifications`);
      await page.getByRole('button', { name: 'Add a channel' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByRole('button', { name: 'E-mail' }).click();
      const values = {
        Name: 'ops',
        'SMTP server': mail.url,
        From: 'skep@example.com',
        To: 'ops@example.com',
      };
      for (const [label, value] of Object.entries(values))
        await dialog.getByRole('textbox', { name: new RegExp(`^${label}`) }).fill(value);
      expect(await findViolations(page)).toEqual([]);
      await dialog.getByRole('button', { name: 'Add the channel' }).click();
      await dialog.getByRole('button', { name: 'Send a test message' }).click();
      await dialog.getByText('ops accepted the test message.').waitFor();
      expect(mail.received).toHaveLength(1);
      await dialog.getByRole('button', { name: 'Done' }).click();

      const edit = await chooseAction(page, 'Actions for ops', 'Edit');
      await edit.getByLabel('Send warnings too').uncheck();
      await confirmAction(edit, 'Change', 'too many');
      expect(await waitForOutcome(edit)).toBe('SUCCEEDED');
      expect((await system.graphql('{ notificationChannels { minSeverity } }')).notificationChannels).toEqual(
        [{ minSeverity: 'ERROR' }],
      );
    });

    it('lists services under their node, silences it, and leads to its guide', async () => {
      const [manager, { host }] = [at(system.members, 0).host, at(system.members, 1)];
      for (const name of ['db', 'cache'])
        await createService(manager, {
          name,
          template: { Placement: { Constraints: ['node.role==worker'] } },
        });
      await until(
        async () =>
          (await listTasks(manager)).filter(({ Status }) => Status.State === 'running').length === 2,
        'both run',
      );
      await host.powerOff();
      await page.goto(getConsoleUrl(system));
      const problem = page.locator('[data-problem=NODE_DOWN]');
      await problem.getByText('Details and 2 resulting problems').click();
      await problem.getByRole('list', { name: 'Resulting problems' }).waitFor();
      expect(await page.locator('[data-problem=TASKS_MISSING]').count()).toBe(0);
      await at(system.members, 1).agent.end();
      await problem.getByRole('link', { name: 'How to get it back' }).waitFor();
      await problem.getByRole('button', { name: /^Other steps/ }).click();
      await problem.getByRole('menuitem', { name: 'Replace' }).waitFor();
      expect(await problem.locator('.acts > .b').allInnerTexts()).toEqual(['How to get it back']);
      expect(await problem.getByRole('menuitem').allInnerTexts()).toEqual([
        'Replace',
        'Decommission',
        'Show command',
        'Silence',
      ]);
      expect(await findViolations(page)).toEqual([]);
      await page.keyboard.press('Escape');

      await chooseProblemStep(problem, 'Silence');
      await confirmAction(page.getByRole('dialog'), 'Silence', 'new disk');
      await problem.getByText('Silenced until').waitFor();
      await problem.getByRole('link', { name: 'How to get it back' }).click();
      await page.getByRole('heading', { name: 'How to get it back' }).waitFor();
      // Skep does not know why the machine is silent, and its containers may still run.
      const guide = page.getByRole('region', { name: 'How to get it back' });
      expect(await guide.innerText()).not.toMatch(/restart/i);
      expect(await guide.getByRole('textbox', { name: 'command to start Docker' }).inputValue()).toBe(
        'sudo systemctl start docker skep-agent',
      );
      await page.goto(`${getConsoleUrl(system)}settings/notifications`);
      await page.getByText('first admin: new disk').waitFor();
      expect(faults).toEqual([]);
    });
  },
);
