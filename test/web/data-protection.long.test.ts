// The console turns data protection on, and shows its refusal with the remedy and the override.
import { expect, it, onTestFinished } from 'vitest';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { confirmAction, getConsent, waitForOutcome } from '../support/console-actions.ts';
import { startDataConsole } from '../support/data-console.ts';

it.skipIf(browserSkipReason)('turns data protection on, and overrides its refusal', async () => {
  const lab = await startDataConsole();
  onTestFinished(() => lab.stop());
  const { page } = lab;
  const dialog = page.getByRole('dialog');
  const pinButton = dialog.getByRole('row', { name: /^shop_db/ }).getByRole('button', { name: 'Pin' });
  await lab.goto('/');
  await page.getByRole('button', { name: 'Actions for test' }).click();
  await page.getByRole('menuitem', { name: /^Protection/ }).click();
  await dialog.locator('[data-code=UNPINNED_DATA]').first().waitFor();
  expect(await findViolations(page)).toEqual([]);
  await confirmAction(dialog, 'Turn on protection', 'production');
  expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');

  // Skep remembers that a user has removed the pin, so the next start is a risk.
  await lab.perform('unpinService', { service: 'shop_db', override: ['PROTECTED_DATA'], reason: 'test' });
  await lab.perform('scaleService', { services: [{ service: 'shop_db', replicas: 0 }] });
  await lab.openService('shop_db');
  await page.getByRole('button', { name: 'Scale' }).click();
  await dialog.getByRole('spinbutton').fill('1');
  await dialog.locator('[data-code=PROTECTED_DATA]').waitFor();
  await pinButton.waitFor();
  await getConsent(dialog).check();
  await confirmAction(dialog, 'Scale', 'only test data');
  expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
  expect(lab.faults).toEqual([]);
});
