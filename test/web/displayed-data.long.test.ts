// The console displays accurate data: names instead of ids, the audit log of a service that is being created,
// and the steps of a fleet document.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserSkipReason } from '../support/browser.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';

describe.skipIf(browserSkipReason)(
  `data in the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let signed: ConsoleFixture;
    let service: string;

    beforeAll(async () => {
      signed = await startConsoleFixture({ hosts: 3, managers: 3 });
      const { perform, cluster, system } = signed;
      await perform('createService', {
        cluster,
        name: 'Web_Shop',
        image: 'busybox',
        args: ['sleep', '1d'],
        replicas: 3,
        constraints: ['node.labels.disk==ssd'],
        waitSeconds: 5,
      });
      const { services } = await system.graphql(
        'query($cluster: ID!) { services(cluster: $cluster) { edges { node { id } } } }',
        { cluster },
      );
      service = services.edges[0].node.id;
    });
    afterAll(() => signed?.stop());

    it('a service that is being created has an audit log', async () => {
      const { page, goto, cluster } = signed;
      await goto(`/services/${cluster}/${service}`);
      await page.getByRole('tab', { name: 'History' }).click();
      await page.locator('[data-activity]').getByText('Creating Web_Shop').waitFor();
    });

    it('a search offers a shell only if the query asks for one', async () => {
      const { page, goto } = signed;
      await goto('/');
      await page.getByRole('heading', { level: 1 }).waitFor();
      await page.keyboard.press('Control+k');
      await page.keyboard.type('shell');
      await page.getByRole('option', { name: 'Open a shell in Web_Shop' }).waitFor();
      await page.keyboard.press('Control+a');
      await page.keyboard.type('web_shop');
      await page.getByRole('option', { name: 'service' }).waitFor();
      expect(await page.getByRole('option', { name: 'Open a shell' }).count()).toBe(0);
      await page.keyboard.press('Escape');
    });

    it('the tasks of a node and the steps of a fleet document are shown by name', async () => {
      const { page, goto, system, perform, cluster } = signed;
      const { nodes } = await system.graphql('{ nodes { edges { node { id hostname } } } }');
      const [{ id, hostname }, ...others] = nodes.edges.map(({ node }: any) => node);
      const applied = await perform('applyFleet', {
        document: JSON.stringify({
          skepFleet: 1,
          cluster: 'test',
          nodes: [
            { host: hostname, role: 'manager', availability: 'pause', labels: { disk: 'ssd' } },
            ...others.map((other: any) => ({ host: other.hostname, role: 'manager' })),
          ],
          networks: [{ name: 'Back_End' }],
        }),
      });
      expect(applied).toMatchObject({ state: 'SUCCEEDED' });
      await goto(`/operations/${applied.id}`);
      await page.getByRole('heading', { level: 2, name: 'Steps' }).waitFor();
      const text = (await page.locator('main').innerText()).replaceAll(/\s+/g, ' ');
      for (const words of [`Labels: ${hostname}`, `Availability: pause ${hostname}`, 'Network: Back_End'])
        expect(text).toContain(words);
      await perform('setNodeAvailability', { cluster, nodes: [id], availability: 'ACTIVE' });
      await goto(`/nodes/${id}`);
      await page.getByRole('link', { name: 'Web_Shop' }).first().waitFor();
      expect(signed.faults).toEqual([]);
    });
  },
);
