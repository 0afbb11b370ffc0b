// Gives keys and accounts several grants under Settings, and changes them.
import type { Locator } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { chooseAction, confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';

const grantFields = 'grants { role permissions clusters stacks }';
const viewerGrant = { role: 'VIEWER', permissions: [], clusters: null, stacks: null };

describe.skipIf(browserSkipReason)(`grants in the console${browserSkipReason ?? ''}`, () => {
  let fixture: ConsoleFixture;
  let dialog: Locator;

  const findGrant = (number: number): Locator => dialog.getByRole('group', { name: `Role ${number}` });
  const addStackGrant = async (stacks: string): Promise<void> => {
    await dialog.getByRole('button', { name: 'Add another role' }).click();
    await findGrant(2).getByRole('combobox', { name: /^Role/ }).selectOption('Operator');
    await findGrant(2).getByLabel('Applies to').selectOption('Some stacks');
    await findGrant(2)
      .getByRole('textbox', { name: /^Stacks/ })
      .fill(stacks);
  };

  beforeAll(async () => {
    fixture = await startConsoleFixture({ hosts: 1 });
    await fixture.perform('renameCluster', { cluster: fixture.cluster, name: 'production' });
    dialog = fixture.page.getByRole('dialog');
  });
  afterAll(() => fixture?.stop());

  it('creates a key with two grants, and then removes one', async () => {
    const { page, system, cluster } = fixture;
    await fixture.goto('/settings/keys');
    await page.getByRole('button', { name: 'Create a key' }).click();
    await dialog.getByRole('textbox', { name: /^Name/ }).fill('team');
    await addStackGrant('shop-*,  blog');
    await findGrant(2).getByLabel('All clusters').uncheck();
    await dialog.getByText('Select a cluster for role 2.').waitFor();
    expect(await dialog.getByRole('button', { name: 'Create the key' }).isDisabled()).toBe(true);
    await findGrant(2).getByLabel('production').check();
    await findGrant(2).getByText('More permissions').click();
    await findGrant(2)
      .getByRole('checkbox', { name: /^secret:write/ })
      .check();
    expect(await findGrant(2).getByText('node:remove').count()).toBe(0);
    expect(await findViolations(page)).toEqual([]);
    await dialog.getByRole('button', { name: 'Create the key' }).click();
    const queryAsKey = system.as(await dialog.getByLabel('API key', { exact: true }).inputValue());
    const readGrants = async () => (await queryAsKey(`{ viewer { ${grantFields} } }`)).viewer.grants;
    const stackGrant = {
      role: 'OPERATOR',
      permissions: ['secret:write'],
      clusters: [cluster],
      stacks: ['shop-*', 'blog'],
    };
    expect(await readGrants()).toEqual([viewerGrant, stackGrant]);
    await page.keyboard.press('Escape');
    await page
      .getByRole('row', { name: /team Viewer Operator and secret:write for shop-\*, blog on production/ })
      .waitFor();

    await page.getByRole('button', { name: 'Edit team' }).click();
    await dialog.getByRole('button', { name: 'Remove role 1' }).click();
    await confirmAction(dialog, 'Change the grants', 'only its stacks');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    expect(await readGrants()).toEqual([stackGrant]);
    await page.getByRole('row', { name: /team Operator and/ }).waitFor();
    expect(fixture.faults).toEqual([]);
  });

  it('adds a grant to an account', async () => {
    const { page, system } = fixture;
    await fixture.perform('createAccount', {
      name: 'dana',
      role: 'VIEWER',
      password: 'correct horse battery',
    });
    await fixture.goto('/settings');
    await chooseAction(page, 'Actions for dana', 'Change the grants');
    await addStackGrant('shop');
    await confirmAction(dialog, 'Change the grants', 'joins the team');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    expect((await system.graphql(`{ accounts { ${grantFields} } }`)).accounts).toEqual([
      { grants: [viewerGrant, { ...viewerGrant, role: 'OPERATOR', stacks: ['shop'] }] },
    ]);
    await page.getByRole('row', { name: /dana Viewer Operator for shop/ }).waitFor();
    expect(fixture.faults).toEqual([]);
  });
});
