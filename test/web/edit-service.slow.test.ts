// Editing a service in the console changes what was typed, and nothing that Docker or others chose meanwhile.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason } from '../support/browser.ts';
import { confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { callDocker } from '../support/docker.ts';
import { createService } from '../support/services.ts';

describe.skipIf(browserSkipReason)(`editing a service (SIMULATED engines)${browserSkipReason ?? ''}`, () => {
  let signed: ConsoleFixture;

  const specOf = async (name: string): Promise<any> =>
    (await callDocker<any>(at(signed.system.members, 0).host, 'GET', `/services/${name}`)).Spec;

  beforeAll(async () => {
    signed = await startConsoleFixture({ hosts: 1 });
    await signed.perform('createService', {
      cluster: signed.cluster,
      name: 'web',
      image: 'busybox',
      args: ['sleep', '1d'],
      ports: [{ target: 80 }],
    });
  });
  afterAll(() => signed?.stop());

  it('leaves a port to Docker when another one is added', async () => {
    const { page, goto, cluster } = signed;
    await goto(`/services/${cluster}/web`);
    await page.getByText(/on port 3\d{4}/).waitFor();
    await page.getByRole('button', { name: 'Edit', exact: true }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('Network', { exact: true }).click();
    const ports = dialog.getByLabel('Published ports');
    expect(await ports.inputValue()).toBe('80');
    await ports.fill('80\n8443:443');
    await confirmAction(dialog, 'Apply', 'TLS');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    const { Ports } = (await specOf('web')).EndpointSpec;
    expect(Ports.map(({ PublishedPort = null, TargetPort }: any) => [PublishedPort, TargetPort])).toEqual([
      [null, 80],
      [8443, 443],
    ]);
  });

  it('shows a periodic service as such, and not as a missing task', async () => {
    const { page, goto, cluster, system } = signed;
    const template = { RestartPolicy: { Condition: 'any', Delay: 86_400e9 } };
    await createService(at(system.members, 0).host, { name: 'cleanup', command: ['echo', 'done'], template });
    await goto(`/services/${cluster}/cleanup?tab=configuration`);
    await page.getByText(/^Periodic, next run /).waitFor();
    await page.getByText(/periodic \(it /i).waitFor();
    await goto('/services');
    await page.getByRole('row', { name: /cleanup periodic Waiting for its next run/ }).waitFor();
    await page.getByText('2 services, 1 task is running.').waitFor();
  });

  it('preserves a concurrent change made while the dialog is open', async () => {
    const { page, goto, cluster, perform } = signed;
    const change = (input: object) => perform('updateService', { cluster, service: 'web', ...input });
    await change({ setEnv: ['A', 'B'].map((name) => ({ name, value: 'old' })) });
    await goto(`/services/${cluster}/web`);
    await page.getByRole('button', { name: 'Edit', exact: true }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Value of A').fill('mine');
    await change({ setEnv: ['B', 'C'].map((name) => ({ name, value: 'theirs' })) });
    await dialog.getByLabel('Value of C').waitFor();
    await confirmAction(dialog, 'Apply', 'A alone');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    const { Env } = (await specOf('web')).TaskTemplate.ContainerSpec;
    expect(Env.toSorted()).toEqual(['A=mine', 'B=theirs', 'C=theirs']);
  });
});
