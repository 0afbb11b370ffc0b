// The console of a person whose grants name only stacks.
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import {
  chooseAction,
  chooseProblemStep,
  confirmAction,
  fillStackFile,
  openPage,
  waitForOutcome,
} from '../support/console-actions.ts';
import {
  createStackFile,
  startTeamFixture,
  type TeamFixture,
  type TeamSession,
} from '../support/team-fixture.ts';

describe.skipIf(browserSkipReason)(`a person who has only stacks${browserSkipReason ?? ''}`, () => {
  let fixture: TeamFixture;
  let session: TeamSession;
  let page: Page;
  let dialog: Locator;

  const deployInEditor = async (content: string, change: string | RegExp): Promise<string> => {
    await page.getByRole('link', { name: 'Edit', exact: true }).click();
    await fillStackFile(page, content);
    await page.locator('[data-step="shop_web"]').getByText(change).first().waitFor();
    await page.getByRole('checkbox', { name: /^Restore the previous state/ }).uncheck();
    await page.getByRole('button', { name: 'Deploy', exact: true }).click();
    await confirmAction(dialog, 'Deploy', 'a release');
    return waitForOutcome(dialog);
  };

  beforeAll(async () => {
    fixture = await startTeamFixture({ hosts: 1 });
    session = await fixture.signInWithGrants('dana', [{ role: 'OPERATOR', stacks: ['shop', 'shop-*'] }]);
    page = session.page;
    dialog = page.getByRole('dialog');
  });
  afterEach(() => expect(session.faults.splice(0)).toEqual([]));
  afterAll(() => fixture?.stop());

  it('has an overview of these stacks, and no Nodes page', async () => {
    await session.expectPage('In production, you have access to shop and shop-*.');
    expect(
      await page.getByRole('table', { name: 'Your stacks' }).getByRole('link').allTextContents(),
    ).toEqual(['shop', 'Edit']);
    expect(await session.listPages()).toEqual([
      'Overview',
      'Stacks',
      'Services',
      'Networks',
      'Volumes',
      'Secrets and configs',
      'Activity',
      'Settings',
    ]);
    expect(await findViolations(page, 'without colours')).toEqual([]);
  });

  it.each([
    ['/', /deployed.* shop/i],
    ['/stacks', 'shop'],
    ['/stacks/production/shop', 'web'],
    ['/stacks/production/shop?tab=logs', 'Pause'],
    ['/stacks/production/shop?tab=history', 'Succeeded'],
    ['/stacks/production/shop?tab=approvals', 'No approvals'],
    ['/deploy/production', 'Stack file'],
    ['/services', 'web'],
    ['/services?tab=tasks', '1 task on 1 node'],
    ['/services/production/shop_web', 'Created'],
    ['/services/production/shop_web?tab=logs', 'Pause'],
    ['/services/production/shop_web?tab=configuration', 'shop_default'],
    ['/services/production/shop_web?tab=history', 'All of its history'],
    ['/networks', 'shop_default'],
    ['/volumes', 'shop_data'],
    ['/secrets', 'shop_site'],
    ['/activity', /deployed.* shop/i],
    ['/activity?show=access', 'Export'],
    ['/activity?show=outages', 'Export'],
    ['/graphiql', 'GraphQL'],
    ['/settings', 'Change your password'],
  ])('opens %s without an error or anything of another stack', async (path, text) => {
    await session.goto(path);
    await session.expectPage(text);
    expect(await page.locator('main').innerText()).not.toContain('zebra');
    expect(await page.locator('a[href^="/nodes"]').count()).toBe(0);
  });

  it('edits, breaks and rolls back their stack', async () => {
    await session.goto(`/stacks/${fixture.cluster}/shop`);
    expect(await deployInEditor(createStackFile({ replicas: 2 }), 'deploy.replicas: 1 → 2')).toBe(
      'SUCCEEDED',
    );
    const goodSpec = await fixture.readSpec('shop_web');
    expect(goodSpec.Mode.Replicated.Replicas).toBe(2);

    await page.reload();
    const command = ['sh', '-c', 'echo no database; exit 3'];
    expect(await deployInEditor(createStackFile({ replicas: 2, command }), /no database/)).toBe('FAILED');
    await page.locator('.toast').getByRole('link', { name: 'Details' }).click();
    await page.locator('[data-failed-task]').getByText('no database').first().waitFor();
    await page
      .getByRole('link', { name: /^Record \d+/ })
      .first()
      .click();
    await page.getByText('Previous hash').waitFor();
    await openPage(page, 'Overview');
    const problem = page.locator('[data-problem]').filter({ hasText: 'shop_web' }).first();
    await problem.waitFor();
    await session.expectPage(/\d (problem|warning)/);
    await chooseProblemStep(problem, 'Silence');
    await confirmAction(dialog, 'Silence', 'working on it');
    await problem.getByText('Silenced until').waitFor();

    await session.goto(`/stacks/${fixture.cluster}/shop`);
    await chooseAction(page, 'More actions', 'Roll back');
    await confirmAction(dialog, 'Roll back', 'it crashes');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    expect((await fixture.readSpec('shop_web')).TaskTemplate.ContainerSpec).toEqual(
      goodSpec.TaskTemplate.ContainerSpec,
    );
    await openPage(page, 'Overview');
    await page.getByRole('heading', { name: 'No problems' }).waitFor();
  });
});
