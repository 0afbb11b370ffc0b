// Finds the enabled controls of a console page that lead to a refusal for lack of a permission.
import type { Locator, Page } from 'playwright-core';
import { until } from './until.ts';

/** Controls that only filter, sort or switch between tabs are left out. */
const controlSelector = 'main :is(button.b, a.b):not([aria-disabled]):visible';
const itemSelector = '[role=menuitem]:not([aria-disabled])';

/**
 * Presses every enabled button and menu item of the pages, without confirming any dialog.
 * @returns the number of controls pressed, and those that ended in FORBIDDEN or in a notice about a permission.
 */
export const findRefusedControls = async (
  page: Page,
  paths: readonly string[],
): Promise<{ pressed: number; refused: string[] }> => {
  const refused = new Set<string>();
  let current = '';
  let pressed = 0;
  let pendingRequests = 0;
  await page.route('**/graphql', async (route) => {
    const control = current;
    pendingRequests += 1;
    try {
      const response = await route.fetch();
      if ((await response.text()).includes('"FORBIDDEN"')) refused.add(control);
      await route.fulfill({ response });
    } finally {
      pendingRequests -= 1;
    }
  });
  const settle = (): Promise<unknown> =>
    until(async () => {
      await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))));
      const loading = await page.getByRole('status').filter({ hasText: 'Loading' }).count();
      return loading === 0 && pendingRequests === 0;
    }, 'the page has loaded');
  const countNotices = (): Promise<number> =>
    page.locator('.warning, .empty').filter({ hasText: 'permission' }).count();
  const open = async (path: string): Promise<void> => {
    current = path;
    await page.keyboard.press('Escape');
    // A detour resets the page, including what a button has changed in it.
    await page.evaluate(() => history.pushState(null, '', '/nowhere'));
    await page.getByRole('heading', { name: 'Page not found' }).waitFor();
    await page.evaluate((to) => history.pushState(null, '', to), path);
    await page.getByRole('heading', { name: 'Page not found' }).waitFor({ state: 'detached' });
    await settle();
  };
  const press = async (path: string, control: Locator): Promise<void> => {
    const noticesBefore = await countNotices();
    current = `${path}: ${(await control.getAttribute('aria-label')) ?? (await control.textContent())}`;
    await control.click();
    pressed += 1;
    await settle();
    const isDialogBlocked = (await page.locator('dialog [type=submit][title*=permission]').count()) > 0;
    if (isDialogBlocked || (await countNotices()) > noticesBefore) refused.add(current);
  };
  for (const path of paths) {
    const openAndSelect = async (): Promise<void> => {
      await open(path);
      for (const checkbox of await page.getByRole('checkbox', { name: 'Select all shown' }).all())
        await checkbox.check();
    };
    await openAndSelect();
    const controls = page.locator(controlSelector);
    for (let index = 0; index < (await controls.count()); index += 1) {
      await press(path, controls.nth(index));
      const items = page.locator(itemSelector);
      for (let item = 0, count = await items.count(); item < count; item += 1) {
        await press(path, items.nth(item));
        await openAndSelect();
        await controls.nth(index).click();
        await settle();
      }
      await openAndSelect();
    }
  }
  await page.unrouteAll({ behavior: 'wait' });
  return { pressed, refused: [...refused] };
};
