// What the search finds by a newcomer's words, and which hosts "Add a host" joins.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { listNodes } from '../support/docker.ts';

describe.skipIf(browserSkipReason)(
  `finding and joining (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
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
      expect(await page.getByRole('main').innerText()).not.toContain(old.hostname);
      expect(await findViolations(page)).toEqual([]);
      await page.getByRole('button', { name: /^Join / }).click();
      const dialog = page.getByRole('dialog');
      await confirmAction(dialog, 'Join swarm', '');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      const hostnames = (await listNodes(manager)).map(({ Description }) => Description.Hostname);
      expect(hostnames.sort()).toEqual([manager.hostname, wanted.hostname].sort());
    });
  },
);
