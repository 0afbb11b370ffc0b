// The cards that show what runs where, on the Nodes page, for a team, and during a maintenance.
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  measureOverflow,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { chooseAction, confirmAction, getConsent } from '../support/console-actions.ts';
import { type DataConsole, startDataConsole } from '../support/data-console.ts';
import { joinWithoutAgents } from '../support/join-without-agents.ts';
import { expectFewWords } from '../support/node-dialog-checks.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(`what runs where (SIMULATED engines)${browserSkipReason ?? ''}`, () => {
  let lab: DataConsole;
  let page: Page;

  const getCard = (hostname: string): Locator => page.locator(`[data-node="${hostname}"]`);
  const getChip = (within: Locator | Page, name: string): Locator =>
    within.getByRole('button', { name, exact: true });
  const succeed = async (mutation: string, input: object) => {
    const operation = await lab.perform(mutation, { cluster: lab.cluster, ...input });
    expect(operation).toMatchObject({ failure: null });
    return operation;
  };

  beforeAll(async () => {
    lab = await startDataConsole();
    page = lab.page;
    await succeed('pinService', { service: 'shop_db' });
    await succeed('updateNodeLabels', { nodes: [lab.home.hostname], set: [{ key: 'zone', value: 'a' }] });
    await succeed('createService', { name: 'zebra', image: 'bb:1', constraints: ['node.role==manager'] });
    await succeed('createService', {
      name: 'lost',
      image: 'bb:1',
      waitSeconds: 0,
      constraints: ['node.labels.disk==ssd'],
    });
  });
  afterEach(() => expect(lab.faults.splice(0)).toEqual([]));
  afterAll(() => lab?.stop());

  it('shows a node’s labels before its pins in the table, and leads to the join tokens', async () => {
    await lab.goto('/nodes');
    const labels = page.getByRole('row', { name: lab.home.hostname }).locator('.tags > *');
    await labels.first().waitFor();
    expect(await labels.allInnerTexts()).toEqual(['zone=a', '1 pin']);
    const dialog = await chooseAction(page, 'Join tokens', 'Rotate join token');
    await dialog.getByRole('heading', { name: /^Rotate join token/ }).waitFor();
    await dialog.getByRole('button', { name: 'Cancel' }).click();
  });

  it('marks data, pins and waiting tasks, and keeps the view and its groups in the URL', async () => {
    await page.getByRole('button', { name: 'What runs where' }).click();
    await getChip(getCard(lab.home.hostname), 'shop_db: 1 running, local data, pinned').waitFor();
    await getChip(page.getByRole('toolbar', { name: 'Waiting for a node' }), 'lost: 1 waiting').waitFor();
    await getChip(page.getByRole('list', { name: 'Managers' }), 'zebra: 1 running').waitFor();
    await page.getByLabel('Group nodes').selectOption('Group by zone');
    await page.reload();
    await page.getByRole('list', { name: 'zone=a' }).getByRole('link', { name: lab.home.hostname }).waitFor();
    expect(await page.getByRole('list', { name: 'No label zone' }).getByRole('listitem').count()).toBe(2);
  });

  it('highlights a service by keyboard, and has no violation in either theme or on a phone', async () => {
    await page.getByText('4 tasks on 3 nodes, 1 waiting.').waitFor();
    expect(await findViolations(page)).toEqual([]);
    await getCard(lab.home.hostname).getByRole('link').focus();
    for (const key of ['Tab', 'ArrowRight', 'Enter']) await page.keyboard.press(key);
    await page.getByText('shop_db: 1 task on 1 node.').waitFor();
    for (const key of ['ArrowLeft', 'Space']) await page.keyboard.press(key);
    await page.getByText('shop_app: 2 tasks on 2 nodes.').waitFor();
    const highlighted = page.locator('[data-node] [aria-pressed=true]');
    expect(await highlighted.allInnerTexts()).toEqual(['shop_app', 'shop_app']);
    expect(await findViolations(page)).toEqual([]);
    await page.setViewportSize({ width: 390, height: 844 });
    await page.emulateMedia({ colorScheme: 'dark' });
    expect(await findViolations(page)).toEqual([]);
    await page.keyboard.press('Escape');
    await highlighted.first().waitFor({ state: 'detached' });
    expect(await findViolations(page)).toEqual([]);
    expect(await measureOverflow(page)).toBe(0);
    await page.setViewportSize({ width: 1360, height: 900 });
  });

  it('follows a change without a reload, and reads only the changed service', async () => {
    const { service } = await lab.system.graphql('{ service(id: "zebra") { id } }');
    const requestedIds: string[] = [];
    page.on('request', (request) => {
      const body = request.postDataJSON();
      if (/ServicePlacements/.test(body?.query)) requestedIds.push(...(body.variables.ids ?? []));
    });
    // A poll that is due at the same time replaces the partial read, so one change may not cause any.
    await until(async () => {
      for (const replicas of [2, 3]) {
        await succeed('scaleService', { services: [{ service: 'zebra', replicas }] });
        await getChip(page, `zebra: ${replicas} running`).waitFor();
      }
      return requestedIds.includes(service.id);
    }, 'the service is read by its id');
    expect(await getChip(page, 'zebra: 3 running').innerText()).toMatch(/^zebra\s×3$/);
    await succeed('removeService', { service: 'lost' });
    await page.getByText('Waiting for a node').waitFor({ state: 'detached' });
  });

  it('shows a team only its own tasks', async () => {
    const { payload } = await lab.perform('createApiKey', { name: 'team', role: 'VIEWER', stacks: ['shop'] });
    const team = await openBrowserSession(lab.browser);
    await signIn(team.page, `${getConsoleUrl(lab.system)}services?tab=tasks`, payload.key);
    await getChip(team.page, 'shop_db: 1 running, local data, pinned').waitFor();
    await team.page.getByText('3 tasks on 2 nodes.').waitFor();
    const html = await team.page.locator('main').innerHTML();
    expect(html).not.toMatch(/zebra|href="\/nodes/);
    expect(html).not.toContain(at(lab.system.members, 0).host.hostname);
    expect(await findViolations(team.page)).toEqual([]);
    expect(team.faults).toEqual([]);
    await team.context.close();
  });

  it('starts a maintenance in a short dialog, shows it as cards, and continues with one click', async () => {
    const dialog = await chooseAction(page, 'Maintenance and checks', 'Start maintenance');
    for (const [selection, count] of [
      ['All', 3],
      ['Workers', 2],
    ] as const) {
      await dialog.getByRole('button', { name: selection, exact: true }).click();
      await dialog.getByRole('heading', { name: `Start maintenance of ${count} nodes?` }).waitFor();
      await dialog.locator('[type=submit]:not([aria-disabled])').waitFor();
      const text = await dialog.innerText();
      await expectFewWords(dialog);
      expect(text).toMatch(/shop_db.* interrupted/);
      expect(await getConsent(dialog).count()).toBe(selection === 'All' ? 1 : 0);
    }
    await dialog
      .getByText(/^Details/)
      .first()
      .click();
    await dialog.getByRole('row', { name: /^shop_db .*down until its node is back/ }).waitFor();
    expect(await findViolations(page)).toEqual([]);
    await dialog.getByLabel('Type test to confirm').fill('test');
    await confirmAction(dialog, 'Start maintenance', 'a new kernel');
    for (const done of [0, 1]) {
      await page.locator('main').getByText(`${done} of 2 nodes`).waitFor();
      const card = page.locator('[data-node]', { hasText: 'Update or restart it, then choose Continue.' });
      await card.getByRole('button', { name: /^shop_app/ }).waitFor();
      expect(await page.locator('main').innerText()).not.toMatch(/skep |go-ahead|of the selection/);
      if (done === 0) expect(await findViolations(page)).toEqual([]);
      await card.getByRole('button', { name: /^Continue with/ }).click();
    }
    await page.getByText('No maintenance is running').waitFor();
  });

  it('shows a node fail, and does not offer a maintenance as its main button', async () => {
    await lab.goto('/nodes?view=cards');
    await getCard(lab.home.hostname).getByText('Ready').waitFor();
    const legend = page.getByText('Node down or no task');
    await getChip(getCard(lab.home.hostname), 'shop_db: 1 running, local data, pinned').waitFor();
    await legend.waitFor({ state: 'detached' });
    await lab.home.powerOff();
    await legend.waitFor();
    await getCard(lab.home.hostname).getByText(/^Down/).waitFor();
    await getChip(getCard(lab.home.hostname), 'shop_db: 1 unknown, local data, pin held').waitFor();
    await getChip(page.getByRole('toolbar', { name: 'Waiting for a node' }), 'shop_db: 1 waiting').waitFor();
    expect(await findViolations(page)).toEqual([]);
    await getCard(lab.home.hostname).getByRole('link').click();
    await page.getByRole('button', { name: 'Edit labels' }).first().waitFor();
    expect(await page.getByRole('button', { name: 'Start maintenance' }).count()).toBe(0);
  });

  it('says how many cards of a large cluster it leaves out, and begins with those that matter', async () => {
    await joinWithoutAgents(lab.system, 62, at(lab.system.members, 0).host);
    await lab.goto('/nodes?view=cards');
    await page.getByText('Showing 60 of 64 nodes.').waitFor();
    const workers = page.getByRole('list', { name: 'Workers' }).getByRole('listitem');
    expect(await workers.first().getAttribute('data-node')).toBe(lab.home.hostname);
    await page.getByRole('button', { name: 'Show more' }).click();
    const hostname = (await workers.nth(63).getAttribute('data-node')) ?? '';
    await succeed('createService', {
      name: 'last',
      image: 'bb:1',
      constraints: [`node.hostname==${hostname}`],
    });
    await page.reload();
    await page.getByLabel('Highlight a service').selectOption('last');
    await getChip(workers.first(), 'last: 1 running').waitFor();
  });

  it('marks the cards as outdated when the cluster cannot be read', async () => {
    await at(lab.system.members, 0).agent.stop();
    await page.getByText('Last known state.').waitFor();
    await getChip(page, 'zebra: 3 running (last known)').waitFor();
    await getCard(lab.other.hostname)
      .getByText(/as of|Unknown/)
      .waitFor();
    expect(await page.locator('[data-node] .state.ok').count()).toBe(0);
  });
});
