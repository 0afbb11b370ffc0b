// Problems in the console lead to their fix without a terminal.
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { chooseAction, confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';

const findProblem = (page: Page, name: string): Locator =>
  page.locator('[data-problem]').filter({ has: page.getByRole('link', { name, exact: true }) });

describe.skipIf(browserSkipReason)(`problems (SIMULATED engines)${browserSkipReason ?? ''}`, () => {
  let fixture: ConsoleFixture;

  beforeAll(async () => {
    fixture = await startConsoleFixture({ hosts: 1 });
    const { perform, cluster } = fixture;
    const common = { cluster, image: 'busybox', detach: true, command: ['sleep', '1d'] };
    await perform('createService', { ...common, name: 'picky', constraints: ['node.role==worker'] });
    await perform('createService', { ...common, name: 'tasks', detach: false });
    await perform('updateService', {
      cluster,
      service: 'tasks',
      command: ['sh', '-c', 'echo FATAL: missing DB_URL; exit 3'],
    });
  });
  afterEach(() => expect(fixture.faults).toEqual([]));
  afterAll(() => fixture?.stop());

  it('shows a bad update as one problem, with the last log lines', async () => {
    const { page, goto } = fixture;
    await goto('/');
    const problem = findProblem(page, 'tasks');
    await problem.getByText('FATAL: missing DB_URL').waitFor();
    await problem.getByRole('button', { name: 'Roll back' }).waitFor();
    expect(await problem.getByRole('heading').allInnerTexts()).toEqual(['tasks has 0 of 1 tasks']);
    expect(await findViolations(page)).toEqual([]);
    await problem.getByRole('link', { name: 'Show logs' }).click();
    await page.locator('.log').getByText('FATAL: missing DB_URL').first().waitFor();
  });

  it('shows no log lines without log:read', async () => {
    const { system, browser } = fixture;
    const { createApiKey } = await system.graphql(
      'mutation { createApiKey(input: { name: "looks", role: VIEWER }) { key } }',
    );
    const { page } = await openBrowserSession(browser);
    const requests: string[] = [];
    page.on('request', (request) => requests.push(request.postData() ?? ''));
    await signIn(page, getConsoleUrl(system), createApiKey.key);
    await findProblem(page, 'tasks').getByRole('button', { name: 'Show logs', disabled: true }).waitFor();
    expect(await page.locator('[data-failed-task]').count()).toBe(0);
    expect(requests.join()).not.toMatch(/TaskExits|LastTaskLines/);
    await page.close();
  });

  it('runs a suggested change through the usual dialog', async () => {
    const { page, goto } = fixture;
    await goto('/');
    const problem = findProblem(page, 'tasks');
    await problem.getByRole('button', { name: 'Roll back' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('skep service rollback tasks').waitFor();
    await confirmAction(dialog, 'Roll back', '');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    await problem.waitFor({ state: 'detached' });
  });

  it('opens the editor for a step that needs input', async () => {
    const { page, goto } = fixture;
    await goto('/');
    await findProblem(page, 'picky').getByRole('link', { name: 'Edit service' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Apply' }).waitFor();
  });

  it('disables an action until its dry run allows it', async () => {
    const { page, goto, system } = fixture;
    const { volumes } = at(system.machines.world?.engines() ?? [], 0).disk;
    volumes.set('dump', { bytes: 1 });
    await goto('/volumes');
    await page.getByRole('row', { name: /^dump/ }).waitFor();
    volumes.delete('dump');
    const dialog = await chooseAction(page, 'Actions for dump', 'Remove');
    await dialog.getByText('no unused volume dump').first().waitFor();
    await dialog.getByRole('button', { name: 'Remove', disabled: true }).waitFor();
    expect(await dialog.innerText()).not.toMatch(/Will be removed|nothing to remove/);
    volumes.set('dump', { bytes: 1 });
    await dialog.getByRole('button', { name: 'Check again' }).click();
    await dialog.getByText('Will be removed').waitFor();
    await dialog.getByRole('button', { name: 'Remove', disabled: false }).waitFor();
  });
});
