// Creates, changes and removes services, networks, secrets and configs in the console, and checks that no
// value leaks.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserSkipReason } from '../support/browser.ts';
import { closeDialog, confirmAction, runConsoleAction, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { describeNodeDialogs } from './node-dialog-scenarios.ts';

describe.skipIf(browserSkipReason)(
  `swarm mode in the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let signed: ConsoleFixture;
    /** Bodies that the browser sent. */
    const sent: string[] = [];

    beforeAll(async () => {
      signed = await startConsoleFixture({
        hosts: 3,
        agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services:privileged' }),
      });
      signed.page.on('request', (request) => sent.push(request.postData() ?? ''));
    });
    afterAll(() => signed?.stop());

    describeNodeDialogs(() => signed);

    const create = async (button: string, fill: () => Promise<void>): Promise<string> => {
      const { page } = signed;
      await page.getByRole('button', { name: button }).click();
      const dialog = page.getByRole('dialog');
      await dialog.waitFor();
      await fill();
      await confirmAction(dialog, button, 'for the shop');
      const state = await waitForOutcome(dialog);
      await closeDialog(dialog);
      return state;
    };

    it('creates a network, shows what is attached to it, and removes it by name', async () => {
      const { page, goto } = signed;
      await goto('/networks');
      const created = await create('Create network', async () => {
        await page.getByRole('dialog').getByRole('textbox', { name: /^Name/ }).fill('shop');
        await page.getByLabel('Attachable').check();
      });
      expect(created).toBe('SUCCEEDED');
      await page.getByRole('link', { name: 'shop' }).click();
      await page.getByRole('heading', { level: 1, name: 'shop' }).waitFor();
      await goto('/networks');
      await page.getByRole('button', { name: 'Remove shop' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByRole('textbox', { name: 'Reason' }).fill('no shop');
      const remove = dialog.getByRole('button', { name: 'Remove', exact: true });
      await dialog.getByLabel('Type shop to confirm').fill('sho');
      await remove.click();
      await dialog.getByText('Type shop to confirm.').waitFor();
      await dialog.getByLabel('Type shop to confirm').fill('shop');
      await remove.click();
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      await closeDialog(dialog);
      await page.getByRole('link', { name: 'shop', exact: true }).waitFor({ state: 'detached' });
    });

    it('creates and rotates a secret; each value is sent once and appears nowhere else', async () => {
      const { page, goto } = signed;
      await goto('/secrets');
      const dialog = page.getByRole('dialog');
      await page.getByRole('button', { name: 'Create' }).click();
      await page.getByRole('menuitem', { name: 'Create secret' }).click();
      await dialog.getByRole('textbox', { name: /^Name/ }).fill('token');
      await dialog.getByRole('textbox', { name: /^Value/ }).fill('hunter2-first');
      await confirmAction(dialog, 'Create secret', 'for the shop');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      const replaced = await runConsoleAction(page, {
        menu: 'Actions for token',
        title: 'Replace',
        reason: 'it leaked',
        fillForm: async () => {
          await dialog.getByLabel('New value').fill('hunter2-second');
          await dialog.getByLabel('Remove the old version').check();
        },
      });
      expect(replaced).toBe('SUCCEEDED');
      await page.getByRole('cell', { name: 'token-v2 replaces token' }).waitFor();
      await page.getByRole('cell', { name: 'token', exact: true }).waitFor({ state: 'detached' });
      for (const value of ['hunter2-first', 'hunter2-second'])
        expect(sent.filter((body) => body.includes(value))).toHaveLength(1);
      expect(await page.content()).not.toContain('hunter2');
      const stored = await page.evaluate(() => JSON.stringify([{ ...localStorage }, { ...sessionStorage }]));
      expect(stored).not.toContain('hunter2');
    });

    it('creates a service, scales it with progress, updates it and rolls it back', async () => {
      const { page, goto } = signed;
      await goto('/services');
      const created = await create('Create service', async () => {
        const dialog = page.getByRole('dialog');
        await dialog.getByRole('textbox', { name: 'Name' }).first().fill('web');
        await dialog.getByRole('textbox', { name: 'Image' }).fill('bb:1');
        await dialog.getByRole('button', { name: 'Add variable' }).click();
        await dialog.getByRole('textbox', { name: 'Variable', exact: true }).fill('TOKEN');
        await dialog.getByRole('textbox', { name: 'Value of TOKEN' }).fill('hunter2-third');
        await dialog.getByText('Network', { exact: true }).click();
        await dialog.getByLabel('Published ports').fill('no port');
        await dialog.getByText('This is not understood').waitFor();
        await dialog.getByLabel('Published ports').fill('8080:80\n53:53/udp');
        await dialog.getByText('Limits for each task').click();
        await dialog.getByLabel('Memory, MiB').first().fill('64');
      });
      expect(created).toBe('SUCCEEDED');
      expect(await page.content()).not.toContain('hunter2');
      await page.getByLabel('Select web').check();
      await page.getByRole('button', { name: 'Scale' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByLabel('Tasks').fill('4');
      await confirmAction(dialog, 'Scale', 'more of them');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      await page.getByRole('row', { name: 'web' }).getByRole('cell', { name: '4/4', exact: true }).waitFor();
      await page.getByRole('link', { name: 'web', exact: true }).click();
      await page.getByRole('heading', { level: 1, name: 'web' }).waitFor();
      await page.getByRole('button', { name: 'Edit' }).click();
      await dialog.getByRole('textbox', { name: 'Image' }).fill('bb:2');
      // Nothing else changes.
      const difference = dialog.getByRole('region', { name: 'What changes' }).locator('pre');
      await difference.getByText('+ Image: bb:2').waitFor();
      expect(await difference.locator('span').count()).toBe(2);
      await confirmAction(dialog, 'Apply', 'a new one');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      await page.getByText('Running bb:2', { exact: true }).first().waitFor();
      expect(
        await runConsoleAction(page, { menu: 'Actions for web', title: 'Roll back', reason: 'it was worse' }),
      ).toBe('SUCCEEDED');
      await page.getByRole('tab', { name: 'History' }).click();
      await page.locator('.history summary').getByText('“it was worse”').click();
      await page.locator('.history').getByRole('button', { name: 'Undo this' }).waitFor();
      await page.getByRole('tab', { name: 'Configuration' }).click();
      for (const text of ['TOKEN=hunter2-third', '8080:80', '53:53/udp', '64'])
        await page.getByRole('tabpanel').getByText(text, { exact: true }).waitFor();
      await goto('/services?tab=tasks');
      await page.locator('[data-node] [data-service=web]').first().waitFor();
      expect(signed.faults).toEqual([]);
    });

    it('several services are removed at once', async () => {
      const { page, goto, perform, cluster } = signed;
      for (const name of ['first', 'second'])
        await perform('createService', { cluster, name, image: 'bb:1' });
      await goto('/services');
      await page.getByLabel('Select first').check();
      await page.getByLabel('Select second').check();
      await page.getByRole('button', { name: 'Remove', exact: true }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByLabel('Type 2 services to confirm').fill('2 services');
      await confirmAction(dialog, 'Remove', 'nobody needs them');
      await page.getByText('Removed 2 services.').waitFor();
      for (const name of ['first', 'second'])
        await page.getByRole('link', { name, exact: true }).waitFor({ state: 'detached' });
      await page.getByRole('link', { name: 'web', exact: true }).waitFor();
    });
  },
);
