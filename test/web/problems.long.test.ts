// Problems in the console lead to their fix without a terminal.

import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { addTemporaryChange } from '../../shared/temporary-changes.ts';
import { at } from '../support/at.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import {
  chooseAction,
  chooseProblemStep,
  confirmAction,
  waitForOutcome,
} from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { createEngineApi } from '../support/engine-api.ts';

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
    await problem.getByRole('link', { name: 'Show logs' }).waitFor();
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
    const dialog = page.getByRole('dialog');
    await chooseProblemStep(problem, 'Show command');
    await dialog.getByRole('textbox').first().waitFor();
    const commands = await Promise.all(
      (await dialog.getByRole('textbox').all()).map((field) => field.inputValue()),
    );
    expect(commands).toContain('skep service rollback tasks');
    await page.keyboard.press('Escape');
    await chooseProblemStep(problem, 'Roll back');
    await dialog.locator('.impact-summary').waitFor();
    // The crashing task can be running at the moment of the dry run.
    const interrupted = await dialog.locator('[data-fate=INTERRUPTED]').count();
    expect(await dialog.locator('.impact-summary').innerText()).toContain(
      `${interrupted || 'No'} service is interrupted.`,
    );
    await confirmAction(dialog, 'Roll back', '');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    await problem.waitFor({ state: 'detached' });
  });

  it('says in Activity what a failed update tried, and names networks', async () => {
    const { page, goto, perform, cluster } = fixture;
    await perform('createNetwork', { cluster, name: 'front' });
    await perform('updateService', { cluster, service: 'tasks', networks: ['front'] });
    await goto('/activity');
    await page.getByText('networks front added').waitFor();
    await page
      .locator('summary', { hasText: /Tried to \w+ tasks/ })
      .getByText('entrypoint sleep 1d → sh')
      .waitFor();
  });

  it('removes a leftover pin, and nothing else', async () => {
    const { page, goto, perform, cluster, system } = fixture;
    const [constraints, labels] = [['node.role==manager'], [{ key: 'team', value: 'a' }]];
    await perform('createService', { cluster, name: 'db', image: 'bb:1', constraints, labels });
    const api = createEngineApi(at(system.members, 0).host);
    const { ID, Version, Spec } = await api.get('/services/db');
    const pinned = addTemporaryChange(Spec, {
      kind: 'AFFINITY',
      nodeId: 'a'.repeat(25),
      operationId: 'ended',
    });
    await api.post(`/services/${ID}/update?version=${Version.Index}`, pinned);
    await goto(`/services/${cluster}/db`);
    await page
      .locator('[data-problem=TEMPORARY_CHANGE_LEFT]')
      .getByRole('button', { name: 'Update service' })
      .click();
    const dialog = page.getByRole('dialog');
    await confirmAction(dialog, 'Update service', '');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    expect((await api.get('/services/db')).Spec).toEqual(Spec);
  });

  it('opens the editor for a step that needs input', async () => {
    const { page, goto } = fixture;
    await goto('/');
    await findProblem(page, 'picky').getByRole('link', { name: 'Edit service' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Apply' }).waitFor();
  });

  it('offers the command of a step that also has a page', async () => {
    const { page, goto } = fixture;
    await goto('/');
    const advice = page.locator('[data-problem=SINGLE_MANAGER]');
    await advice.getByRole('link').waitFor();
    await chooseProblemStep(advice, 'Show command');
    expect(await page.getByRole('dialog').getByRole('textbox').inputValue()).toMatch(/^skep /);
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
