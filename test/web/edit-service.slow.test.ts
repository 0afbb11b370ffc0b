// Editing a service in the console changes what was typed, and nothing that Docker or others chose meanwhile.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { whyNoBrowser } from '../support/browser.ts';
import { confirmAct, outcomeOf } from '../support/console-acts.ts';
import { type Signed, signedIn } from '../support/console-visit.ts';
import { callDocker } from '../support/docker.ts';

describe.skipIf(whyNoBrowser)(`editing a service (SIMULATED engines)${whyNoBrowser ?? ''}`, () => {
  let signed: Signed;

  const specOf = async (name: string): Promise<any> =>
    (await callDocker<any>(at(signed.system.members, 0).host, 'GET', `/services/${name}`)).Spec;

  beforeAll(async () => {
    signed = await signedIn({ hosts: 1 });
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
    const { page, go, cluster } = signed;
    await go(`/services/${cluster}/web`);
    await page.getByText(/on port 3\d{4}/).waitFor();
    await page.getByRole('button', { name: 'Edit', exact: true }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('Network', { exact: true }).click();
    const ports = dialog.getByLabel('Published ports');
    expect(await ports.inputValue()).toBe('80');
    await ports.fill('80\n8443:443');
    await confirmAct(dialog, 'Apply', 'TLS');
    expect(await outcomeOf(dialog)).toBe('SUCCEEDED');
    const { Ports } = (await specOf('web')).EndpointSpec;
    expect(Ports.map(({ PublishedPort = null, TargetPort }: any) => [PublishedPort, TargetPort])).toEqual([
      [null, 80],
      [8443, 443],
    ]);
  });

  it('keeps what somebody else changes while the dialog is open', async () => {
    const { page, go, cluster, perform } = signed;
    const change = (input: object) => perform('updateService', { cluster, service: 'web', ...input });
    await change({ setEnv: ['A', 'B'].map((name) => ({ name, value: 'old' })) });
    await go(`/services/${cluster}/web`);
    await page.getByRole('button', { name: 'Edit', exact: true }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Value of A').fill('mine');
    await change({ setEnv: ['B', 'C'].map((name) => ({ name, value: 'theirs' })) });
    await dialog.getByLabel('Value of C').waitFor();
    await confirmAct(dialog, 'Apply', 'A alone');
    expect(await outcomeOf(dialog)).toBe('SUCCEEDED');
    const { Env } = (await specOf('web')).TaskTemplate.ContainerSpec;
    expect(Env.toSorted()).toEqual(['A=mine', 'B=theirs', 'C=theirs']);
  });
});
