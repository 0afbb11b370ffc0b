// The console replaces a machine from the problem that suggests it.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { startConsoleFixture } from '../support/console-fixture.ts';
import { createEngineApi } from '../support/engine-api.ts';

it.skipIf(browserSkipReason)('shows where the new host comes from, and replaces the old one', async () => {
  const { system, cluster, perform, page, faults, stop } = await startConsoleFixture({ hosts: 2 });
  onTestFinished(stop);
  const old = at(system.members, 1);
  const { hostname, address } = old.host;
  await perform('updateNodeLabels', { cluster, nodes: [hostname], set: [{ key: 'tier', value: 'db' }] });
  await system.enrol(await system.replaceMachine(old));

  await page.getByRole('button', { name: 'Replace', exact: true }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByText(new RegExp(`${address}.* install command [0-9a-f]{12} of first admin`)).waitFor();
  await dialog.getByText('labels (tier=db)').waitFor();
  expect(await findViolations(page)).toEqual([]);
  await confirmAction(dialog, 'Replace', 'new disk');
  expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
  expect((await createEngineApi(at(system.members, 0).host).nodes())[hostname]).toMatchObject({
    Spec: { Availability: 'active', Labels: { tier: 'db' } },
    Status: { State: 'ready' },
  });
  expect(faults).toEqual([]);
});
