// The console brings back locked managers, a worker with an expired certificate, and a lost quorum.
import type { Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { until } from '../support/until.ts';

describe.skipIf(browserSkipReason)(`cluster recovery (SIMULATED engines)${browserSkipReason ?? ''}`, () => {
  let fixture: ConsoleFixture;

  const getHost = (index: number) => at(fixture.system.members, index).host;
  const readSwarm = async (index: number) => (await createEngineApi(getHost(index)).get('/info')).Swarm;
  const openStep = async (name: string): Promise<Locator> => {
    await fixture.goto('/');
    await fixture.page.getByRole('button', { name, exact: true }).first().click();
    return fixture.page.getByRole('dialog');
  };

  beforeAll(async () => {
    fixture = await startConsoleFixture({ hosts: 2 });
  });
  afterEach(() => expect(fixture.faults).toEqual([]));
  afterAll(() => fixture?.stop());

  it('lets a worker with an expired certificate leave and join again', async () => {
    at(fixture.system.machines.world?.engines() ?? [], 1).expireCertificate();
    const dialog = await openStep('Leave swarm');
    await dialog.getByLabel('to confirm').fill(getHost(1).hostname);
    await confirmAction(dialog, 'Leave swarm', '');
    await fixture.page.getByRole('button', { name: 'Join test' }).click();
    await confirmAction(dialog, 'Join swarm', '');
    await until(async () => (await readSwarm(1)).LocalNodeState === 'active', 'it has joined');
  });

  it('shows the unlock key, and unlocks the only manager with it', async () => {
    const { perform, cluster, page } = fixture;
    await perform('updateCluster', { cluster, autolock: true });
    const dialog = await openStep('Show unlock key');
    await dialog.getByRole('button', { name: 'Show the key' }).click();
    const key = await dialog.getByRole('textbox', { name: 'unlock key' }).inputValue();
    await getHost(0).stop();
    await openStep('Show recovery steps');
    await dialog.getByText('If no manager comes back').click();
    await dialog.getByRole('heading', { name: 'rebuild it in a new swarm' }).waitFor();
    expect(await findViolations(page)).toEqual([]);
    await getHost(0).start();
    await dialog.getByRole('button', { name: 'Unlock' }).click();
    await dialog.getByLabel('Unlock key').fill(key);
    await confirmAction(dialog, 'Unlock', '');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    await until(
      async () => (await perform('updateCluster', { cluster, autolock: false })).state === 'SUCCEEDED',
      'autolock is off',
    );
  });

  it('recovers from the remaining manager', async () => {
    const { perform, cluster } = fixture;
    const promoted = await perform('promoteNodes', { cluster, nodes: [(await readSwarm(1)).NodeID] });
    expect(promoted).toMatchObject({ state: 'SUCCEEDED' });
    await getHost(1).stop();
    const dialog = await openStep('Show recovery steps');
    await dialog.getByRole('button', { name: `Recover from ${getHost(0).hostname}` }).click();
    await dialog.getByLabel('to confirm').fill('test');
    await dialog.getByRole('checkbox').check();
    await confirmAction(dialog, 'Recover', 'its disk died');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
  });
});
