// The console has no dead ends: after a restart or upgrade of the server, at old addresses, and on the way from
// a free host to a node and back.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations, getConsoleUrl, openBrowserSession } from '../support/browser.ts';
import { chooseAction, confirmAction, openPage } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(
  `dead ends of the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let fixture: ConsoleFixture;

    const findHeading = (name: string) => fixture.page.getByRole('heading', { name, exact: true });
    const clickEntry = (name: string) =>
      fixture.page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name }).click();

    beforeAll(async () => {
      fixture = await startConsoleFixture({ hosts: 2 });
      await fixture.page.locator('.comb a').first().waitFor();
    });
    afterAll(() => fixture?.stop());

    it('loads a page that was opened while the server was down', async () => {
      await fixture.system.server.stop();
      await clickEntry('Networks');
      await findHeading('This page could not be loaded').waitFor();
      await fixture.system.server.start();
      await findHeading('Networks').waitFor();
    });

    it('clears the errors of a cached page after a restart, and does not claim a sign-out meanwhile', async () => {
      const { page, system } = fixture;
      await clickEntry('Secrets and configs');
      await findHeading('Secrets and configs').waitFor();
      await system.server.stop();
      await clickEntry('Networks');
      await page.getByText('The server does not answer.').waitFor();
      await page.getByRole('button', { name: 'first admin' }).click();
      await page.getByRole('menuitem', { name: 'Sign out' }).click();
      await page.getByText('You are still signed in').waitFor();
      await system.server.start();
      await page.locator('main [role=alert]').first().waitFor({ state: 'detached' });
      await page.getByRole('link', { name: 'ingress' }).waitFor();
      expect(fixture.faults).toEqual([]);
    });

    it('reloads once when the files of a page are gone, and not in a loop', async () => {
      const { page } = fixture;
      await page.route('**/assets/stacks-*.js', (route) => route.fulfill({ status: 404 }), { times: 1 });
      await clickEntry('Stacks');
      await findHeading('Stacks').waitFor();

      await page.route('**/assets/activity-*.js', (route) => route.fulfill({ status: 404 }));
      await clickEntry('Activity');
      await page.getByRole('button', { name: 'Reload' }).waitFor();
      await page.unrouteAll();
      await page.getByRole('button', { name: 'Reload' }).click();
      await findHeading('Activity').waitFor();
    });

    it('redirects old addresses', async () => {
      const { page, goto, system } = fixture;
      const { hostId, host } = at(system.members, 1);
      const { ID } = (await createEngineApi(at(system.members, 0).host).nodes())[host.hostname];
      for (const [from, to] of [
        ['/hosts?show=free', '/nodes?show=free'],
        ['/hosts/add', '/nodes/add'],
        [`/hosts/${hostId}`, `/nodes/${ID}`],
        ['/maintenance', '/nodes/maintenance'],
        ['/readiness', '/nodes/readiness'],
        [`/what-if?lose=${ID}`, `/nodes/what-if?lose=${ID}`],
      ] as const) {
        await goto(from);
        await until(() => page.url().endsWith(to), `${from} leads to ${to}`);
      }
    });

    it('keeps one page for a machine that is decommissioned and joins again', async () => {
      const { page, system } = fixture;
      const { hostname } = at(system.members, 1).host;
      const engine = createEngineApi(at(system.members, 0).host);
      await openPage(page, 'Nodes');
      await page.getByRole('link', { name: hostname, exact: true }).click();
      await page.getByRole('heading', { name: 'Agent' }).waitFor();
      const dialog = await chooseAction(page, `Actions for ${hostname}`, 'Advanced removal');
      expect(await dialog.getByRole('radio', { name: /^Leave swarm/ }).isChecked()).toBe(true);
      expect(await findViolations(page)).toEqual([]);
      await page.keyboard.press('Escape');
      await chooseAction(page, `Actions for ${hostname}`, 'Decommission');
      await dialog.getByLabel(`Type ${hostname} to confirm`).fill(hostname);
      await confirmAction(dialog, 'Decommission', 'wrong rack');
      await page.locator('.head').getByText('Decommissioned').waitFor();
      await until(async () => !(hostname in (await engine.nodes())), 'the node is removed');
      await page.locator('html[data-last-operation=SUCCEEDED]').waitFor();
      await page.getByRole('button', { name: 'Join test' }).click();
      await confirmAction(dialog, 'Join swarm', 'right rack');
      await page.locator('.head').getByText('Ready').waitFor();
      await page.getByRole('region', { name: 'History' }).getByText('right rack').waitFor();
      await page.getByRole('region', { name: 'History' }).getByText('wrong rack').first().waitFor();
      await page.getByRole('region', { name: 'Earlier' }).getByText('left').waitFor();
      expect(page.url()).toContain((await engine.nodes())[hostname].ID);
    });

    it('counts the running tasks of each node, also after a change', async () => {
      const { page, goto, system, perform, cluster } = fixture;
      const { hostname } = at(system.members, 1).host;
      const constraints = [`node.hostname==${hostname}`];
      const findCount = (name: string, count: string) =>
        page.getByRole('row', { name }).getByRole('cell', { name: count, exact: true });
      await perform('createService', { cluster, name: 'web', image: 'bb:1', replicas: 3, constraints });
      await goto('/nodes');
      await findCount(hostname, '3').waitFor();
      await findCount(at(system.members, 0).host.hostname, '0').waitFor();
      expect(await findViolations(page)).toEqual([]);
      await perform('removeService', { cluster, service: 'web' });
      await goto('/nodes');
      await findCount(hostname, '0').waitFor();
    });

    it('puts a label before a message of the server, and leaves its case alone', async () => {
      const { page, goto, perform, cluster } = fixture;
      await perform('createService', { cluster, name: 'db', image: 'bb:1', mode: 'GLOBAL' });
      const refused = await perform('createService', { cluster, name: 'db', image: 'bb:1' });
      await goto(`/activity/${refused.id}`);
      expect(refused.failure.message).toMatch(/^[a-z]/);
      expect(await page.locator('[data-code=NAME_TAKEN] b').innerText()).toBe(
        `Error: ${refused.failure.message}`,
      );
    });

    it('opens the console with a key for stacks, unless it is from an earlier release', async () => {
      const { browser, system, perform } = fixture;
      const { payload } = await perform('createApiKey', {
        name: 'pipeline',
        role: 'OPERATOR',
        stacks: ['shop'],
      });
      const { page } = await openBrowserSession(browser);
      await page.goto(getConsoleUrl(system));
      await page.getByLabel('API key').fill(payload.key);
      await page.getByRole('button', { name: 'Sign in' }).click();
      await page.getByText('you have access to shop.').waitFor();
      expect(await page.getByRole('link', { name: 'Nodes' }).count()).toBe(0);

      // Only the data of an earlier release has such a key, so the response is changed instead.
      await page.route('**/graphql', async (route) => {
        const response = await route.fetch();
        const body = (await response.text()).replace(
          '"hasLegacyStackLimits":false',
          '"hasLegacyStackLimits":true',
        );
        await route.fulfill({ response, body });
      });
      await page.reload();
      await page.getByText('This key for stacks is from an earlier version').waitFor();
      expect(await page.context().cookies()).toEqual([]);
      await page.close();
    });

    it('lists a machine once, and shows its agent, while its engine is down', async () => {
      const { page, goto, system } = fixture;
      const { host, hostId } = at(system.members, 1);
      await host.kill9();
      await goto('/nodes');
      const rows = page.getByRole('row').filter({ hasText: host.hostname });
      await rows.getByText('Down', { exact: true }).waitFor();
      await page.waitForLoadState('networkidle');
      expect(await rows.count()).toBe(1);
      const { ID } = (await createEngineApi(at(system.members, 0).host).nodes())[host.hostname];
      await goto(`/nodes/${hostId}`);
      await until(() => page.url().endsWith(ID), 'the host’s address leads to its node');
      await page.getByRole('region', { name: 'Agent' }).getByText(hostId).waitFor();
      await findHeading('Restart Docker on it').waitFor();
    });
  },
);
