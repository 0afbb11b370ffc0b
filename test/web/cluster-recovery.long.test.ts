// The console brings back locked managers, a worker with an expired certificate, and a lost quorum, and follows a rebuild.
import type { Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { chooseAction, confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { createPerform } from '../support/perform.ts';
import { job, service } from '../support/stack-system.ts';
import { until } from '../support/until.ts';
import { waitForProblem } from '../support/wait-for-problem.ts';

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
    await dialog.getByText('If too few managers come back').click();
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

  it('shows the stored unlock key while the only manager is locked', async () => {
    const { perform, cluster, system } = fixture;
    const { key: adminKey } = (await perform('createApiKey', { name: 'admin', role: 'ADMIN' })).payload;
    await createPerform(system.server.url, adminKey)('updateCluster', { cluster, autolock: true });
    await getHost(0).stop();
    await getHost(0).start();
    await waitForProblem(system, 'MANAGER_LOCKED');
    const dialog = await openStep('Show unlock key');
    await dialog.getByRole('button', { name: 'Show the key' }).click();
    await dialog.getByText('No manager could confirm this key').waitFor();
    const unlockKey = await dialog.getByRole('textbox', { name: 'unlock key' }).inputValue();
    const hosts = system.members.slice(0, 1).map(({ hostId }) => hostId);
    expect(await perform('unlockHosts', { hosts, unlockKey })).toMatchObject({ state: 'SUCCEEDED' });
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

  it('follows a rebuild to the new cluster, and forgets the old one', async () => {
    const { perform, cluster, system, page, goto } = fixture;
    const content = JSON.stringify({ services: { web: service('1'), migrate: job('exit 0') } });
    expect(
      await perform('deployStack', {
        cluster,
        stack: 'shop',
        files: [{ name: 'stack.yml', content }],
        resolveImage: 'NEVER',
      }),
    ).toMatchObject({ failure: null });
    await goto(`/services?cluster=${cluster}`);
    await page.getByRole('heading', { name: 'Services', level: 1 }).waitFor();
    await at(system.members, 0).agent.stop();
    await getHost(0).powerOff();
    const { hostId, host } = await system.enrol(await system.machines.addHost());
    await perform('initCluster', { host: hostId, name: 'next', advertiseAddr: host.address });
    const { id } = (await system.graphql('{ cluster(id: "next") { id } }')).cluster;
    const poweredOff = [0, 1].map((index) => getHost(index).hostname);
    await until(async () => {
      const operation = await perform('rebuildCluster', { cluster, into: id, confirm: 'test', poweredOff });
      return expect(operation).toMatchObject({ failure: null, state: 'SUCCEEDED' }) ?? true;
    }, 'it is rebuilt');
    await page.waitForURL(`**/services?cluster=${id}`);
    await goto(`/deploy/${cluster}`);
    await page.waitForURL(`**/deploy/${id}`);
    await goto(`/stacks/${id}/shop`);
    await page
      .locator('[data-problem=REBUILD_UNFINISHED]')
      .getByText('did not create shop_migrate')
      .waitFor();

    await goto('/');
    await page.getByText('Rebuilt as test', { exact: true }).waitFor();
    await page.getByText('1 of 1 up').waitFor();
    expect(await page.getByRole('heading', { level: 1 }).innerText()).not.toBe('State unknown');
    expect(await findViolations(page)).toEqual([]);
    await page.getByRole('button', { name: 'Actions for test-lost' }).click();
    expect(await page.getByRole('menuitem').allInnerTexts()).toEqual(['Forget']);
    await page.keyboard.press('Escape');
    const dialog = await chooseAction(page, 'Actions for test-lost', 'Forget');
    await confirmAction(dialog, 'Forget', '');
    await page.getByText('Rebuilt as test', { exact: true }).waitFor({ state: 'detached' });
  });

  it('shows the state of backups on Overview and in Settings', async () => {
    const { page, goto } = fixture;
    await goto('/settings');
    await page.getByText('Skep’s own data has no backup. No backups are scheduled.').waitFor();
    await goto('/');
    await page.getByRole('heading', { name: 'The server has no backup' }).waitFor();
    expect(await page.getByText('has no backup').count()).toBe(1);
  });
});
