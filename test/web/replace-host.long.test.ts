// The console replaces a machine from the problem that suggests it.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason } from '../support/browser.ts';
import { chooseProblemStep, confirmAction, getConsent, waitForOutcome } from '../support/console-actions.ts';
import { startConsoleFixture } from '../support/console-fixture.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { expectConciseDialog } from '../support/node-dialog-checks.ts';
import { createService } from '../support/services.ts';
import { until } from '../support/until.ts';

it.skipIf(browserSkipReason)('shows where the new host comes from, and replaces the old one', async () => {
  const { system, cluster, perform, page, faults, stop } = await startConsoleFixture({ hosts: 2 });
  onTestFinished(stop);
  const old = at(system.members, 1);
  const { hostname, address } = old.host;
  await perform('updateNodeLabels', { cluster, nodes: [hostname], set: [{ key: 'tier', value: 'db' }] });
  // Simulated tasks create no volumes.
  at(system.machines.world?.engines() ?? [], 1).disk.volumes.set('rows', { bytes: 1_000 });
  const manager = at(system.members, 0).host;
  await createService(manager, {
    name: 'db',
    container: { Mounts: [{ Type: 'volume', Source: 'rows', Target: '/data' }] },
    template: { Placement: { Constraints: ['node.labels.tier==db'] } },
  });
  const query = `{ service(cluster: "${cluster}", id: "db") { data { source } } }`;
  await until(async () => (await system.graphql(query)).service?.data.length > 0, 'Skep knows the data');
  await system.enrol(await system.replaceMachine(old));

  await page
    .locator('[data-problem=HOST_REPLACED]')
    .getByRole('button', { name: 'Replace', exact: true })
    .click();
  const dialog = page.getByRole('dialog');
  await dialog.getByText(new RegExp(`${address}.* install command [0-9a-f]{12} of first admin`)).waitFor();
  await dialog.getByText('labels (tier=db)').waitFor();
  await dialog.getByText('It takes no tasks until you activate it.').waitFor();
  await dialog.getByText(`the volume rows from the old ${hostname}`).waitFor();
  await expectConciseDialog(dialog, ['db'], ['volume rows']);
  await dialog.getByLabel('Replace it without its data').check();
  await confirmAction(dialog, 'Replace', 'new disk');
  expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
  const readNode = async () => (await createEngineApi(manager).nodes())[hostname];
  expect(await readNode()).toMatchObject({ Spec: { Availability: 'drain' } });

  await chooseProblemStep(page.locator('[data-problem=REPLACEMENT_WITHOUT_DATA]'), 'Accept and activate');
  await getConsent(dialog).check();
  await confirmAction(dialog, 'Accept and activate', 'restored');
  await until(async () => (await readNode())?.Spec.Availability === 'active', 'the node is active');
  expect(await readNode()).toMatchObject({
    Spec: { Availability: 'active', Labels: { tier: 'db' } },
    Status: { State: 'ready' },
  });
  expect(faults).toEqual([]);
});

it.skipIf(browserSkipReason)('tells a copy from its original, and an old node from the new one', async () => {
  const { system, perform, page, goto, faults, stop } = await startConsoleFixture({ hosts: 2 });
  onTestFinished(stop);
  const original = at(system.members, 1);
  const copy = await system.enrol(await system.machines.addHost());
  const names = [original, copy].map(({ host }) => host.hostname);
  const engine = createEngineApi(original.host);
  const oldId: string = (await engine.get('/info')).Swarm.NodeID;
  await copy.host.cloneFrom(original.host);
  await goto('/nodes');
  for (const name of names)
    await page.getByRole('row').filter({ hasText: name }).getByText('Shares its node').waitFor();
  await goto('/');
  const problem = page
    .locator('[data-problem]')
    .filter({ has: page.getByRole('button', { name: /from the swarm$/ }) });
  await problem.getByRole('button', { name: /^Other steps/ }).click();
  for (const name of names)
    await problem.locator('button').getByText(`Remove ${name} from the swarm`, { exact: true }).waitFor();
  const leave = await perform('leaveSwarm', { hosts: [copy.hostId] });
  expect(leave.failure).toBeNull();

  await engine.post('/swarm/leave');
  await until(
    async () =>
      (await perform('joinHosts', { hosts: [{ host: original.hostId }] })).state === 'SUCCEEDED' &&
      (await engine.get('/info')).Swarm.NodeID !== '',
    'the host has joined again',
  );
  await perform('renameHost', { id: original.hostId, name: 'mail' });
  await until(
    async () => (await system.graphql(`{ node(ref: "${oldId}") { isSuperseded } }`)).node.isSuperseded,
    'the old node is Down',
  );
  await goto('/');
  const table = page.getByRole('table', { name: 'Load by node' });
  await table.getByText('Old node').waitFor();
  await table.getByText('mail').waitFor();
  await goto(`/nodes/${oldId}`);
  await page.getByText('Old node', { exact: true }).waitFor();
  expect(await page.getByText(/How to get it back|Start maintenance/).count()).toBe(0);
  expect(faults).toEqual([]);
});
