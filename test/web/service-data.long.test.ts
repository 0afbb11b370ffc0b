// The console's actions on the data of one service. Each test continues where the one before it has ended.
import type { Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { chooseAction, confirmAction, getConsent, waitForOutcome } from '../support/console-actions.ts';
import { type DataConsole, databaseFiles, startDataConsole } from '../support/data-console.ts';
import { until } from '../support/until.ts';
import { archiveCalls, getSimulatedEngine, readVolume, writeVolume } from '../support/volumes.ts';

describe.skipIf(browserSkipReason)('the data of a service in the console', () => {
  let lab: DataConsole;
  let dialog: Locator;

  beforeAll(async () => {
    lab = await startDataConsole();
    dialog = lab.page.getByRole('dialog');
  });
  afterAll(() => lab?.stop());
  afterEach(() => expect(lab.faults).toEqual([]));

  const perform = async (mutation: string, input: object): Promise<void> =>
    expect(await lab.perform(mutation, { cluster: lab.cluster, ...input })).toMatchObject({ failure: null });
  const scale = (replicas: number): Promise<void> =>
    perform('scaleService', { services: [{ service: 'shop_db', replicas }] });
  const confirm = async (title: string): Promise<void> => {
    expect(await findViolations(lab.page)).toEqual([]);
    await confirmAction(dialog, title, 'test');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
  };
  const waitForDatabaseOn = ({ hostname }: { hostname: string }) =>
    until(async () => (await lab.listHostnames('shop_db')).join() === hostname, `it runs on ${hostname}`);
  const unpin = async (): Promise<void> => {
    await (await lab.openService('shop_db')).getByRole('button', { name: 'Unpin shop_db' }).click();
    await getConsent(dialog).check();
    await confirm('Unpin');
    await lab.page.getByRole('button', { name: 'Pin shop_db', exact: true }).waitFor();
  };

  it('lets a team pin, and says why it may not move', async () => {
    const { system, cluster, browser } = lab;
    const grants = [{ role: 'OPERATOR', stacks: ['shop'] }];
    const { payload } = await lab.perform('createApiKey', { name: 'team', grants });
    const { page, faults } = await openBrowserSession(browser);
    onTestFinished(() => page.context().close());
    await signIn(page, getConsoleUrl(system), payload.key);
    await page.goto(new URL(`/services/${cluster}/shop_db`, page.url()).href);
    const move = page.getByRole('button', { name: 'Move shop_db' });
    expect(await move.getAttribute('aria-disabled')).toBe('true');
    expect(await move.getAttribute('title')).toContain('move services with their data');
    await page.getByRole('button', { name: 'Pin shop_db' }).click();
    await confirmAction(page.getByRole('dialog'), 'Pin', 'keep the rows');
    await page.getByText(`Pinned to ${lab.home.hostname}.`).waitFor();
    expect(faults).toEqual([]);
    await unpin();
  });

  it('maintains a node with a replica’s folder without a confirmation', async () => {
    await lab.goto('/nodes');
    await lab.page.getByRole('table').getByRole('link', { name: lab.home.hostname, exact: true }).click();
    await lab.page.getByRole('button', { name: 'Start maintenance' }).click();
    await dialog.getByRole('row', { name: /^shop_app .*waits with its data/ }).waitFor();
    expect(await getConsent(dialog).count()).toBe(0);
    await confirmAction(dialog, 'Start maintenance', 'new kernel');
    await lab.page.getByRole('button', { name: 'Continue', exact: true }).click();
    await lab.page.getByText(`The maintenance of ${lab.home.hostname} is done`).waitFor();
    expect(new Set(await lab.listHostnames('shop_app')).size).toBe(2);
  });

  it('offers the pin in the warning of a start', async () => {
    await scale(0);
    await lab.openService('shop_db');
    await lab.page.getByRole('button', { name: 'Scale' }).click();
    await dialog.getByRole('spinbutton').fill('1');
    await dialog
      .getByRole('row', { name: /^shop_db/ })
      .getByRole('button', { name: 'Pin' })
      .click();
    await confirmAction(lab.page.getByRole('dialog', { name: 'Pin shop_db?' }), 'Pin', 'keep the rows');
    await lab.page.getByText(`Pinned to ${lab.home.hostname}.`).waitFor();
    await lab.page.getByRole('dialog', { name: 'Scale shop_db?' }).waitFor();
    await dialog.locator('[data-code=LOCAL_DATA]').waitFor({ state: 'detached' });
    await confirm('Scale');
    await waitForDatabaseOn(lab.home);
    await unpin();
  });

  it('shows the plan and the progress of a move', async () => {
    const { page, home, other } = lab;
    const constraint = `node.hostname==${home.hostname}`;
    await perform('updateService', { service: 'shop_db', constraints: ['node.role==worker', constraint] });
    await (await lab.openService('shop_db')).getByRole('button', { name: 'Move shop_db' }).click();
    await dialog.locator('[data-code=NO_TARGET]').getByText(constraint).waitFor();
    await dialog.getByRole('button', { name: 'Replace the constraints' }).click();
    await dialog.locator('[data-code=CONSTRAINTS_REPLACED]').getByText(constraint).waitFor();
    await dialog.getByText(new RegExp(`^Moves to ${other.hostname} with shop_db_data`)).waitFor();
    await dialog.getByText(/^Down for about \d+ s/).waitFor();
    await dialog.getByText('Details: ACLs are not copied').click();
    await dialog.locator('[data-code=COPY_LOSES_METADATA]').waitFor();
    expect(await findViolations(page)).toEqual([]);
    const engine = getSimulatedEngine(other);
    engine.fault({ match: archiveCalls.import, kind: 'hold', when: 'during', times: 1 });
    await lab.system.withFrozenClock(async () => {
      await confirmAction(dialog, 'Move', 'more disk');
      await page
        .getByRole('status')
        .getByText(/^Copying shop_db_data: .+ of /)
        .waitFor();
      await page.getByRole('img', { name: /^\d+ B of \d+ B/ }).waitFor();
      engine.clearFaults();
    });
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    await page.getByText(`Pinned to ${other.hostname}.`).waitFor();
    expect([readVolume(home, 'shop_db_data'), readVolume(other, 'shop_db_data')]).toEqual([
      databaseFiles,
      databaseFiles,
    ]);
  });

  it('lists the stale copy, and removes only that', async () => {
    const { page, home, other } = lab;
    await lab.goto('/volumes');
    const row = page.getByRole('row').filter({ hasText: `Stale copy, now on ${other.hostname}` });
    await row.waitFor();
    await chooseAction(page, `Actions for shop_db_data on ${home.hostname}`, 'Remove');
    await dialog.getByLabel('Type shop_db_data to confirm').fill('shop_db_data');
    await dialog.getByLabel('Delete this copy').check();
    await confirm('Remove');
    await row.waitFor({ state: 'detached' });
    expect([readVolume(home, 'shop_db_data'), readVolume(other, 'shop_db_data')]).toEqual([
      null,
      databaseFiles,
    ]);
  });

  it('accepts a copy made by hand before the service starts on it', async () => {
    const { page, home, other } = lab;
    await scale(0);
    writeVolume(home, 'shop_db_data', databaseFiles);
    await lab.openService('shop_db');
    await chooseAction(page, 'Actions for shop_db', 'Accept a copy');
    await dialog.getByLabel('Copied to').selectOption({ label: home.hostname });
    await confirm('Accept the copy');
    await lab.goto('/volumes');
    await page
      .getByRole('row')
      .filter({ hasText: new RegExp(`${other.hostname}.*Stale copy, now on ${home.hostname}`) })
      .waitFor();
  });
});
