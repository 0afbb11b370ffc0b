// Checks the dialogs that take the node of the reference swarm's database out of service.
import type { Locator } from 'playwright-core';
import { expect } from 'vitest';
import { findViolations } from './browser.ts';

const maxWords = 70;
/** The sentence that says that Skep refuses, and why. */
const maxRefusalWords = 15;

export const dialogViewport = { width: 1360, height: 900 };

export const countOccurrences = (text: string, part: string): number => text.split(part).length - 1;

/** Every task with data waits for the node, so there is nothing to confirm. */
export const expectMaintenanceWithoutRisk = async (dialog: Locator): Promise<void> => {
  await dialog.getByRole('row', { name: /^shop_db .*down until its node is back/ }).waitFor();
  await dialog.getByRole('row', { name: /^shop_app .*waits with its data/ }).waitFor();
  expect(await dialog.getByRole('checkbox').count()).toBe(0);
  expect(await findViolations(dialog.page())).toEqual([]);
};

/** Counts the words on the screen: neither the folded ones, nor those for screen readers, nor the other choices of a list. */
const countVisibleWords = (dialog: Locator): Promise<number> =>
  dialog.evaluate((element: HTMLElement) => {
    const count = (text: string): number => text.split(/\s+/).filter((word) => /\w/.test(word)).length;
    const hidden = [...element.querySelectorAll<HTMLElement>('.sr, option:not(:checked)')]
      .filter((item) => !item.closest('details:not([open])'))
      .map(({ innerText }) => count(innerText));
    return hidden.reduce((sum, words) => sum - words, count(element.innerText));
  });

export const expectFewWords = async (dialog: Locator): Promise<void> => {
  const limit = maxWords + maxRefusalWords * (await dialog.locator('.refusal').count());
  expect(await countVisibleWords(dialog), await dialog.innerText()).toBeLessThanOrEqual(limit);
};

/** Expects a short dialog that needs no scrolling, with one row for each service with data, and each risk once. */
export const expectConciseDialog = async (
  dialog: Locator,
  services: readonly string[],
  risks: readonly string[],
): Promise<void> => {
  const table = dialog.getByRole('table', { name: 'Impact on services' });
  await table.waitFor();
  const text = await dialog.innerText();
  await expectFewWords(dialog);
  expect(await dialog.evaluate(({ scrollHeight, clientHeight }) => scrollHeight - clientHeight)).toBe(0);
  expect((await table.locator('tbody b').allInnerTexts()).sort()).toEqual(services);
  for (const risk of risks) expect(countOccurrences(text, risk), text).toBe(1);
  expect(text).not.toMatch(/disposable|all risks above/);
  expect(await findViolations(dialog.page())).toEqual([]);
};

/** The risks to data that a drain and a decommission name. */
export const dataRisks = ['bind mount /srv/shop/data', 'shop_db_data'];
