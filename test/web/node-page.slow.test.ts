// Nodes come first in the console, and the page of a node starts with what happened to it.
import { expect, it, onTestFinished } from 'vitest';
import { allowWithoutHolds } from '../support/allow-without-holds.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { chooseProblemStep, confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { startDataConsole } from '../support/data-console.ts';

it.skipIf(browserSkipReason)('has one row for a pin and one for a move, on the first screen', async () => {
  const { page, goto, home, other, faults, stop, perform, cluster } = await startDataConsole();
  onTestFinished(stop);
  await page.setViewportSize({ width: 1360, height: 768 });
  const findOption = async (text: string, name: string) => {
    await page.getByRole('button', { name: 'Search or act' }).click();
    await page.getByRole('combobox', { name: 'Search' }).fill(text);
    const option = page.getByRole('option', { name });
    await option.waitFor();
    return option;
  };

  await goto('/');
  await page.getByRole('region', { name: 'Nodes' }).waitFor();
  await page.getByRole('region', { name: 'Stacks' }).waitFor();
  const headings = await page.getByRole('heading', { level: 2, name: /^(Nodes|Stacks)$/ }).allInnerTexts();
  expect(headings).toEqual(['Nodes', 'Stacks']);
  const links = await page.getByRole('navigation', { name: 'Pages' }).getByRole('link').allInnerTexts();
  expect(links.slice(0, 3)).toEqual(['Overview', 'Nodes', 'Stacks']);

  for (const [text, name] of [
    ['retire', `Decommission ${home.hostname}`],
    ['user', 'People'],
    ['move shop_db', 'Move shop_db'],
  ] as const) {
    await findOption(text, name);
    await page.keyboard.press('Escape');
  }
  await (await findOption('pin shop_db', 'Pin shop_db')).click();
  const dialog = page.getByRole('dialog');
  await confirmAction(dialog, 'Pin', 'keep the rows');
  expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');

  await goto('/nodes');
  await page.getByRole('table').getByRole('link', { name: home.hostname, exact: true }).click();
  const pinLabel = page.getByRole('region', { name: 'Labels' }).getByText('Holds the data of shop_db');
  await pinLabel.waitFor();
  const input = { cluster, service: 'shop_db', to: other.hostname, reason: 'new disks' };
  expect(await perform('moveService', input)).toMatchObject({ state: 'SUCCEEDED' });
  await pinLabel.waitFor({ state: 'detached' });
  const rows = page.getByRole('region', { name: 'History' }).getByRole('listitem');
  await rows.getByText(`moved shop_db from ${home.hostname} to ${other.hostname}`).waitFor();
  expect(await rows.allInnerTexts()).toEqual([
    expect.stringMatching(/moved shop_db .*volume shop_db_data.*new disks/),
    expect.stringContaining(`pinned shop_db to ${home.hostname}: keep the rows`),
    expect.stringContaining(`joined ${home.hostname}`),
  ]);
  const lastRow = await rows.last().boundingBox();
  expect(Number(lastRow?.y) + Number(lastRow?.height)).toBeLessThan(768);
  expect(await findViolations(page)).toEqual([]);
  expect(faults).toEqual([]);
});

it.skipIf(browserSkipReason)(
  'gives a dead node one start of its outage, and offers to pause it if no agent holds its pins',
  async () => {
    const { page, goto, home, faults, stop, perform, cluster, system } = await startDataConsole(
      allowWithoutHolds('services:privileged'),
    );
    onTestFinished(stop);
    expect(await perform('pinService', { cluster, service: 'shop_db' })).toMatchObject({ failure: null });
    await goto('/nodes');
    await page.getByRole('table').getByRole('link', { name: home.hostname, exact: true }).click();
    await home.powerOff();
    await system.members.find(({ host }) => host === home)?.agent.end();
    const problem = page.locator('[data-problem=NODE_DOWN]');
    await problem
      .getByText(`pause ${home.hostname} until it is back and its old tasks have stopped.`)
      .waitFor();
    expect(await problem.innerText()).not.toMatch(/Show command|Began/);

    const period = await page
      .getByRole('region', { name: 'History' })
      .getByText(/^Since /)
      .innerText();
    await page.locator('.head').getByText(`Down ${period.toLowerCase()}.`).waitFor();
    await page.getByRole('region', { name: 'What ran here' }).waitFor();
    expect(await page.getByRole('columnheader', { name: 'For', exact: true }).count()).toBe(0);

    // The CLI and notifications print the cause.
    const { problems } = await system.graphql('{ problems { cause } }');
    expect(problems).toContainEqual({
      cause: expect.stringContaining(`skep node update --availability pause ${home.hostname}`),
    });
    await chooseProblemStep(problem, 'Pause');
    const dialog = page.getByRole('dialog');
    await confirmAction(dialog, 'Pause', 'until it is back');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    const { node } = await system.graphql(`{ node(ref: "${home.hostname}") { availability } }`);
    expect(node.availability).toBe('PAUSE');
    await problem.getByText('To prevent that').waitFor({ state: 'detached' });
    expect(faults).toEqual([]);
  },
);
