// The console pins a database, and decommissions its machine together with its data.
import { expect, it, onTestFinished } from 'vitest';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { chooseAction, confirmAction, getConsent, waitForOutcome } from '../support/console-actions.ts';
import { databaseFiles, startDataConsole } from '../support/data-console.ts';
import { readVolume } from '../support/volumes.ts';

it.skipIf(browserSkipReason)('pins a database, and decommissions its node with the data', async () => {
  const { page, goto, home, other, faults, listHostnames, openService, stop, perform, cluster } =
    await startDataConsole();
  onTestFinished(stop);
  const dialog = page.getByRole('dialog');

  await (await openService('shop_db')).getByRole('button', { name: 'Pin shop_db' }).click();
  await dialog.getByRole('row', { name: `${home.hostname} shop_db_data` }).waitFor();
  await confirmAction(dialog, 'Pin', 'keep the rows');
  expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
  await page.getByText(`Pinned to ${home.hostname}.`).waitFor();

  const constraints = ['node.role==worker', `node.hostname==${home.hostname}`];
  await perform('updateService', { cluster, service: 'shop_db', constraints });
  await goto('/nodes');
  await page.getByRole('table').getByRole('link', { name: home.hostname, exact: true }).click();
  await page.getByRole('heading', { level: 1, name: home.hostname }).waitFor();
  await chooseAction(page, `Actions for ${home.hostname}`, 'Decommission');
  await dialog.getByRole('button', { name: 'Replace the constraints' }).click();
  await dialog.getByRole('row', { name: /^shop_app .*\/srv\/shop\/data/ }).waitFor();
  await dialog.getByRole('button', { name: 'Give up the data of shop_app' }).click();
  await dialog
    .getByRole('row', { name: new RegExp(`^shop_db Moves to ${other.hostname} .* Down for`) })
    .waitFor();
  expect(await dialog.getByRole('table').count()).toBe(1);
  expect(await findViolations(page)).toEqual([]);
  await getConsent(dialog).check();
  await dialog.getByLabel(`Type ${home.hostname} to confirm`).fill(home.hostname);
  await confirmAction(dialog, 'Decommission', 'old machine');
  expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');

  expect(await listHostnames('shop_db')).toEqual([other.hostname]);
  expect(readVolume(other, 'shop_db_data')).toEqual(databaseFiles);
  expect(faults).toEqual([]);
});
