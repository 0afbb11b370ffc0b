// User interactions for tests of the console.
import type { Locator, Page } from 'playwright-core';
import { replaceFocusedText } from './input-devices.ts';

/** Opens a menu and chooses an action. @returns its dialog. */
export const chooseAction = async (page: Page, menu: string, title: string): Promise<Locator> => {
  await page.getByRole('button', { name: menu }).click();
  const item = page.getByRole('menuitem', { name: new RegExp(`^${title}`) });
  await item.getByLabel('asking').waitFor({ state: 'detached' });
  await item.click();
  const dialog = page.getByRole('dialog');
  await dialog.waitFor();
  return dialog;
};

/** Chooses a step in the menu of a problem. */
export const chooseProblemStep = async (problem: Locator, title: string): Promise<void> => {
  await problem.getByRole('button', { name: /^Other steps/ }).click();
  await problem.getByRole('menuitem', { name: title, exact: true }).click();
};

/** Enters the reason and confirms the action as soon as the dry run allows it. */
export const confirmAction = async (dialog: Locator, title: string, reason: string): Promise<void> => {
  await dialog.getByRole('textbox', { name: 'Reason' }).fill(reason);
  await dialog.getByRole('button', { name: title, exact: true }).click();
};

/** The one checkbox with which a dialog asks to accept all its risks. */
export const getConsent = (dialog: Locator): Locator => dialog.locator('.consent').getByRole('checkbox');

/** Unfolds the options that few users change. */
export const openOptions = (dialog: Locator): Promise<void> => dialog.getByText(/^Options:/).click();

export const fillStackFile = async (page: Page, text: string): Promise<void> => {
  await page.getByRole('textbox', { name: 'Stack file' }).focus();
  await replaceFocusedText(page, text);
};

const finalStates = ['SUCCEEDED', 'FAILED', 'REFUSED', 'CANCELLED', 'UNRESOLVED'];

/**
 * Waits until the dialog has closed and the toast shows a final state of the operation.
 * @returns that state.
 */
export const waitForOutcome = async (dialog: Locator): Promise<string> => {
  await dialog.waitFor({ state: 'detached' });
  const finished = dialog
    .page()
    .locator(finalStates.map((state) => `html[data-last-operation="${state}"]`).join(', '));
  return (await finished.getAttribute('data-last-operation')) ?? '';
};

/** Closes the dialog unless it has already closed. */
export const closeDialog = async (dialog: Locator): Promise<void> => {
  if ((await dialog.count()) > 0)
    await dialog.getByRole('button', { name: 'Close', exact: true }).last().click();
  await dialog.waitFor({ state: 'detached' });
};

/** Runs an action, from choosing it in the menu to its outcome. */
export const runConsoleAction = async (
  page: Page,
  {
    menu,
    title,
    reason,
    fillForm,
  }: {
    menu: string;
    title: string;
    reason: string;
    fillForm?: (dialog: Locator) => Promise<void>;
  },
): Promise<string> => {
  const dialog = await chooseAction(page, menu, title);
  await fillForm?.(dialog);
  await confirmAction(dialog, title, reason);
  const state = await waitForOutcome(dialog);
  await closeDialog(dialog);
  return state;
};

export const openPage = async (page: Page, name: string): Promise<void> => {
  await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name, exact: true }).click();
  await page.locator('.nav [aria-current=page]').getByText(name, { exact: true }).waitFor();
  await page.getByRole('heading', { level: 1 }).waitFor();
};
