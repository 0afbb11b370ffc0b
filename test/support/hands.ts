// The two ways to use the console: with a mouse, and with the keyboard alone. What is pressed is counted, typing is not.
import type { Locator, Page } from 'playwright-core';
import { until } from './until.ts';

export type Hand = {
  readonly name: 'mouse' | 'keyboard';
  readonly page: Page;
  /** A button, a link, a box, an item of a menu. Waits until it can be pressed. */
  press(target: Locator): Promise<void>;
  /** Replaces what is in a field. */
  type(field: Locator, text: string): Promise<void>;
  /** How often something was pressed since the last call, a click into a field included. */
  count(): number;
};

const isFocused = (target: Locator): Promise<boolean> =>
  target.evaluate((element) => element === document.activeElement);

/** More than any page has before its end. */
const maxSteps = 200;

/** Goes there as people do: with Tab, and within menus and tabs with the arrows. @throws Error where no key leads there */
const reach = async (page: Page, target: Locator): Promise<void> => {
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

export const handOf = (name: Hand['name'], page: Page): Hand => {
  let pressed = 0;
  const press = async (target: Locator): Promise<void> => {
    pressed += 1;
    if (name === 'mouse') return target.click();
    await reach(page, target);
    await until(() => target.isEnabled(), `${target} can be pressed`);
    const isBox = await target.evaluate((element) => element.matches('[type=checkbox]'));
    await page.keyboard.press(isBox ? 'Space' : 'Enter');
  };
  return {
    name,
    page,
    press,
    type: async (field, text) => {
      await field.waitFor();
      if (name === 'keyboard') await reach(page, field);
      else if (!(await isFocused(field))) await press(field);
      await page.keyboard.press('ControlOrMeta+a');
      await page.keyboard.insertText(text);
    },
    count: () => {
      const counted = pressed;
      pressed = 0;
      return counted;
    },
  };
};
