// Checks the dialogs that take the node of the reference swarm's database out of service.
import type { Locator } from 'playwright-core';
import { expect } from 'vitest';
import { findViolations } from './browser.ts';
import { getConsent } from './console-actions.ts';

export const dialogViewport = { width: 1360, height: 900 };

/** The title of each dialog, and what it says about the database. */
export const databaseRisks = [
  ['Drain', 'shop_db_data'],
  ['Decommission', 'shop_db_data'],
] as const;

export const countOccurrences = (text: string, part: string): number => text.split(part).length - 1;

/** Every task with data waits for the node, so there is nothing to confirm. */
export const expectPatchWithoutRisk = async (dialog: Locator): Promise<void> => {
  await dialog.getByRole('row', { name: /^shop_db .*down until its node is back/ }).waitFor();
  await dialog.getByRole('row', { name: /^shop_app .*waits with its data/ }).waitFor();
  expect(await dialog.getByRole('checkbox').count()).toBe(0);
  expect(await findViolations(dialog.page())).toEqual([]);
};

/** Expects a dialog that needs no scrolling, and has one checkbox, one row for each service, and each risk once. */
export const expectConciseDialog = async (
  dialog: Locator,
  services: readonly string[],
  risks: readonly string[],
): Promise<void> => {
  await getConsent(dialog).check();
  expect(await dialog.evaluate(({ scrollHeight, clientHeight }) => scrollHeight - clientHeight)).toBe(0);
  expect(await dialog.getByRole('checkbox').count()).toBe(1);
  const names = await dialog.locator('tbody b').allInnerTexts();
  expect(names.sort()).toEqual(services);
  const text = await dialog.innerText();
  for (const risk of ['bind mount /srv/shop/data', ...risks])
    expect(countOccurrences(text, risk), text).toBe(1);
  expect(text).not.toContain('disposable');
  expect(await findViolations(dialog.page())).toEqual([]);
};
