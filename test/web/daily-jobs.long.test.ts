// Volumes, configs and Activity in the console. full-disk.long.real.test.ts covers disks and containers.
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { chooseAction, confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { gracefulCommand } from '../support/services.ts';
import { until } from '../support/until.ts';

const untaggedImage = `sha256:${'1'.repeat(64)}`;

describe.skipIf(browserSkipReason)(`daily jobs (SIMULATED engines)${browserSkipReason ?? ''}`, () => {
  let fixture: ConsoleFixture;
  const hostname = (index: number): string => at(fixture.system.members, index).host.hostname;
  const getDisk = (index: number) => at(fixture.system.machines.world?.engines() ?? [], index).disk;
  const findRows = (text: string | RegExp) =>
    fixture.page.locator('.history summary').filter({ hasText: text });
  const perform = async (mutation: string, input: object) => {
    const operation = await fixture.perform(mutation, { cluster: fixture.cluster, ...input });
    expect(operation).toMatchObject({ failure: null, state: 'SUCCEEDED' });
    return operation;
  };

  beforeAll(async () => {
    fixture = await startConsoleFixture({ hosts: 3 });
    await perform('createConfig', { name: 'site', value: 'a = 1\r\nb = 2\r\n' });
    await perform('createService', {
      name: 'db',
      image: 'bb:1',
      configs: [{ ref: 'site' }],
      mounts: [{ type: 'VOLUME', source: 'data', target: '/data' }],
      constraints: [`node.hostname==${hostname(1)}`],
    });
    getDisk(1)
      .volumes.set('data', { bytes: 5 * 2 ** 20 })
      .set('dump', { bytes: 2 ** 30 });
  });
  afterEach(() => expect(fixture.faults).toEqual([]));
  afterAll(() => fixture?.stop());

  it('lists volumes and removes only the chosen one', async () => {
    const { page, goto } = fixture;
    getDisk(1).images.set(untaggedImage, { tags: [], digests: [], bytes: 1 });
    await goto('/volumes');
    await page.getByRole('row', { name: `data ${hostname(1)} 5.0 MiB db` }).waitFor();
    const dialog = await chooseAction(page, `Actions for dump on ${hostname(1)}`, 'Remove');
    await dialog.getByText('The volume dump, with its data').waitFor();
    await dialog.getByLabel('Type dump to confirm').fill('dump');
    expect(await findViolations(page)).toEqual([]);
    await confirmAction(dialog, 'Remove', '');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    await page.getByRole('row', { name: /^dump/ }).waitFor({ state: 'detached' });
    expect([...getDisk(1).volumes.keys()]).toEqual(['data']);
    expect(getDisk(1).images.has(untaggedImage)).toBe(true);
    await goto('/activity?text=dump');
    await findRows(`Removed the volume dump from ${hostname(1)}`).waitFor();
  });

  it('keeps the outcome of a removal while other operations cause refetches', async () => {
    const { page, goto } = fixture;
    getDisk(1).volumes.set('cache', { bytes: 1 });
    await goto('/volumes');
    const dialog = await chooseAction(page, `Actions for cache on ${hostname(1)}`, 'Remove');
    await dialog.getByLabel('Type cache to confirm').fill('cache');
    // Another operation starts during each read of this one, so a refetch is pending when it has ended.
    const requestedIds = new Set<string>();
    await page.route('**/graphql', async (route) => {
      const { query, variables } = route.request().postDataJSON();
      if (query.includes('query OperationProgress')) {
        requestedIds.add(variables.id);
        await fixture.perform('createEnrolment', {});
      }
      await route.continue();
    });
    onTestFinished(() => page.unrouteAll({ behavior: 'wait' }));
    await confirmAction(dialog, 'Remove', '');
    await page.getByRole('row', { name: /^cache/ }).waitFor({ state: 'detached' });
    // Only a message about a success closes by itself.
    await page.locator('.toast').waitFor({ state: 'detached' });
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    expect([...requestedIds]).toEqual([expect.stringMatching(/^[\da-f-]{36}$/)]);
  });

  it('asks before it deletes the volume of a service, and stays open if that is refused', async () => {
    const { page, goto } = fixture;
    getDisk(2).volumes.set('data', { bytes: 1 });
    await goto('/volumes');
    const dialog = await chooseAction(page, `Actions for data on ${hostname(2)}`, 'Remove');
    await dialog.getByRole('checkbox', { name: /^Delete this data/ }).check();
    await dialog.getByLabel('Type data to confirm').fill('data');
    getDisk(2).volumes.delete('data');
    await confirmAction(dialog, 'Remove', '');
    await dialog.getByText(`No unused volume data on ${hostname(2)}`).waitFor();
  });

  it('prunes only what its dialog lists', async () => {
    const { page, goto, system } = fixture;
    const lateImage = `sha256:${'2'.repeat(64)}`;
    await goto(`/nodes/${at(system.members, 1).hostId}?do=disk`);
    await page.getByRole('region', { name: 'Disk usage' }).getByRole('button', { name: 'Prune…' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('1 image').waitFor();
    getDisk(1).images.set(lateImage, { tags: [], digests: [], bytes: 1 });
    await confirmAction(dialog, 'Prune', '');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    expect([untaggedImage, lateImage].map((id) => getDisk(1).images.has(id))).toEqual([false, true]);
  });

  it('edits a config without a reason, and keeps its line breaks', async () => {
    const { page, goto, system } = fixture;
    await goto('/secrets');
    const dialog = await chooseAction(page, 'Actions for site', 'Show the content');
    expect(await dialog.getByLabel('Content').inputValue()).toBe('a = 1\nb = 2\n');
    expect(await findViolations(page)).toEqual([]);
    await dialog.getByRole('button', { name: 'Edit' }).click();
    await dialog.getByText('Restarts the tasks of db.').waitFor();
    await dialog.getByLabel('Content').fill('a = 1\nb = 3\n');
    await dialog.getByText('Line breaks are part of it. 14 B').waitFor();
    await confirmAction(dialog, 'Save', '');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    const engine = createEngineApi(at(system.members, 0).host);
    const [{ ConfigID }] = (await engine.get('/services/db')).Spec.TaskTemplate.ContainerSpec.Configs;
    expect(atob((await engine.get(`/configs/${ConfigID}`)).Spec.Data)).toBe('a = 1\r\nb = 3\r\n');
    await goto('/activity');
    await findRows('Switched db to the new config site-v2').waitFor();
  });

  it('keeps the text of an edit that another one has overtaken', async () => {
    const { page, goto } = fixture;
    await goto('/secrets');
    const dialog = await chooseAction(page, 'Actions for site-v2', 'Edit');
    await dialog.getByLabel('Content').fill('mine');
    await dialog.getByRole('button', { name: 'Save', exact: true }).click({ trial: true });
    await perform('rotateConfig', { config: 'site-v2', value: 'theirs' });
    await confirmAction(dialog, 'Save', '');
    await dialog.getByText('It was switched to site-v3').waitFor();
    expect(await dialog.getByLabel('Content').inputValue()).toBe('mine');
  });

  it('names a service that began to use a config while it was edited', async () => {
    const { page, goto } = fixture;
    await goto('/secrets');
    const dialog = await chooseAction(page, 'Actions for site-v3', 'Edit');
    await dialog.getByLabel('Content').fill('newer');
    await perform('createService', { name: 'late', image: 'bb:1', configs: [{ ref: 'site-v3' }] });
    await confirmAction(dialog, 'Save', '');
    await page.locator('.toast').getByText('but late is not updated and still uses site-v3').waitFor();
    await perform('removeService', { service: 'late' });
    await page.setViewportSize({ width: 390, height: 800 });
    await page.getByText('replaces site-v3').waitFor({ state: 'attached' });
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
    await page.setViewportSize({ width: 1400, height: 900 });
  });

  it('leads to the service that fails with an edited config', async () => {
    const { page, goto } = fixture;
    await perform('createConfig', { name: 'picky', value: 'first' });
    const command = ['sh', '-c', `grep -q spoilt /picky && exit 1; ${gracefulCommand[2]}`];
    await perform('createService', { name: 'solo', image: 'bb:1', command, configs: [{ ref: 'picky' }] });
    await goto('/secrets');
    const dialog = await chooseAction(page, 'Actions for picky', 'Edit');
    await dialog.getByLabel('Content').fill('spoilt');
    await confirmAction(dialog, 'Save', '');
    const toast = page.locator('.toast [data-operation=FAILED]');
    expect(await toast.innerText()).toMatch(
      /^Could not switch solo to the new config picky-v2: the update of solo/,
    );
    await toast.getByRole('link', { name: 'Open solo' }).click();
    await page.getByRole('heading', { name: 'solo', level: 1 }).waitFor();
    await perform('removeService', { service: 'solo' });
  });

  it('says in the history of a stack that changes were saved before a deployment', async () => {
    const { page, goto, cluster } = fixture;
    const files = [{ name: 'shop.yml', content: 'services: {api: {image: "bb:1"}}' }];
    await perform('deployStack', { stack: 'shop', files });
    await perform('scaleService', { services: [{ service: 'shop_api', replicas: 2 }] });
    await perform('deployStack', { stack: 'shop', files });
    await goto(`/stacks/${cluster}/shop?tab=history`);
    await page.getByRole('row', { name: /^2 .*Saved the changes since the last deployment/ }).waitFor();
  });

  it('folds the steps of the objects that a deployment left unchanged', async () => {
    const { page, goto } = fixture;
    const deploy = (content: string) =>
      perform('deployStack', { stack: 'blog', files: [{ name: 'blog.yml', content }] });
    await deploy('services: {api: {image: "bb:1"}}');
    const { id } = await deploy('services: {api: {image: "bb:1"}, web: {image: "bb:1"}}');
    await goto(`/activity/${id}`);
    await page.getByText('Wait for tasks: blog_web').waitFor();
    const unchanged = page.getByText('Send to Docker: blog_api');
    expect(await unchanged.isVisible()).toBe(false);
    await page.getByText('3 steps for 2 unchanged objects').click();
    await unchanged.waitFor();
    await perform('removeStack', { stack: 'blog' });
  });

  it('names a rollback, and shows an undo as one row that cannot be imitated', async () => {
    const { goto } = fixture;
    await perform('updateService', { service: 'db', image: 'bb:2' });
    await perform('rollbackService', { service: 'db' });
    const nodes = [hostname(2)];
    const { id } = await perform('setNodeAvailability', { nodes, availability: 'PAUSE' });
    const undo = await fixture.perform('undoOperation', { id, reason: 'by mistake' });
    const imitation = { reason: `undo ${undo.id}`, idempotencyKey: `${undo.id}:7` };
    await perform('updateNodeLabels', { nodes, set: [{ key: 'sly', value: 'yes' }], ...imitation });
    await goto('/activity');
    await findRows('Rolled back db image bb:2 → bb:1').waitFor();
    await findRows('Added the label sly=yes').waitFor();
    expect(await findRows('by mistake').allInnerTexts()).toEqual([expect.stringContaining('Undid')]);
    await findRows('by mistake').click();
    await fixture.page.locator('.history details[open]').getByText('Availability: pause → active').waitFor();
  });

  it('says that undoing a drain moves no task back', async () => {
    const { id } = await perform('drainNodes', { nodes: [hostname(2)] });
    await fixture.goto(`/activity/${id}`);
    await fixture.page.getByRole('button', { name: 'Undo this' }).click();
    const dialog = fixture.page.getByRole('dialog');
    await dialog.getByText('is active again; tasks that left it do not move back').waitFor();
    await confirmAction(dialog, 'Undo', '');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
  });

  it('shows an outage in Activity, Volumes and the logs, and its end', async () => {
    const { page, goto, system } = fixture;
    const { host } = at(system.members, 2);
    await perform('createService', { name: 'web', image: 'bb:1', mode: 'GLOBAL' });
    await goto(`/services/${fixture.cluster}/web?tab=logs`);
    await page.getByText('Following').waitFor();
    const member = at(system.members, 2);
    const notice = page.locator('.warning').filter({ hasText: hostname(2) });
    await member.agent.stop();
    await notice.first().waitFor();
    await member.agent.start();
    await until(async () => (await notice.count()) === 0, 'the notice is gone');

    await host.powerOff();
    await goto('/activity');
    await findRows(`${hostname(2)} has been down for`).waitFor();
    await goto('/volumes');
    await page.getByText(`The volumes on ${hostname(2)} could not be read`).waitFor();
    await host.start();
    await goto('/');
    await page
      .locator('.lately')
      .getByText(`${hostname(2)} was down for`)
      .waitFor();
  });

  it('filters by day, and shows the time of rows from other days', async () => {
    const { page, goto, system } = fixture;
    const today = system.now().toLocaleDateString('sv-SE');
    await page.clock.setFixedTime(Date.now() + 7 * 86_400_000);
    await goto('/activity');
    expect(await findRows('was down for').locator('time').innerText()).toMatch(/^\d\d:\d\d$/);
    await page.getByLabel('Until').fill('2020-01-01');
    await page.getByText('Nothing matches').waitFor();
    await page.getByLabel('Until').fill(today);
    await findRows('was down for').waitFor();
    await findRows('Rolled back').waitFor();
    await page.getByLabel('From').fill('2999-01-01');
    await page.getByText('Nothing matches').waitFor();
    await page.getByLabel('Until').fill('');
    await page.getByText('Nothing matches').waitFor();
  });
});
