// The dialogs that take the database's node out of service, with the services of the reference swarm.
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../support/at.ts';
import { getConsoleUrl, openBrowserSession, signIn } from '../support/browser.ts';
import { confirmAction, openOptions } from '../support/console-actions.ts';
import type { ConsoleFixture } from '../support/console-fixture.ts';
import {
  countOccurrences,
  dialogViewport,
  expectMaintenanceWithoutRisk,
} from '../support/node-dialog-checks.ts';
import { reword, startRewordingProxy } from '../support/rewording-proxy.ts';
import { gracefulCommand, writingCommand } from '../support/services.ts';

const toService = (deploy: object, volumes: string[] = []) => ({
  image: 'bb:1',
  entrypoint: volumes.length > 0 ? writingCommand : gracefulCommand,
  volumes,
  deploy: { update_config: { monitor: '10ms' }, ...deploy },
});
const onWorkers = { placement: { constraints: ['node.role==worker'] } };
const onManager = { placement: { constraints: ['node.role==manager'] } };
const stacks = {
  ops: { services: { monitor: toService({ mode: 'global' }) } },
  shop: {
    services: {
      app: toService({ ...onWorkers, replicas: 2 }, ['/srv/shop/data:/data']),
      db: toService(onWorkers, ['db_data:/data']),
      writer: toService(onManager, ['writer_state:/data']),
    },
    volumes: { db_data: null, writer_state: null },
  },
};

/** The fixture needs one manager and two workers, whose agents allow bind mounts. */
export const describeNodeDialogs = (getFixture: () => ConsoleFixture): void => {
  describe('the dialogs for the node of a database', () => {
    let page: Page;
    let node: { id: string; hostname: string };

    const perform = async (mutation: string, input: object): Promise<void> => {
      const { perform: send, cluster } = getFixture();
      expect(await send(mutation, { cluster, ...input })).toMatchObject({
        failure: null,
        state: 'SUCCEEDED',
      });
    };
    const openDialog = async (title: string, on = page): Promise<Locator> => {
      const isMaintenance = title === 'Start maintenance of';
      await on.goto(
        new URL(`/nodes/${node.id}${isMaintenance ? '' : `?do=${title.toLowerCase()}`}`, on.url()).href,
      );
      if (isMaintenance) await on.getByRole('button', { name: 'Start maintenance' }).click();
      const dialog = on.getByRole('dialog', { name: `${title} ${node.hostname}?` });
      await dialog.getByRole('table').waitFor();
      return dialog;
    };
    const openSession = async (url: string, key: string): Promise<Page> => {
      const session = await openBrowserSession(getFixture().browser, { viewport: dialogViewport });
      await signIn(session.page, url, key);
      return session.page;
    };

    beforeAll(async () => {
      const { system, cluster } = getFixture();
      for (const [stack, file] of Object.entries(stacks))
        await perform('deployStack', {
          stack,
          files: [{ name: 'stack.yml', content: JSON.stringify(file) }],
        });
      const { service } = await system.graphql(
        `{ service(cluster: "${cluster}", id: "shop_db") { tasks { id: nodeId hostname } } }`,
      );
      node = at<typeof node>(service.tasks, 0);
      page = await openSession(getConsoleUrl(system), system.server.adminKey);
    });
    afterAll(async () => {
      await page?.context().close();
      for (const stack of Object.keys(stacks)) await perform('removeStack', { stack });
    });

    it('a maintenance has no risk to confirm', async () =>
      expectMaintenanceWithoutRisk(await openDialog('Start maintenance of')));

    it('returns from the remedy of a service, and checks again', async () => {
      const dialog = await openDialog('Decommission');
      await openOptions(dialog);
      await dialog.getByRole('checkbox', { name: 'Move the data to other nodes first' }).uncheck();
      await dialog.getByRole('textbox', { name: 'Reason' }).fill('new disks');
      await dialog.getByRole('button', { name: 'How to fix: shop_app' }).click();
      const remedy = page.getByRole('dialog');
      expect(await remedy.innerText()).toMatch(/Copy the data.*disposable/s);
      await remedy.getByRole('button', { name: 'Update service' }).click();
      await confirmAction(remedy, 'Update service', 'only a cache');
      await dialog.locator('[data-fate=DEGRADED]', { hasText: 'shop_app' }).waitFor({ state: 'attached' });
      expect(await dialog.getByRole('textbox', { name: 'Reason' }).inputValue()).toBe('new disks');
    });

    it('says whom to ask for a step that the user may not take', async () => {
      const { system, perform: send } = getFixture();
      const permissions = ['node:availability', 'service:write'];
      const { payload } = await send('createApiKey', { name: 'drains', role: 'VIEWER', permissions });
      const other = await openSession(getConsoleUrl(system), payload.key);
      onTestFinished(() => other.context().close());
      const dialog = await openDialog('Drain', other);
      await dialog.getByText(/Ask .+ to run this command/).waitFor();
      expect(await dialog.getByRole('textbox', { name: 'command' }).inputValue()).toContain(
        'skep maintenance roll',
      );
      expect(await dialog.getByRole('button', { name: 'Start maintenance' }).count()).toBe(0);
    });

    it('does not depend on the wording of the server', async () => {
      const { system, perform: send, cluster } = getFixture();
      const proxy = await startRewordingProxy(getConsoleUrl(system));
      onTestFinished(() => proxy.close());
      const other = await openSession(proxy.url, system.server.adminKey);
      onTestFinished(() => other.context().close());
      const dialog = await openDialog('Drain', other);
      expect(
        countOccurrences(await dialog.innerText(), reword('without its data: volume shop_db_data')),
      ).toBe(1);
      await dialog.getByRole('button', { name: 'Start maintenance' }).click();
      await other.getByRole('dialog', { name: `Start maintenance of ${node.hostname}?` }).waitFor();

      const crashing = { ...toService({}), entrypoint: ['sh', '-c', 'exit 3'] };
      const content = JSON.stringify({ services: { ...stacks.ops.services, crash: crashing } });
      const failed = await send('deployStack', {
        cluster,
        deadlineSeconds: 60,
        stack: 'ops',
        files: [{ name: 'stack.yml', content }],
      });
      await other.goto(new URL(`/activity/${failed.id}`, proxy.url).href);
      const failure = other.locator('[role=alert][data-code=PARTIAL]');
      await failure.getByText('Failed: ops_crash.').waitFor();
      expect(await failure.locator('b').innerText()).not.toContain('targets');
    });
  });
};
