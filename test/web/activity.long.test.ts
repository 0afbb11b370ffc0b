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
      await page.getByRole('heading', { level: 1, name: `Changed the labels of ${node.hostname}` }).waitFor();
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
