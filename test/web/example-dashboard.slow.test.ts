// The example dashboard of docs/api/frontend.md, as the client package ships it, on another origin in a real browser.
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startDashboard } from '../../lab/dashboard.ts';
import { reservePort } from '../../lab/processes.ts';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations, openBrowser, openBrowserSession } from '../support/browser.ts';
import { password } from '../support/credentials.ts';
import { type DataSwarm, startDataSwarm } from '../support/data-swarm.ts';
import { changeNode, listNodes } from '../support/docker.ts';
import { createPerform } from '../support/perform.ts';
import type { Member } from '../support/system.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason !== null)('the example dashboard', () => {
  const env: NodeJS.ProcessEnv = {};
  let port: number;
  let swarm: DataSwarm;
  let dashboard: { stop(): Promise<void> };
  let browser: Browser;
  let page: Page;
  let faults: string[];
  let manager: Member;
  let home: Member;
  let spare: Member;

  const click = (scope: Page | Locator, name: string): Promise<void> =>
    scope.getByRole('button', { name, exact: true }).click();
  const getRow = ({ host }: Member): Locator =>
    page.getByRole('row').filter({ has: page.getByRole('cell', { name: host.hostname, exact: true }) });
  const getDialog = (): Locator => page.getByRole('dialog');
  const waitForHistory = (text: string): Promise<void> =>
    page.getByRole('list', { name: 'Who did it' }).getByText(text).waitFor();
  const confirm = async (reason: string): Promise<void> => {
    await getDialog().getByLabel('Reason').fill(reason);
    await click(getDialog(), 'Confirm');
  };
  const signIn = async (): Promise<void> => {
    await click(page, 'Sign in');
    await page.getByLabel('Name').fill('alice');
    await page.getByLabel('Password').fill(password);
    await click(page, 'Sign in');
    await click(page, 'Allow');
    await page.getByText('Live, as alice').waitFor();
  };

  beforeAll(async () => {
    port = await reservePort();
    const url = `http://localhost:${port}/`;
    env.SKEP_REDIRECT_URLS = url;
    swarm = await startDataSwarm({ hosts: 3, env });
    const { server, members } = swarm.system;
    [manager, home, spare] = [at(members, 0), at(members, 1), at(members, 2)];
    await swarm.createDatabase('db', home);
    await swarm.succeed('updateCluster', { protection: 'DATA' });
    await createPerform(server.url, server.adminKey)('createAccount', {
      name: 'alice',
      password,
      role: 'OPERATOR',
    });
    dashboard = await startDashboard({ serverUrl: server.url, port });
    browser = await openBrowser();
    ({ page, faults } = await openBrowserSession(browser, { ignoreHTTPSErrors: true }));
    // With two nodes on a page, three nodes need paging.
    await page.route('**/dashboard.js', async (route) => {
      const response = await route.fetch();
      const source = await response.text();
      expect(source).toContain('first: 100');
      await route.fulfill({ response, body: source.replace('first: 100', 'first: 2') });
    });
    await page.goto(url);
  });
  afterAll(async () => {
    await browser?.close();
    await dashboard?.stop();
    await swarm?.system.stop();
  });

  it('signs in, and lists the nodes of all pages', async () => {
    await signIn();
    expect(await page.getByRole('cell', { name: 'HEALTHY' }).count()).toBe(3);
  });

  it('labels a node, names who did it, and shows markup as text', async () => {
    await click(getRow(spare), 'Label');
    await getDialog().getByLabel('Key').fill('disk');
    await getDialog().getByLabel('Value').fill('<i>ssd</i>');
    expect(await findViolations(page)).toEqual([]);
    await click(getDialog(), 'Review');
    await confirm('<b>faster</b>');
    await getRow(spare).getByText('disk=<i>ssd</i>').waitFor();
    await waitForHistory(`alice added the label disk=<i>ssd</i> to ${spare.host.hostname} (<b>faster</b>)`);
  });

  it('is refused the drain of the database, and offers a remedy that keeps it with its data', async () => {
    await click(getRow(home), 'Drain');
    const remedy = getDialog().getByRole('button', { name: 'Keep db with its data' });
    await remedy.waitFor();
    expect(await getDialog().innerText()).toContain('skep service move db');
    expect(await getDialog().getByRole('button', { name: 'Confirm' }).count()).toBe(0);
    expect(await findViolations(page)).toEqual([]);
    await remedy.click();
    await confirm('it has the orders');
    await page.getByRole('log').getByText('Done: pinned').waitFor();

    await click(getRow(home), 'Drain');
    await getDialog().getByText('Warning: db stops and stays down').waitFor();
    expect(await swarm.readAvailability(home)).toBe('active');
    await confirm('new disks');
    await waitForHistory(`alice drained ${home.host.hostname} (new disks)`);
    await swarm.waitForTasks('db');
    await click(getRow(home), 'Activate');
    await confirm('');
    await swarm.waitForTasks('db', home);
  });

  it('is refused a drain that stops the database at the protection level FULL', async () => {
    await swarm.succeed('updateCluster', { protection: 'FULL' });
    await click(getRow(home), 'Drain');
    await getDialog().getByText('Error: db would stop').waitFor();
    expect(await getDialog().innerText()).toContain('Use a maintenance');
    expect(await getDialog().getByRole('button', { name: 'Confirm' }).count()).toBe(0);
    await page.keyboard.press('Escape');
  });

  it('misses nothing across a restart of the server', async () => {
    const { server } = swarm.system;
    // The page stays offline until Skep has recorded the change, so that only its cursor can bring the event.
    await page.context().setOffline(true);
    await server.stop();
    await page.getByText('Reconnecting').waitFor();
    const node = (await listNodes(manager.host)).find(
      ({ Description }) => Description.Hostname === spare.host.hostname,
    );
    await changeNode(manager.host, node?.ID ?? '', () => ({ Labels: { rack: '7' } }));
    await server.start();
    await until(async () => {
      const { node: current } = await swarm.system.graphql(`{ node(ref: "${node?.ID}") { labels { key } } }`);
      return current.labels[0]?.key === 'rack';
    }, 'Skep knows the label');
    expect(await getRow(spare).innerText()).not.toContain('rack=7');
    await page.context().setOffline(false);
    await getRow(spare).getByRole('cell', { name: 'rack=7', exact: true }).waitFor();
    await waitForHistory('Someone outside Skep added the label rack=7');
    await page.getByText('Live, as alice').waitFor();
  });

  it('shows the loss of the only manager, and its return', async () => {
    await manager.agent.stop();
    await manager.host.powerOff();
    for (const member of [manager, home, spare]) await getRow(member).getByText('UNKNOWN').waitFor();
    expect(await findViolations(page)).toEqual([]);
    await manager.host.start();
    await manager.agent.start();
    for (const member of [manager, home, spare]) await getRow(member).getByText('HEALTHY').waitFor();
  });

  it('promotes a worker, and offers that for no manager', async () => {
    expect(await getRow(manager).getByRole('button', { name: 'Promote' }).count()).toBe(0);
    await click(getRow(spare), 'Promote');
    await confirm('a second manager');
    await getRow(spare).getByRole('cell', { name: 'MANAGER', exact: true }).waitFor();
    await waitForHistory(`alice promoted ${spare.host.hostname} to manager (a second manager)`);
    expect(await getRow(spare).getByRole('button', { name: 'Promote' }).count()).toBe(0);
  });

  it('signs out, which ends the token', async () => {
    const token = String(await page.evaluate('sessionStorage.getItem("token")'));
    // The old page can offer to sign in before it reloads, because the revocation ends its subscription.
    await Promise.all([page.waitForEvent('load'), click(page, 'Sign out')]);
    await page.getByRole('button', { name: 'Sign in' }).waitFor();
    await expect(swarm.system.as(token)('{ viewer { name } }')).rejects.toThrow('UNAUTHENTICATED');
    expect(faults).toEqual([]);
  });

  it('works with a self-signed certificate that the browser accepts', async () => {
    const { server } = swarm.system;
    const serverUrl = server.url.replace('http:', 'https:');
    await Promise.all([server.stop(), dashboard.stop()]);
    env.SKEP_TLS = 'self-signed';
    await server.start();
    dashboard = await startDashboard({ serverUrl, port });
    await page.reload();
    await signIn();
    await getRow(spare).getByRole('cell', { name: 'MANAGER', exact: true }).waitFor();
  });
});
