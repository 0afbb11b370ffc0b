// The audit log in the console: live updates, text search, old and new values, verification and export.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason } from '../support/browser.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { changeNode } from '../support/docker.ts';
import { downloadFile } from '../support/download.ts';

describe.skipIf(browserSkipReason)(
  `the audit log in the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let signed: ConsoleFixture;
    let node: { id: string; hostname: string };

    const label = (value: string) =>
      signed.perform('updateNodeLabels', {
        cluster: signed.cluster,
        nodes: [node.id],
        set: [{ key: 'zone', value }],
        reason: `to ${value}`,
      });
    const rows = () => signed.page.locator('.history summary');

    beforeAll(async () => {
      signed = await startConsoleFixture({ hosts: 2 });
      const { nodes } = await signed.system.graphql('{ nodes { edges { node { id hostname } } } }');
      node = nodes.edges[1].node;
      await label('a');
    });
    afterAll(() => signed?.stop());

    it('shows changes live, including external ones, with old and new values', async () => {
      const { system, page, goto } = signed;
      await goto('/activity');
      await rows()
        .filter({ hasText: `Added the label zone=a to ${node.hostname}` })
        .waitFor();
      await label('b');
      const row = page.locator('.history details').filter({ hasText: 'to b' });
      await row.locator('summary').click();
      await row.getByText('Labels.zone: a → b').waitFor();
      await changeNode(at(system.members, 0).host, node.id, ({ Labels }) => ({
        Labels: { ...Labels, sly: 'yes' },
      }));
      await rows().filter({ hasText: 'Someone outside Skep' }).first().waitFor();
      await row.getByRole('link', { name: 'Details' }).click();
      await page
        .getByRole('heading', { level: 1, name: `Changed the label zone from a to b on ${node.hostname}` })
        .waitFor();
      await page
        .getByRole('link', { name: /^Record/ })
        .first()
        .click();
      await page.getByRole('heading', { level: 1, name: /^Record \d+$/ }).waitFor();
      await goto('/audit/999999');
      await page.getByText('Record not found').waitFor();
    });

    it('labels the removal of a service correctly', async () => {
      const { cluster, perform, goto } = signed;
      await perform('createService', { cluster, name: 'web', image: 'busybox', args: ['sleep', '1d'] });
      await perform('removeService', { cluster, service: 'web' });
      await goto('/activity');
      await rows().filter({ hasText: 'Removed web' }).waitFor();
    });

    it('shows the last log lines of the task that made a change fail', async () => {
      const { cluster, perform, goto, page } = signed;
      const { id } = await perform('createService', {
        cluster,
        name: 'crashing',
        image: 'busybox',
        command: ['sh', '-c', 'echo <b>no database</b>; exit 3'],
        restartPolicy: { condition: 'NONE' },
      });
      await goto(`/activity/${id}`);
      const log = page.locator('[data-failed-task]');
      await log.getByText(/of crashing \(task \w+, exit code 3\)/).waitFor();
      expect(await log.locator('pre').textContent()).toBe('<b>no database</b>');
    });

    it('says what a deployment changed, finds it by a variable or tag, and wraps long values', async () => {
      const { cluster, perform, goto, page } = signed;
      const deploy = (tag: string, fields: object) => {
        const web = {
          image: `bb:${tag}`,
          command: 'sleep 1d',
          environment: { DB_URL: `hunter2-${tag}` },
          deploy: { update_config: { monitor: '1s' } },
          ...fields,
        };
        const files = [
          { name: 'shop.yml', content: JSON.stringify({ services: { web }, volumes: { data: {} } }) },
        ];
        return perform('deployStack', {
          cluster,
          stack: 'shop',
          files,
          resolveImage: 'NEVER',
          rollbackOnFailure: true,
        });
      };
      await deploy('1', {});
      const release = await deploy('2', {
        command: ['sh', '-c', `echo ${'x'.repeat(140)}; sleep 1d`],
        ports: ['8080:80'],
        volumes: ['data:/data:ro'],
      });
      const failed = await deploy('3', { command: ['sh', '-c', 'exit 1'] });
      expect([release.state, failed.state]).toEqual(['SUCCEEDED', 'FAILED']);
      await goto('/activity?text=DB_URL');
      await rows().filter({ hasText: 'Deployed shop web bb:1 → bb:2' }).waitFor();
      await page.getByRole('searchbox').fill('bb:3');
      await rows().filter({ hasText: 'Deployed shop' }).waitFor({ state: 'detached' });
      await rows()
        .filter({ hasText: /Tried to deploy shop web bb:2 → bb:3.*rolled back/ })
        .click();
      const changes = page.locator('[data-changed="shop_web"]');
      await changes.getByText('changed and then rolled back').waitFor();
      expect((await changes.innerText()).match(/bb:\d/g)).toEqual(['bb:2', 'bb:3']);
      await goto(`/activity/${release.id}`);
      for (const line of [
        'Image: bb:1 → bb:2',
        'Ports: added 8080:80',
        'Mounts: added shop_data:/data:ro',
        'Env.DB_URL: changed',
      ])
        await changes.getByText(line, { exact: true }).waitFor();
      expect(await changes.locator('pre').evaluate((pre) => pre.scrollWidth - pre.clientWidth)).toBe(0);
      expect(await page.content()).not.toContain('hunter2');
      await deploy('4', {
        command: ['sh', '-c', 'exit 1'],
        deploy: { update_config: { failure_action: 'rollback' } },
      });
      await goto('/activity');
      await rows()
        .filter({ hasText: /Tried to deploy shop web bb:2 → bb:4.*rolled back/ })
        .waitFor();
    });

    it('names a variable of a service that got another value', async () => {
      const { cluster, perform, goto } = signed;
      await perform('updateService', {
        cluster,
        service: 'shop_web',
        env: [{ name: 'DB_URL', value: 'other' }],
      });
      await goto('/activity?text=DB_URL');
      await rows().filter({ hasText: 'Updated shop_web variable DB_URL changed' }).waitFor();
    });

    it('finds records on later pages, verifies the log, and exports it', async () => {
      const { page, goto } = signed;
      for (let turn = 0; turn < 55; turn += 1) await label(`turn-${turn}`);
      await goto('/activity');
      await rows().filter({ hasText: 'turn-54' }).waitFor();
      await page.getByRole('searchbox').fill('created a swarm');
      await rows().filter({ hasText: 'Created a swarm' }).waitFor();
      await goto(`/activity?target=${node.id}`);
      await page.getByRole('button', { name: 'Export' }).click();
      await page.getByRole('menuitem', { name: /^Verify/ }).click();
      await page.locator('[data-verified=true]').waitFor();
      await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
      await page.getByRole('button', { name: 'Export' }).click();
      const text = await downloadFile(page, () => page.getByRole('menuitem', { name: /CSV/ }).click());
      const lines = text.trim().split('\n');
      expect(lines[0]).toContain('seq,at,phase,action');
      expect(
        lines.slice(1).every((line) => line.includes(',updateNodeLabels,') || line.includes(',node')),
      ).toBe(true);
      expect(lines.length).toBeGreaterThan(50);
      expect(signed.faults).toEqual([]);
    });
  },
);
