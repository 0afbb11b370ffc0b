// The console creates a line that joins its hosts, and shows their joins and that they are ephemeral.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations, measureOverflow } from '../support/browser.ts';
import { startConsoleFixture } from '../support/console-fixture.ts';
import { queryDatabase } from '../support/database.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { startInProcessAgent } from '../support/in-process.ts';

it.skipIf(browserSkipReason)('a line joins machines, and a waiting or failed join says why', async () => {
  const { system, perform, page, goto, faults, stop } = await startConsoleFixture({ hosts: 1 });
  onTestFinished(stop);
  const manager = at(system.members, 0);
  const checkLayout = async (): Promise<void> => {
    expect(await findViolations(page)).toEqual([]);
    await page.setViewportSize({ width: 390, height: 844 });
    expect(await measureOverflow(page)).toBe(0);
    await page.setViewportSize({ width: 1360, height: 900 });
  };

  await goto('/nodes/add');
  await page.getByLabel('Number of machines').fill('5');
  expect(await page.getByLabel('Valid for').textContent()).not.toContain('1 year');
  await page.getByLabel('Join the cluster test').check();
  await page.getByRole('textbox', { name: /^Labels/ }).fill('pool=web, zone=b');
  await page.getByRole('button', { name: 'Paused' }).click();
  await page.getByRole('checkbox', { name: /^Ephemeral/ }).check();
  await page.getByLabel('Minutes until removal').fill('600');
  await page.getByLabel('Valid for').selectOption('1 year');
  await checkLayout();
  await page.getByRole('button', { name: 'Create install command' }).click();
  const enrolment = /SKEP_ENROL=(\S+)/.exec(await page.getByLabel('install command').inputValue())?.[1] ?? '';
  const boot = async (): Promise<string> => {
    const host = await system.machines.addHost();
    const { dir, server, machines } = system;
    const options = { dir, host, server: server.agentUrl, enrolment, clock: machines.clock };
    onTestFinished((await startInProcessAgent(options)).end);
    return host.hostname;
  };

  await manager.agent.stop();
  const first = await boot();
  await page.getByText(new RegExp(`${first}: Waiting to join. Cause: .+ Skep keeps trying`)).waitFor();
  await checkLayout();
  await manager.agent.start();
  await page.getByText(`${first} is in test`).waitFor();
  expect((await createEngineApi(manager.host).nodes())[first]?.Spec).toMatchObject({
    Availability: 'pause',
    Labels: { pool: 'web', zone: 'b' },
  });

  await manager.agent.stop();
  const second = await boot();
  await goto('/nodes');
  const getRow = (name: string) => page.getByRole('row').filter({ has: page.getByRole('link', { name }) });
  await getRow(first).getByText('ephemeral').waitFor();
  await getRow(second).getByText('Waiting to join').waitFor();
  const lines = page.getByRole('table', { name: 'Install commands' });
  await lines.getByText('Joins test, paused, ephemeral (10 h), with pool=web zone=b').waitFor();
  await lines.getByText(/In 36\d days/).waitFor();
  await checkLayout();

  await perform('revokeEnrolment', { id: enrolment.slice('skep_enr_'.length, enrolment.indexOf('.')) });
  await getRow(second).getByText('Join failed').waitFor();
  await page.getByRole('link', { name: second }).click();
  await page.getByText('the install command was revoked').first().waitFor();
  await checkLayout();
  expect(faults).toEqual([]);
});

it.skipIf(browserSkipReason)('confirms an install command that a restore has suspended', async () => {
  const { system, perform, page, goto, faults, stop } = await startConsoleFixture({ hosts: 1 });
  onTestFinished(stop);
  await perform('createEnrolment', { name: 'pool', minutes: 6_000 });
  await system.server.stop();
  await queryDatabase(system.dir, 'UPDATE "Enrolment" SET "suspendedAt" = "createdAt"');
  await system.server.start();

  await goto('/nodes');
  const lines = page.getByRole('table', { name: 'Install commands' });
  await lines.getByText('Suspended').waitFor();
  expect(await findViolations(page)).toEqual([]);
  await page.setViewportSize({ width: 390, height: 844 });
  expect(await measureOverflow(page)).toBe(0);
  await lines.getByRole('button', { name: 'Confirm the install command pool' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Confirm' }).click();
  await lines.getByText('Suspended').waitFor({ state: 'detached' });
  expect(await system.graphql('{ enrolments(onlyOpen: true) { state } }')).toEqual({
    enrolments: [{ state: 'OPEN' }],
  });
  expect(faults).toEqual([]);
});
