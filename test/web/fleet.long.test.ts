// Tests the console's readiness matrix, fleet documents (plan, apply and drift), stack plans and rolling
// maintenance.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason } from '../support/browser.ts';
import {
  chooseAction,
  confirmAction,
  fillStackFile,
  getConsent,
  waitForOutcome,
} from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(
  `declarative changes and plans in the console (SIMULATED engines)${browserSkipReason ?? ''}`,
  () => {
    let signed: ConsoleFixture;

    beforeAll(async () => {
      signed = await startConsoleFixture({ hosts: 3 });
    });
    afterAll(() => signed?.stop());

    it('hosts are probed, and the result is a matrix with its findings', async () => {
      const { page, goto } = signed;
      await goto('/readiness');
      await page.getByRole('button', { name: 'Check hosts' }).click();
      const dialog = page.getByRole('dialog');
      await confirmAction(dialog, 'Check hosts', 'new machines');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      await page.locator('[data-ready]').waitFor();
      await page
        .getByRole('button', { name: /^From .* to / })
        .first()
        .click();
      await page.getByRole('table', { name: 'Ports' }).getByText('7946/tcp').waitFor();
    });

    it('a document shows where it is invalid, is planned and applied, and its drift is shown', async () => {
      const { system, cluster, perform, page, goto } = signed;
      const { nodes } = await system.graphql(
        '{ nodes(filter: { role: MANAGER }) { edges { node { id hostname } } } }',
      );
      const { id, hostname } = nodes.edges[0].node;
      const document = (value: string) =>
        `skepFleet: 1\ncluster: test\nnodes:\n  - host: ${hostname}\n    role: manager\n    labels: { checked: ${value} }\n`;
      await goto('/fleet');
      const text = page.getByRole('textbox', { name: 'Fleet document' });
      const plan = page.getByRole('button', { name: 'Show differences' });
      await text.fill('skepFleet: 1\nbad: yes');
      await plan.click();
      await page.getByRole('alert').first().waitFor();
      await text.fill(document('today'));
      await plan.click();
      await page.locator('[data-in-sync]').waitFor();
      await page.getByRole('button', { name: 'Apply', exact: true }).click();
      const dialog = page.getByRole('dialog');
      await confirmAction(dialog, 'Apply', 'as agreed');
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      await page.locator('[data-drift="0"]').waitFor();
      await perform('updateNodeLabels', { cluster, nodes: [id], set: [{ key: 'checked', value: 'not' }] });
      await page.locator('[data-drift="1"]').waitFor();
    });

    it('a stack file is planned on each edit and survives a page reload', async () => {
      const { page, goto } = signed;
      const file = (more = ''): string =>
        `services: {web: {image: "bb:1", deploy: {replicas: $COUNT${more}}}}`;
      await goto('/stacks');
      await page.getByText('No stacks yet').waitFor();
      await page.getByRole('link', { name: 'Deploy a stack' }).click();
      const name = page.getByRole('textbox', { name: 'Name' });
      const editor = page.getByRole('textbox', { name: 'Stack file' });
      await name.fill('shop');
      await fillStackFile(page, 'services: {web: {imag: bb:1}}');
      await page.locator('.cm-lint-marker-error').waitFor();
      await fillStackFile(page, file(', placement: {constraints: [node.labels.disk==ssd]}'));
      await page.getByLabel('COUNT').fill('2');
      await page.getByText('shop_web will not start').waitFor();
      await fillStackFile(page, file());
      await page.getByText('shop_web will not start').waitFor({ state: 'detached' });
      await page.locator('[data-step="shop_web"][data-action="CREATE"]').waitFor();
      await page.reload();
      await editor.getByText(file()).waitFor();
      expect(await name.inputValue()).toBe('shop');
    });

    it('a stack deploys with 10 MB of configs, and files above the limit are named', async () => {
      const { system, page, goto } = signed;
      const attach = (names: readonly string[], bytes: number): Promise<void> =>
        page
          .getByLabel('Add files')
          .setInputFiles(
            names.map((name) => ({ name, mimeType: 'text/plain', buffer: Buffer.alloc(bytes, name) })),
          );
      const names = Array.from({ length: 10 }, (_, index) => `c${index}`);
      await goto('/stacks');
      await page.getByRole('link', { name: 'Deploy a stack' }).click();
      await page.getByRole('textbox', { name: 'Name' }).fill('large');
      await fillStackFile(page, `configs: {${names.map((name) => `${name}: {file: ${name}}`).join(', ')}}`);
      await attach(names, 1_000_000);
      await page.getByRole('button', { name: 'Leave out c9' }).waitFor();
      await attach(['huge'], 9_000_000);
      await page.getByText(/the limit is 16777216\. The largest are huge \(9000000 bytes\)/).waitFor();
      await page.getByRole('button', { name: 'Leave out huge' }).click();
      await page.locator('[data-step="large_c9"][data-action="CREATE"]').waitFor();
      await page.getByRole('button', { name: 'Deploy', exact: true }).click();
      await confirmAction(page.getByRole('dialog'), 'Deploy', 'dashboards');
      const engine = createEngineApi(at(system.members, 0).host);
      const { Spec } = await until(async () => {
        const config = await engine.get('/configs/large_c9');
        return config.Spec ? config : null;
      }, 'the last config exists');
      expect(Buffer.from(Spec.Data, 'base64').equals(Buffer.alloc(1_000_000, 'c9'))).toBe(true);
    });

    it('maintenance starts, waits for approval, and is cancelled', async () => {
      const { page, goto } = signed;
      await goto('/nodes');
      const dialog = await chooseAction(page, 'Maintenance and checks', 'Start maintenance');
      await dialog.getByRole('button', { name: 'Workers', exact: true }).click();
      await dialog.getByLabel('Type test to confirm').fill('test');
      await dialog.locator('[type=submit]:not([aria-disabled])').waitFor();
      for (const consent of await getConsent(dialog).all()) await consent.check();
      await confirmAction(dialog, 'Start maintenance', 'a new kernel');
      await dialog.waitFor({ state: 'detached' });
      await page.locator('[data-phase=GO_AHEAD]').first().waitFor();
      await page
        .getByRole('button', { name: /^Continue with/ })
        .first()
        .click();
      expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
      await page.getByRole('button', { name: 'Stop', exact: true }).click();
      await confirmAction(dialog, 'Stop', 'not today');
      await dialog.waitFor({ state: 'detached' });
      await page.getByText('No maintenance is running').waitFor();
      expect(signed.faults).toEqual([]);
    });
  },
);
