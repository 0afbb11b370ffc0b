// What a newcomer meets first: the search, the advice in a deployment's plan, and which hosts "Add a host" joins.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { confirmAction, fillStackFile, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { listNodes } from '../support/docker.ts';

describe.skipIf(browserSkipReason)(`first steps (SIMULATED engines)${browserSkipReason ?? ''}`, () => {
  let fixture: ConsoleFixture;

  beforeAll(async () => {
    fixture = await startConsoleFixture({ hosts: 2 });
  });
  afterEach(() => expect(fixture.faults).toEqual([]));
  afterAll(() => fixture?.stop());

  it.each([
    ['audit', 'Activity'],
    ['reboot', 'Maintenance'],
    ['help', 'Help'],
    ['invite', 'Invite a colleague'],
    ['join tokens', 'Rotate join token'],
  ])('the search for %s leads to %s', async (text, name) => {
    const { page, goto } = fixture;
    await goto('/volumes');
    await page.getByRole('heading', { name: 'Volumes', level: 1 }).waitFor();
    await page.keyboard.press('Control+k');
    await page.getByRole('combobox', { name: 'Search' }).fill(text);
    await page.getByRole('option', { name }).click();
    await page.getByRole('heading', { name }).first().waitFor();
  });

  it('leads from an image that needs a login to the registries, without a flag or a command', async () => {
    const { page, goto, cluster } = fixture;
    await goto(`/deploy/${cluster}?name=shop`);
    await fillStackFile(page, JSON.stringify({ services: { web: { image: 'private.test/known:1' } } }));
    const warning = page.locator('.warning').filter({ hasText: 'requires a login' });
    expect(await warning.innerText()).not.toMatch(/--|skep |Show command/);
    await warning.getByRole('link', { name: 'Open registries' }).click();
    await page.waitForURL('**/settings/registries');
  });

  it('shows the command in a plain message only on request', async () => {
    const { page, goto, perform, cluster } = fixture;
    const { id } = await perform('createService', { cluster, name: 'idle', image: 'bb:1', replicas: 0 });
    await goto(`/activity/${id}`);
    await page.getByRole('button', { name: 'Undo this' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('idle was created').first().waitFor();
    expect(await dialog.innerText()).not.toContain('skep service rm');
    expect(await findViolations(page)).toEqual([]);
    await dialog.getByRole('button', { name: 'Show command' }).first().click();
    await dialog.getByText('skep service rm idle').waitFor();
  });

  it('joins only the selected hosts, and does not offer a decommissioned one', async () => {
    const { page, goto, system, perform, cluster } = fixture;
    const [manager, old] = [at(system.members, 0).host, at(system.members, 1).host];
    expect(await perform('decommissionNodes', { cluster, nodes: [old.hostname] })).toMatchObject({
      failure: null,
    });
    const { host: wanted } = await system.enrol(await system.machines.addHost());
    const { host: spare } = await system.enrol(await system.machines.addHost());
    await goto('/nodes/add');
    await page.getByRole('checkbox', { name: spare.hostname }).uncheck();
    expect(await page.getByRole('checkbox', { name: wanted.hostname }).isChecked()).toBe(true);
    await page.locator('.checks').waitFor();
    expect(await page.getByRole('main').innerText()).not.toContain(old.hostname);
    expect(await findViolations(page)).toEqual([]);
    await page.getByRole('button', { name: /^Join / }).click();
    const dialog = page.getByRole('dialog');
    await confirmAction(dialog, 'Join swarm', '');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    const hostnames = (await listNodes(manager)).map(({ Description }) => Description.Hostname);
    expect(hostnames.sort()).toEqual([manager.hostname, wanted.hostname].sort());
  });
});
