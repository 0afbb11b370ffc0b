// The history on the page of a machine: live, in pages, across a rejoin, and after the machine is gone.
import type { Locator } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(
  `the history of a machine (SIMULATED engines${browserSkipReason ?? ''})`,
  () => {
    let fixture: ConsoleFixture;
    let hostname: string;
    let hostId: string;
    let firstNodeId: string;

    const history = (): Locator => fixture.page.getByRole('region', { name: 'History' });
    const findRow = (hasText: string | RegExp): Locator =>
      history().getByRole('listitem').filter({ hasText });
    const succeed = async (mutation: string, input: Record<string, unknown>) => {
      const operation = await fixture.perform(mutation, input);
      expect(operation).toMatchObject({ state: 'SUCCEEDED' });
      return operation;
    };

    beforeAll(async () => {
      fixture = await startConsoleFixture({ hosts: 2 });
      const { members } = fixture.system;
      ({ hostname } = at(members, 1).host);
      ({ hostId } = at(members, 1));
      firstNodeId = (await createEngineApi(at(members, 0).host).nodes())[hostname].ID;
    });
    afterAll(() => fixture?.stop());

    it('shows a change as it happens, once, with its actor, reason and operation', async () => {
      await fixture.goto(`/nodes/${firstNodeId}`);
      await findRow(`first admin joined ${hostname}`).waitFor();
      const { id } = await succeed('setNodeAvailability', {
        nodes: [hostname],
        availability: 'PAUSE',
        reason: 'noisy',
      });
      const row = findRow(`first admin paused ${hostname}: noisy`);
      expect(await row.getByRole('link', { name: 'Details' }).getAttribute('href')).toBe(`/activity/${id}`);
      expect(await fixture.page.getByRole('listitem').filter({ hasText: 'noisy' }).count()).toBe(1);
    });

    it('shows an outage as one period', async () => {
      const { host } = at(fixture.system.members, 1);
      await host.kill9();
      await findRow('Outage')
        .getByText(/^Since /)
        .waitFor();
      await host.start();
      await findRow('Outage')
        .getByText(/ to \d\d:\d\d/)
        .waitFor();
      expect(await findRow('Outage').count()).toBe(1);
      expect(await findViolations(fixture.page)).toEqual([]);
    });

    it('shows when Skep could not see the cluster', async () => {
      const { host } = at(fixture.system.members, 0);
      await host.kill9();
      await findRow('Gap')
        .getByText(/^Since /)
        .waitFor();
      await host.start();
      await findRow('Gap')
        .getByText(/ to \d\d:\d\d/)
        .last()
        .waitFor();
      await until(
        async () =>
          (await fixture.system.graphql('{ clusters { staleSince } }')).clusters[0].staleSince === null,
        'the cluster can be read',
      );
    });

    it('follows the machine out of the swarm and back', async () => {
      await succeed('decommissionNodes', { nodes: [hostname], reason: 'wrong rack' });
      await until(() => fixture.page.url().endsWith(hostId), 'the page is that of the host');
      await findRow(`first admin decommissioned ${hostname}`).getByText('wrong rack').waitFor();
      await succeed('joinHosts', { hosts: [{ host: hostId }], reason: 'right rack' });
      await until(() => !fixture.page.url().endsWith(hostId), 'the page is that of the new node');
      await findRow('right rack').waitFor();
      await findRow('noisy').waitFor();
    });

    it('links to the audit log of the whole machine, where an undo is one row that can be opened', async () => {
      const { page, goto } = fixture;
      const drain = await succeed('drainNodes', { nodes: [hostname] });
      await succeed('undoOperation', { id: drain.id });
      await history().getByRole('link', { name: 'Audit log' }).click();
      await page.getByRole('button', { name: `Only ${hostname}` }).waitFor();
      await page.getByText(`Decommissioned ${hostname}`).waitFor();
      await page.getByText(`Paused ${hostname}`).waitFor();

      await goto('/activity');
      await page.getByText(`Undid the request to drain ${hostname}`).click();
      await page.getByRole('link', { name: `Withdrew a drain or pause of ${hostname}` }).waitFor();
      expect(await page.getByText(`Withdrew a drain or pause of ${hostname}`).count()).toBe(1);
      await goto(`/nodes/${hostId}`);
    });

    it('pages back to the first join, beyond one page of the API', async () => {
      for (const batch of ['a', 'b']) {
        const set = Array.from({ length: 55 }, (_, index) => ({ key: `${batch}${index}`, value: 'x' }));
        await succeed('updateNodeLabels', { nodes: [hostname], set, reason: `batch ${batch}` });
      }
      await findRow('batch b').getByText('55 changes').waitFor();
      await findRow('batch a').getByText('55 changes').waitFor();
      await until(async () => (await history().getByRole('listitem').count()) === 6, 'six rows are shown');
      await history().getByRole('button', { name: 'Show more' }).click();
      await findRow('noisy').waitFor();
      expect(await findRow('batch').count()).toBe(2);
      expect(await history().getByRole('button').count()).toBe(0);
    });

    it('keeps the history of a machine that is gone, and has none for an unknown one', async () => {
      const { page, goto, faults } = fixture;
      await succeed('decommissionNodes', { nodes: [hostname], forget: true, reason: 'sold' });
      await goto(`/nodes/${firstNodeId}`);
      await page.getByRole('heading', { name: 'Node not found' }).waitFor();
      await findRow(`first admin decommissioned ${hostname}`).getByText('sold').waitFor();
      await goto('/nodes/nosuch');
      await page.getByRole('heading', { name: 'Node not found' }).waitFor();
      await history().waitFor({ state: 'detached' });
      expect(faults).toEqual([]);
    });
  },
);
