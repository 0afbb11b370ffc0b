// What a person does in the console, for its tests.
import type { Locator, Page } from 'playwright-core';

/** Opens a menu and chooses an action. @returns its dialog. */
export const chooseAct = async (page: Page, menu: string, act: string): Promise<Locator> => {
  await page.getByRole('button', { name: menu }).click();
  const item = page.getByRole('menuitem', { name: new RegExp(`^${act}`) });
  await item.getByLabel('asking').waitFor({ state: 'detached' });
  await item.click();
  const dialog = page.getByRole('dialog');
  await dialog.waitFor();
  return dialog;
};

/** Gives the reason, and does it as soon as the dry run allows. */
export const confirmAct = async (dialog: Locator, act: string, reason: string): Promise<void> => {
  await dialog.getByRole('textbox', { name: 'Reason' }).fill(reason);
  await dialog.getByRole('button', { name: act, exact: true }).click();
};

const final = ['SUCCEEDED', 'FAILED', 'REFUSED', 'CANCELLED', 'UNRESOLVED'];

/** Waits until the operation is final: the dialog closes, and a message follows it. @returns its state. */
export const outcomeOf = async (dialog: Locator): Promise<string> => {
  await dialog.waitFor({ state: 'detached' });
  const ended = dialog
    .page()
    .locator(final.map((state) => `html[data-last-operation="${state}"]`).join(', '));
  return (await ended.getAttribute('data-last-operation')) ?? '';
};

/** Nothing to do where it closed by itself. */
export const closeDialog = async (dialog: Locator): Promise<void> => {
  if ((await dialog.count()) > 0)
    await dialog.getByRole('button', { name: 'Close', exact: true }).last().click();
  await dialog.waitFor({ state: 'detached' });
};

/** One action from the menu to its outcome. */
export const act = async (
  page: Page,
  {
    menu,
    title,
    reason,
    more,
  }: {
    menu: string;
    title: string;
    reason: string;
    more?: (dialog: Locator) => Promise<void>;
  },
): Promise<string> => {
  const dialog = await chooseAct(page, menu, title);
  await more?.(dialog);
  await confirmAct(dialog, title, reason);
  const state = await outcomeOf(dialog);
  await closeDialog(dialog);
  return state;
};

export const openPage = async (page: Page, name: string): Promise<void> => {
  await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name, exact: true }).click();
  await page.locator('.nav [aria-current=page]').getByText(name, { exact: true }).waitFor();
  await page.getByRole('heading', { level: 1 }).waitFor();
};
