// The main workflow in the browser: form a swarm, drain a node, undo that, and find it all in the audit log.
// scenarios.long.real.test.ts covers starting from empty hosts.
import type { Browser, Locator } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import {
  type BrowserSession,
  browserSkipReason,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
} from '../support/browser.ts';
import {
  chooseAction,
  confirmAction,
  getConsent,
  openOptions,
  openPage,
  runConsoleAction,
  waitForOutcome,
} from '../support/console-actions.ts';
import { callDocker } from '../support/docker.ts';
import { engines, enginesLabel } from '../support/engines.ts';
import { createService, ignoreSigtermCommand, listRunningTasks } from '../support/services.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(
  `the main workflow in the console (${enginesLabel}${browserSkipReason ?? ''})`,
  () => {
    let system: System;
    let browser: Browser;
    let visited: BrowserSession;
    let names: string[];

    const select = (name: string) =>
      visited.page.getByRole('checkbox', { name: `Select ${name}`, exact: true }).check();
    const clear = () => visited.page.getByRole('button', { name: 'Clear the selection' }).click();
    const open = (path: string) => visited.page.goto(new URL(path, getConsoleUrl(system)).href);
    /** Of the swarm, as the engine has it. */
    const nodeOf = async (
      name: string,
    ): Promise<{ id: string; availability: string; tasks: { state: string }[] }> =>
      (
        await system.graphql(
          'query($ref: NodeRef!) { node(ref: $ref) { id availability tasks { state } } }',
          {
            ref: name,
          },
        )
      ).node;

    beforeAll(async () => {
      system = await startSystem({ engines, hosts: 4 });
      names = system.members.map(({ host }) => host.hostname);
      await Promise.all(system.machines.hosts.map((host) => host.importImage?.()));
      browser = await openBrowser();
      visited = await openBrowserSession(browser);
    });
    afterAll(async () => {
      await browser?.close();
      await system?.stop();
    });

    it('signs in with a single-use link that does not stay in the browser history', async () => {
      const { page } = visited;
      const { createSignInLink } = await system.graphql('mutation { createSignInLink(input: {}) { link } }');
      const { link } = createSignInLink;
      expect(new URL(link).origin).toBe(new URL(system.server.url).origin);
      await page.goto(link);
      await page.getByRole('heading', { name: 'Create your swarm' }).waitFor();
      expect(page.url()).toBe(getConsoleUrl(system));
      expect(await page.evaluate(() => document.cookie)).toBe('');
      const { page: other } = await openBrowserSession(browser);
      await other.goto(link);
      await other.locator('[role=alert][data-code=UNAUTHENTICATED]').waitFor();
      await other.context().close();
    });

    it('forms a swarm of the hosts that have an agent', async () => {
      const { page } = visited;
      await openPage(page, 'Nodes');
      await select(at(names, 0));
      const result = await runConsoleAction(page, {
        menu: 'More actions',
        title: 'Create swarm',
        reason: 'the first',
        fillForm: (dialog) => dialog.getByLabel('Cluster name').fill('north'),
      });
      expect(result).toBe('SUCCEEDED');
      expect((await system.graphql('{ clusters { protection } }')).clusters).toEqual([
        { protection: 'FULL' },
      ]);
      await page.getByRole('button', { name: 'Not in a swarm 3' }).waitFor();
      for (const name of names.slice(1)) await select(name);
      expect(
        await runConsoleAction(page, { menu: 'More actions', title: 'Join swarm', reason: 'three more' }),
      ).toBe('SUCCEEDED');
      await page.getByRole('button', { name: /^Not in a swarm/ }).waitFor({ state: 'detached' });
      await page.getByRole('button', { name: 'All 4' }).waitFor();
      await openPage(page, 'Overview');
      await page.getByText('4 of 4 up').waitFor();
      expect(await page.locator('.comb a.ok').count()).toBe(4);
    });

    it('promotes two nodes and shows the fault tolerance; a demotion that gives it up needs an extra confirmation', async () => {
      const { page } = visited;
      await openPage(page, 'Nodes');
      await select(at(names, 1));
      await select(at(names, 2));
      let dialog = await chooseAction(page, 'More actions', 'Promote');
      await dialog.getByText('1 → 3').waitFor();
      await dialog.getByText('Manager failures tolerated: 0 → 1').waitFor();
      await confirmAction(dialog, 'Promote', 'to lose one without loss');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      await page.getByRole('button', { name: 'Managers 3' }).waitFor();
      await clear();
      await page.getByRole('link', { name: at(names, 1), exact: true }).click();
      dialog = await chooseAction(page, `Actions for ${names[1]}`, 'Demote');
      await dialog.locator('[data-code=NO_FAULT_TOLERANCE]').waitFor();
      await dialog.getByText(`Better: promote ${names[3]} first`).waitFor();
      expect(
        (await dialog.innerText()).match(/no manager may fail|failures tolerated|either manager fails/g),
      ).toEqual(['no manager may fail']);
      await confirmAction(dialog, 'Demote', 'do we need three?');
      await dialog.getByText('Skep refuses this. The cause is at the top.').waitFor();
      await dialog.getByLabel('Reason').fill('');
      await getConsent(dialog).check();
      await dialog.getByText('Enter a reason.').waitFor();
      await page.keyboard.press('Escape');
      await dialog.waitFor({ state: 'detached' });
    });

    it('drains a node and undoes that from the audit log', async () => {
      const { page } = visited;
      const worker = at(names, 3);
      await openPage(page, 'Nodes');
      await page.getByRole('link', { name: worker }).click();
      await page.getByRole('heading', { level: 1, name: worker }).waitFor();
      const drained = await runConsoleAction(page, {
        menu: `Actions for ${worker}`,
        title: 'Drain',
        reason: 'a new kernel',
        fillForm: async (dialog) => {
          await dialog.getByText('No service is interrupted.').waitFor();
          await openOptions(dialog);
          await dialog.getByLabel('Time limit in minutes').fill('2');
        },
      });
      expect(drained).toBe('SUCCEEDED');
      await page.locator('.head').getByText('Drained').waitFor();
      await page
        .getByRole('listitem')
        .filter({ hasText: `drained ${worker}` })
        .getByText('a new kernel')
        .waitFor();
      await openPage(page, 'Activity');
      const row = page.locator('details').filter({ hasText: 'a new kernel' });
      await row.locator('summary').click();
      await row.getByText('Availability: pause → drain').waitFor();
      await row.getByRole('button', { name: 'Undo this' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByText('Comes back').waitFor();
      await confirmAction(dialog, 'Undo', 'the kernel runs');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      expect((await nodeOf(worker)).availability).toBe('ACTIVE');
    });

    it("cancels a slow drain, which restores the node's availability", async () => {
      const { page } = visited;
      const worker = at(names, 3);
      const { id } = await nodeOf(worker);
      await createService(at(system.members, 0).host, {
        name: 'slow',
        command: ignoreSigtermCommand,
        // The task outlives the test, so only the Stop button ends the drain.
        container: { StopGracePeriod: 86_400e9 },
        template: { Placement: { Constraints: [`node.id==${id}`] } },
      });
      const before = (await nodeOf(worker)).tasks.filter(({ state }) => state === 'RUNNING').length;
      await until(
        async () =>
          (await nodeOf(worker)).tasks.filter(({ state }) => state === 'RUNNING').length >=
          Math.max(1, before),
        'the slow task runs',
        30_000,
      );
      await open(`/nodes/${id}`);
      const dialog: Locator = await chooseAction(page, `Actions for ${worker}`, 'Drain');
      // A graceful drain refuses to stop a service that fits on no other node.
      await dialog.locator('[data-code="WORKLOAD_INCOMPLETE"]').waitFor();
      await openOptions(dialog);
      await dialog.getByRole('checkbox', { name: /^Graceful/ }).uncheck();
      // The dialog remembers the two minutes of the previous drain, which are 12 seconds on the fast clock.
      await dialog.getByLabel('Time limit in minutes').fill('1440');
      await dialog.getByRole('checkbox', { name: /^Override: let these services stop/ }).check();
      await confirmAction(dialog, 'Drain', 'another kernel');
      await page.locator('.toast').getByRole('link', { name: 'Details' }).click();
      await page.getByRole('heading', { level: 1, name: `Draining ${worker}` }).waitFor();
      await page.getByRole('button', { name: 'Stop', exact: true }).click();
      await confirmAction(page.getByRole('dialog'), 'Stop', 'not now');
      await page.getByRole('heading', { level: 1, name: `Tried to drain ${worker}` }).waitFor();
      await until(async () => (await nodeOf(worker)).availability === 'ACTIVE', 'it is active again', 30_000);
      // In a protected cluster, this service would add a second risk to every later drain of the node.
      await callDocker(at(system.members, 0).host, 'DELETE', '/services/slow');
    });

    it('preselects a graceful drain, and asks before a plain one leaves data behind', async () => {
      const { page } = visited;
      const { host } = at(system.members, 0);
      const worker = at(names, 3);
      const { id } = await nodeOf(worker);
      const container = { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] };
      const serviceId = await createService(host, { name: 'db', replicas: 8, container });
      await until(
        async () => (await listRunningTasks(host, id)).some(({ ServiceID }) => ServiceID === serviceId),
        'db runs on the node',
      );
      await open(`/nodes/${id}`);
      const dialog = await chooseAction(page, `Actions for ${worker}`, 'Drain');
      await openOptions(dialog);
      const graceful = dialog.getByRole('checkbox', { name: /^Graceful/ });
      expect(await graceful.isChecked()).toBe(true);
      await dialog.locator('[data-code="LOCAL_DATA"]').waitFor();
      await dialog.getByRole('checkbox', { name: /^Override: give up the data on/ }).waitFor();
      await graceful.uncheck();
      // The console has preselected protection for this swarm.
      await dialog.locator('[data-code="PROTECTED_DATA"]').first().waitFor();
      await system.graphql(
        'mutation { updateCluster(input: { cluster: "north", protection: NONE }) { state } }',
      );
      await page.keyboard.press('Escape');
      await openOptions(await chooseAction(page, `Actions for ${worker}`, 'Drain'));
      await graceful.uncheck();
      await dialog.getByRole('checkbox', { name: /^Give up the data on/ }).waitFor();
      await confirmAction(dialog, 'Drain', 'without asking');
      await dialog.getByText('Confirm that you give up the data.').waitFor();
      await page.keyboard.press('Escape');
      expect((await nodeOf(worker)).availability).toBe('ACTIVE');
      await callDocker(host, 'DELETE', `/services/${serviceId}`);
    });

    it('sees a node go down when its engine is killed', async () => {
      const { page } = visited;
      await openPage(page, 'Overview');
      await at(system.members, 3).host.kill9();
      await page.locator(`.comb a.bad[title^="${names[3]}:"]`).waitFor();
      await page.getByText('3 of 4 up').waitFor();
      await page.locator(`.comb a.bad[title^="${names[3]}:"]`).click();
      await page.locator('.head').getByText('Down').waitFor();
      await page
        .getByRole('region', { name: 'History' })
        .getByText(/^Since \d\d:\d\d/)
        .waitFor();
    });

    it('finds all changes in the audit log, also through a link', async () => {
      const { page, faults } = visited;
      await openPage(page, 'Activity');
      for (const text of ['Created a swarm on', 'Joined', 'Promoted', 'Tried to drain'])
        await page.locator('.history summary').filter({ hasText: text }).first().waitFor();
      await page.getByRole('searchbox', { name: 'Who, what or why' }).fill('a new kernel');
      await until(async () => (await page.locator('.history summary').count()) === 1, 'one action fits');
      await open('/audit?action=promoteNodes');
      await page.getByText('to lose one without loss').waitFor();
      expect(new URL(page.url()).pathname).toBe('/activity');
      expect(await page.locator('.history summary').count()).toBe(1);
      expect(faults).toEqual([]);
    });

    it('signs out, which invalidates the cookie', async () => {
      const { page } = visited;
      await page.getByRole('button', { name: 'first admin' }).click();
      await page.getByRole('menuitem', { name: 'Sign out' }).click();
      await page.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
      await open('/nodes');
      await page.getByRole('heading', { name: 'Sign in to Skep' }).waitFor();
    });
  },
);
