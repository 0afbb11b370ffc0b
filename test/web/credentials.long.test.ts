// In the console, a colleague is invited, adds a second factor, forgets the password and removes the factor.
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserSkipReason, findViolations, openBrowserSession } from '../support/browser.ts';
import { confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { generateCode, password } from '../support/credentials.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(
  `invitations and second factors in the console${browserSkipReason ?? ''}`,
  () => {
    let fixture: ConsoleFixture;
    let colleague: Page;
    let faults: string[];
    let secret: string;
    let lastStep = 0;

    beforeAll(async () => {
      fixture = await startConsoleFixture({ hosts: 1 });
      ({ page: colleague, faults } = await openBrowserSession(fixture.browser));
    });
    afterAll(() => fixture?.stop());

    /** Runs `action` with an unused code. The server's clock is fast, so it stands still meanwhile. */
    const withCode = async (action: (code: string) => Promise<void>): Promise<void> => {
      const { now, withFrozenClock } = fixture.system;
      const getStep = (): number => Math.floor(now().getTime() / 30_000);
      await until(async () => getStep() > lastStep, 'the next code is valid', 60_000);
      await withFrozenClock(async () => {
        lastStep = getStep();
        await action(generateCode(secret, new Date(lastStep * 30_000)));
      });
    };
    const createLink = async (): Promise<string> => {
      const { page } = fixture;
      await page.getByRole('button', { name: 'Create the link' }).click();
      const link = await page.getByLabel('invitation link').inputValue();
      expect(await findViolations(page)).toEqual([]);
      await page.getByRole('button', { name: 'Done' }).click();
      return link;
    };
    const choosePassword = async (link: string): Promise<void> => {
      await colleague.goto(link);
      await colleague.getByLabel('New password').fill(password);
      expect(colleague.url()).not.toContain('invitation');
      expect(await findViolations(colleague)).toEqual([]);
      await colleague.getByRole('button', { name: 'Set the password' }).click();
    };
    const submitSignInCode = async (): Promise<void> => {
      await colleague.getByLabel('Code').waitFor();
      expect(await findViolations(colleague)).toEqual([]);
      await withCode(async (code) => {
        await colleague.getByLabel('Code').fill(`${code.slice(0, 3)} ${code.slice(3)}`);
        await colleague.getByRole('button', { name: 'Sign in', exact: true }).click();
        await colleague.getByRole('navigation', { name: 'Pages' }).waitFor();
      });
    };
    const submitDialog = async (button: string): Promise<void> => {
      const dialog = colleague.getByRole('dialog');
      await dialog.getByLabel('Current password').fill(password);
      expect(await findViolations(colleague)).toEqual([]);
      await withCode(async (code) => {
        await dialog.getByRole('textbox', { name: /^Code/ }).fill(code);
        await dialog.getByRole('button', { name: button }).click();
        await dialog.getByRole('button', { name: 'Done' }).click();
      });
    };
    const addSecondFactor = async (): Promise<void> => {
      await colleague.getByRole('button', { name: 'Add a second factor' }).click();
      secret = await colleague.getByRole('textbox', { name: 'setup key' }).inputValue();
      await submitDialog('Add the second factor');
      await colleague.getByRole('button', { name: 'Remove your second factor' }).waitFor();
    };
    const openSettings = () => colleague.goto(new URL('/access', colleague.url()).href);
    const chooseFromMenu = async (name: string): Promise<void> => {
      await fixture.page.getByRole('button', { name: 'Actions for alice' }).click();
      await fixture.page.getByRole('menuitem', { name }).click();
    };

    it('an invited colleague chooses a password, once, and adds a second factor', async () => {
      const { page, goto } = fixture;
      await goto('/access');
      await page.getByRole('button', { name: 'Invite a colleague' }).click();
      await page.getByRole('dialog').getByRole('textbox', { name: /^Name/ }).fill('Alice');
      const link = await createLink();
      await page.getByRole('row', { name: /alice invited.*Not yet None/ }).waitFor();
      await choosePassword(link);
      await colleague.getByText('Your password is set.').waitFor();
      await colleague.goto(link);
      await colleague.getByRole('heading', { name: 'This link does not work' }).waitFor();
      await openSettings();
      await addSecondFactor();
    });

    it('the sign-in asks for the code after the password, and says when it is wrong', async () => {
      await colleague.context().clearCookies();
      await colleague.reload();
      await colleague.getByLabel('Name').fill('alice');
      await colleague.getByRole('textbox', { name: 'Password' }).fill(password);
      await colleague.keyboard.press('Enter');
      await colleague.getByLabel('Code').fill('12345');
      await colleague.keyboard.press('Enter');
      await colleague.getByRole('alert').getByText('the code is wrong').waitFor();
      await submitSignInCode();
    });

    it('the link for a forgotten password still asks for the code', async () => {
      await chooseFromMenu('Create a password link');
      await choosePassword(await createLink());
      await colleague.getByRole('heading', { name: 'Your password is set' }).waitFor();
      await submitSignInCode();
    });

    it('the colleague removes the factor with a code, and an admin without one', async () => {
      await openSettings();
      await colleague.getByRole('button', { name: 'Remove your second factor' }).click();
      await submitDialog('Remove the second factor');
      await addSecondFactor();
      await fixture.page.getByRole('row', { name: /alice.*TOTP/ }).waitFor();
      await chooseFromMenu('Remove the second factor');
      const dialog = fixture.page.getByRole('dialog');
      await confirmAction(dialog, 'Remove the second factor', 'lost her phone');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      await colleague.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
      expect(faults).toEqual([]);
    });
  },
);
