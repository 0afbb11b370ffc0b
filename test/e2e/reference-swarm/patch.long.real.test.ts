// Node work on the reference swarm in a browser: what the dialogs say about data, and the maintenance of one node.
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ForwardedPort } from '../../../lab/engines/netns-sockets.ts';
import type { LabHost } from '../../../lab/host.ts';
import { at } from '../../support/at.ts';
import {
  browserSkipReason,
  findViolations,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../../support/browser.ts';
import { chooseAction, confirmAction, getConsent, openOptions } from '../../support/console-actions.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { findFirstAdminKey } from '../../support/lab-server-client.ts';
import {
  dataRisks,
  dialogViewport,
  expectConciseDialog,
  expectMaintenanceWithoutRisk,
} from '../../support/node-dialog-checks.ts';
import { adoptWithCli, type Installation, startInstallation, startTimeoutMs } from './installation.ts';

describe.skipIf(engines.kind !== 'real' || browserSkipReason !== null)(
  `node work in the console (${enginesLabel})`,
  () => {
    let installation: Installation;
    let forwarded: ForwardedPort;
    let browser: Browser;
    let page: Page;
    let faults: string[];
    let url: string;
    let databaseHost: LabHost;

    beforeAll(async () => {
      installation = await startInstallation();
      await adoptWithCli(installation);
      databaseHost = at(await installation.swarm.listContainers('shop_db'), 0).host;
      forwarded = await installation.swarm.lab.forward(4000);
      url = `https://127.0.0.1:${forwarded.port}/`;
      browser = await openBrowser();
      ({ page, faults } = await openBrowserSession(browser, {
        ignoreHTTPSErrors: true,
        viewport: dialogViewport,
      }));
      await signIn(page, url, findFirstAdminKey(installation.server.stdout));
    }, startTimeoutMs);
    afterAll(async () => {
      await browser?.close();
      await forwarded?.close();
      await installation?.swarm.down();
    });

    const openNode = async ({ hostname }: LabHost): Promise<void> => {
      await page.goto(`${url}nodes`);
      await page.getByRole('table').getByRole('link', { name: hostname, exact: true }).click();
      await page.getByRole('heading', { level: 1, name: hostname }).waitFor();
    };

    const openAction = async (title: string): Promise<Locator> => {
      await openNode(databaseHost);
      return chooseAction(page, `Actions for ${databaseHost.hostname}`, title);
    };

    /** Confirms the open dialog, reboots the host and continues. */
    const patch = async (host: LabHost): Promise<void> => {
      const nodeUrl = page.url();
      await confirmAction(page.getByRole('dialog'), 'Start maintenance', 'new kernel');
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      await page.getByText(`${host.hostname} is ready for maintenance`).waitFor();
      expect(await page.getByRole('button', { name: 'Activate' }).count()).toBe(0);
      expect(await findViolations(page)).toEqual([]);
      await host.stop();
      await host.powerOff();
      await page.reload();
      await page.getByText(`${host.hostname} is ready for maintenance`).waitFor();
      await host.start();
      await page.getByRole('button', { name: 'Continue', exact: true }).click();
      await page.getByText(`The maintenance of ${host.hostname} is done`).waitFor();
      expect(page.url()).toBe(nodeUrl);
      await installation.swarm.waitUntilReady();
      expect((await installation.swarm.checkRows()).lost).toEqual([]);
      expect(faults).toEqual([]);
    };

    it.each(['Drain', 'Decommission'])(
      '%s fits into the window, and states each risk once',
      async (title) => {
        await openNode(databaseHost);
        await page.goto(`${page.url()}?do=${title.toLowerCase()}`);
        const dialog = page.getByRole('dialog', { name: `${title} ${databaseHost.hostname}?` });
        await expectConciseDialog(dialog, ['shop_app', 'shop_db'], dataRisks);
      },
    );

    it('names the data that stays on a lost or decommissioned node', async () => {
      await page.goto(`${url}nodes/what-if?lose=${databaseHost.hostname}`);
      await page.getByRole('list', { name: 'Data that stays' }).getByText('(shop_db)').first().waitFor();
      const dialog = await openAction('Decommission');
      await openOptions(dialog);
      await dialog.getByRole('checkbox', { name: 'Move the data to other nodes first' }).uncheck();
      await getConsent(dialog).waitFor();
      expect(await dialog.locator('[data-code=DATA_STAYS]').textContent()).toContain('shop_db');
    });

    it('shows that a promotion moves the database, and asks', async () => {
      const dialog = await openAction('Promote');
      await dialog.getByRole('checkbox', { name: /^Give up the data on/ }).waitFor();
      expect(await dialog.getByRole('table', { name: 'Impact on services' }).innerText()).toContain(
        'shop_db',
      );
    });

    it('plans a maintenance with the managers first and a settle time', async () => {
      await page.goto(`${url}nodes`);
      const dialog = await chooseAction(page, 'Maintenance and checks', 'Start maintenance');
      await dialog.getByText('All', { exact: true }).click();
      await openOptions(dialog);
      await dialog.getByRole('checkbox', { name: /^Managers first/ }).check();
      await dialog.getByText('Load balancer', { exact: true }).click();
      const response = page.waitForResponse((item) =>
        /"settleSeconds":15/.test(item.request().postData() ?? ''),
      );
      await dialog.getByLabel('Seconds to settle').fill('15');
      expect((await (await response).json()).data.act.targets[0].name).toBe('manager');
      await dialog.locator('[data-code=MANAGER_OUTAGE]:visible').waitFor();
      await getConsent(dialog).waitFor();
    });

    it('leads from a drain of the database’s node to a patch that keeps every row', async () => {
      const dialog = await openAction('Drain');
      await dialog.getByRole('button', { name: 'Start maintenance' }).click();
      await expectMaintenanceWithoutRisk(page.getByRole('dialog', { name: /^Start maintenance/ }));
      await patch(databaseHost);
      const hosts = (await installation.swarm.listContainers('shop_app')).map(({ host }) => host.hostname);
      expect(hosts.sort()).toEqual(['worker1', 'worker2']);
      expect((await installation.run('skep problems')).out).not.toContain('without its data');
    });

    it('patches the only manager', async () => {
      await openNode(installation.swarm.manager);
      await page.getByRole('button', { name: 'Start maintenance' }).click();
      await page.locator('[data-code=MANAGER_OUTAGE]').waitFor();
      await getConsent(page.getByRole('dialog')).check();
      await patch(installation.swarm.manager);
    });

    it('asks before it scales up a database that may start away from its data', async () => {
      await installation.run('skep service scale shop_db=0');
      await page.goto(`${url}services`);
      await page.getByRole('table').getByRole('link', { name: 'shop_db', exact: true }).click();
      await page.getByRole('button', { name: 'Scale' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByRole('spinbutton').fill('1');
      await confirmAction(dialog, 'Scale', 'start it again');
      await dialog.getByText('Confirm that you give up the data.').waitFor();
    });
  },
);
