// The two ways to operate the console: with a mouse, or with the keyboard only. Presses are counted; typing
// is not.
import type { Locator, Page } from 'playwright-core';
import { until } from './until.ts';

export type InputDevice = {
  readonly name: 'mouse' | 'keyboard';
  readonly page: Page;
  /** Presses a button, link, checkbox or menu item as soon as it is enabled. */
  press(target: Locator): Promise<void>;
  /** Replaces the content of a field. */
  type(field: Locator, text: string): Promise<void>;
  /** Returns the number of presses since the last call, including clicks into fields. */
  count(): number;
};

const isFocused = (target: Locator): Promise<boolean> =>
  target.evaluate((element) => element === document.activeElement);

/** This exceeds the number of focusable elements on any page. */
const maxSteps = 200;

/**
 * Moves the focus as a user does: with Tab, and with the arrow keys inside menus and tab lists.
 * @throws Error if the keyboard cannot reach the target.
 */
const focusWithKeyboard = async (page: Page, target: Locator): Promise<void> => {
  await target.waitFor();
  // A locator needs several round trips for each use, which takes seconds on a busy page. A handle needs one.
  let handle = await target.elementHandle();
  for (let step = 0; step < maxSteps; step += 1) {
    const next = await handle?.evaluate((element) => {
      if (!element.isConnected) return undefined;
      if (element === document.activeElement) return 'reached';
      const role = element.getAttribute('role');
      if (document.activeElement?.getAttribute('role') !== role) return 'Tab';
      return role === 'menuitem' ? 'ArrowDown' : role === 'tab' ? 'ArrowRight' : 'Tab';
    });
    if (next === 'reached') return;
    // React may have replaced the element.
    if (next === undefined) handle = await target.elementHandle();
    else await page.keyboard.press(next);
  }
  throw new Error(`no key leads to ${target}`);
};

/** Uses the keyboard, because Playwright's `fill` has sometimes left the old text in the editor of stack files. */
export const replaceFocusedText = async (page: Page, text: string): Promise<void> => {
  await page.keyboard.press('ControlOrMeta+a');
  await page.keyboard.insertText(text);
};

export const createInputDevice = (name: InputDevice['name'], page: Page): InputDevice => {
  let pressed = 0;
  const press = async (target: Locator): Promise<void> => {
    pressed += 1;
    if (name === 'mouse') return target.click();
    await focusWithKeyboard(page, target);
    await until(() => target.isEnabled(), `${target} can be pressed`);
    const isCheckbox = await target.evaluate((element) => element.matches('[type=checkbox]'));
    await page.keyboard.press(isCheckbox ? 'Space' : 'Enter');
  };
  return {
    name,
    page,
    press,
    type: async (field, text) => {
      await field.waitFor();
      if (name === 'keyboard') await focusWithKeyboard(page, field);
      else if (!(await isFocused(field))) await press(field);
      await replaceFocusedText(page, text);
    },
    count: () => {
      const counted = pressed;
      pressed = 0;
      return counted;
    },
  };
};
