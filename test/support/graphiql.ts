// Runs the examples of the console's GraphiQL page.
import type { Page } from 'playwright-core';

export const runGraphiqlExample = async (page: Page, name: string): Promise<void> => {
  const editor = page.getByRole('region', { name: 'Operation Editor' });
  // The editor loads after the tabs, and misses an earlier click on one.
  await editor.locator('.view-line').first().waitFor();
  await page.locator('.graphiql-tab-button', { hasText: name }).click();
  await editor.locator('.view-line', { hasText: new RegExp(`\\b${name}\\b`) }).waitFor();
  await page.getByRole('button', { name: 'Run operation', exact: true }).click();
};
