// The dialogs about the node of a database are short, hide no risk to data, and show which way is the safe one.
import type { Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { chooseAction, confirmAction, getConsent, waitForOutcome } from '../support/console-actions.ts';
import { type DataConsole, startDataConsole } from '../support/data-console.ts';
import { dataRisks, dialogViewport, expectConciseDialog } from '../support/node-dialog-checks.ts';
import { gracefulCommand } from '../support/services.ts';
import { until } from '../support/until.ts';

const monitor = {
  image: 'bb:1',
  entrypoint: gracefulCommand,
  volumes: ['/etc/localtime:/etc/localtime:ro'],
  deploy: { mode: 'global', update_config: { monitor: '10ms' } },
};

describe.skipIf(browserSkipReason)('the dialogs about the node of a database', () => {
  let lab: DataConsole;
  let dialog: Locator;

  const perform = async (mutation: string, input: object): Promise<void> =>
    expect(await lab.perform(mutation, { cluster: lab.cluster, ...input })).toMatchObject({ failure: null });
  const openNodeAction = async (title: string, { hostname } = lab.home): Promise<void> => {
    await lab.goto('/nodes');
    await lab.page.getByRole('table').getByRole('link', { name: hostname, exact: true }).click();
    await lab.page.getByRole('heading', { level: 1, name: hostname }).waitFor();
    await chooseAction(lab.page, `Actions for ${hostname}`, title);
  };
  const isRed = async (title: string): Promise<boolean> =>
    /\brisky\b/.test(
      (await dialog.getByRole('button', { name: title, exact: true }).getAttribute('class')) ?? '',
    );
  const expectSafeLook = async (title: string): Promise<void> => {
    expect(await dialog.locator('.warn, .bad').filter({ visible: true }).count()).toBe(0);
    expect(await getConsent(dialog).count()).toBe(0);
    expect(await isRed(title)).toBe(false);
  };
  const setAppDisposable = (isDisposable: boolean): Promise<void> =>
    perform('updateService', {
      service: 'shop_app',
      labels: [{ key: 'skep.disposable-volumes', value: isDisposable ? 'true' : 'false' }],
    });

  beforeAll(async () => {
    lab = await startDataConsole();
    dialog = lab.page.getByRole('dialog');
    await lab.page.setViewportSize(dialogViewport);
    const files = [{ name: 'stack.yml', content: JSON.stringify({ services: { monitor } }) }];
    await perform('deployStack', { stack: 'ops', files });
  });
  afterEach(() => expect(lab.faults).toEqual([]));
  afterAll(() => lab?.stop());

  describe.each([false, true])('with protectData: %s', (protectData) => {
    beforeAll(() => perform('updateCluster', { protectData }));

    it('a drain says that it gives up the data, and offers a maintenance', async () => {
      await openNodeAction('Drain');
      await expectConciseDialog(dialog, ['shop_app', 'shop_db'], dataRisks);
      await dialog.getByRole('checkbox', { name: `Give up the data on ${lab.home.hostname}` }).waitFor();
      expect(await isRed('Drain')).toBe(true);
      await dialog.getByText('Details', { exact: true }).click();
      await dialog.getByRole('row', { name: /^ops_monitor Unaffected/ }).waitFor();
      expect(await findViolations(lab.page)).toEqual([]);
      await dialog.getByRole('button', { name: 'Start maintenance' }).click();
      await dialog.getByRole('heading', { name: `Start maintenance of ${lab.home.hostname}?` }).waitFor();
    });

    it('a move looks safe', async () => {
      await (await lab.openService('shop_db')).getByRole('button', { name: 'Move shop_db' }).click();
      await expectConciseDialog(dialog, ['shop_db'], ['shop_db_data', 'Down for', 'ACLs']);
      await expectSafeLook('Move');
    });

    it('a decommission moves what it can, and asks before it gives up the rest', async () => {
      await openNodeAction('Decommission');
      await expectConciseDialog(dialog, ['shop_app', 'shop_db'], dataRisks);
      await dialog.getByRole('button', { name: 'Give up the data of shop_app' }).click();
      await dialog
        .getByRole('checkbox', { name: `Give up the data that stays on ${lab.home.hostname}` })
        .waitFor();
      await expectConciseDialog(dialog, ['shop_app', 'shop_db'], dataRisks);
      expect(await isRed('Decommission')).toBe(true);
    });

    it('a decommission that moves all data looks safe', async () => {
      await setAppDisposable(true);
      await until(async () => {
        const input = { nodes: [lab.home.hostname], moveData: true, dryRun: true };
        const { state, warnings } = await lab.perform('decommissionNodes', input);
        return state === 'SUCCEEDED' && !JSON.stringify(warnings).includes('DATA_STAYS');
      }, 'only the database has data on the node');
      await openNodeAction('Decommission');
      await expectConciseDialog(dialog, ['shop_db'], ['shop_db_data']);
      await expectSafeLook('Decommission');
      await setAppDisposable(false);
    });
  });

  it('the problem of a dead machine leads to its replacement, and then to the successor', async () => {
    const { system, page, home } = lab;
    await perform('pinService', { service: 'shop_db' });
    const spare = await system.enrol(await system.machines.addHost());
    await system.replaceMachine(
      at(
        system.members.filter(({ host }) => host === home),
        0,
      ),
    );
    for (const protectData of [false, true]) {
      await perform('updateCluster', { protectData });
      await lab.goto('/');
      await page
        .locator('[data-problem=NODE_DOWN]')
        .getByRole('button', { name: 'Replace', exact: true })
        .click();
      await dialog.getByRole('link', { name: 'Get an install command' }).waitFor();
      const choices = await dialog.getByRole('option').allTextContents();
      expect(choices.slice(1)).toEqual([
        spare.host.hostname,
        `${lab.other.hostname} (worker in test)`,
        `${at(system.members, 0).host.hostname} (manager in test)`,
      ]);
      await dialog.getByLabel('New host').selectOption(spare.hostId);
      await expectConciseDialog(dialog, ['shop_db'], dataRisks);
      expect(await dialog.innerText()).not.toContain('skep.pin');
    }
    await getConsent(dialog).check();
    await confirmAction(dialog, 'Replace', 'its disk has failed');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    await page.getByRole('heading', { level: 1, name: spare.host.hostname }).waitFor();
    await lab.goto('/nodes');
    await page.getByRole('row', { name: `${spare.host.hostname} (host ${home.hostname})` }).waitFor();
  });
});

it.skipIf(browserSkipReason)(
  'giving up data names its node, looks dangerous and is confirmed',
  async ({ onTestFinished }) => {
    const { cluster, page, home, other, faults, perform, stop } = await startDataConsole();
    onTestFinished(stop);
    await perform('setNodeAvailability', { cluster, nodes: [home.hostname], availability: 'PAUSE' });
    await perform('updateService', { cluster, service: 'shop_db', forceUpdate: true });
    const problem = page.locator('[data-problem=DATA_LEFT_BEHIND]');
    await problem.getByRole('button', { name: 'Give up the data' }).click();
    const dialog = page.getByRole('dialog', { name: `Give up the data on ${home.hostname}?` });
    await dialog.getByText(`shop_db_data on ${home.hostname} is not copied to ${other.hostname}`).waitFor();
    expect(await dialog.locator('button.risky').innerText()).toBe('Give up the data');
    expect(await findViolations(page)).toEqual([]);
    await dialog.getByLabel('Type shop_db to confirm').fill('shop_db');
    await confirmAction(dialog, 'Give up the data', 'restored from the backup');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    await problem.waitFor({ state: 'detached' });
    expect(faults).toEqual([]);
  },
);
