// What the console says when Skep refuses a change, when input is missing, and when a result has a warning.
import type { Locator } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { confirmAction, fillStackFile, getConsent, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { gracefulCommand } from '../support/services.ts';

describe.skipIf(browserSkipReason)(`refusals and warnings in the console${browserSkipReason ?? ''}`, () => {
  let fixture: ConsoleFixture;
  let node: { id: string; hostname: string };

  const perform = async (mutation: string, input: object): Promise<void> =>
    expect(await fixture.perform(mutation, { cluster: fixture.cluster, ...input })).toMatchObject({
      failure: null,
    });
  const toStackFile = (services: Record<string, object>): string =>
    JSON.stringify({
      services: Object.fromEntries(
        Object.entries(services).map(([name, deploy]) => [
          name,
          {
            image: 'bb:1',
            entrypoint: gracefulCommand,
            deploy: { update_config: { monitor: '10ms' }, ...deploy },
          },
        ]),
      ),
    });
  const getDialog = (name: string): Locator => fixture.page.getByRole('dialog', { name });

  beforeAll(async () => {
    fixture = await startConsoleFixture({ hosts: 3 });
    const { hostname } = at(fixture.system.members, 2).host;
    ({ node } = await fixture.system.graphql(`{ node(ref: "${hostname}") { id hostname } }`));
    await perform('updateNodeLabels', { nodes: [node.id], set: [{ key: 'ssd', value: 'yes' }] });
    const content = toStackFile({ web: { replicas: 3 } });
    await perform('deployStack', { stack: 'site', files: [{ name: 'stack.yml', content }] });
    const pinned = toStackFile({ db: { placement: { constraints: ['node.labels.ssd==yes'] } } });
    await perform('deployStack', { stack: 'blog', files: [{ name: 'stack.yml', content: pinned }] });
    await perform('updateCluster', { protection: 'FULL' });
  });
  afterAll(() => fixture?.stop());

  it('leads with the refusal, ends with the override, and takes the reason to the safe action', async () => {
    await fixture.goto(`/nodes/${node.id}?do=drain`);
    const dialog = getDialog(`Drain ${node.hostname}?`);
    await dialog.getByText('1 task moves. 1 service fits nowhere else.', { exact: true }).waitFor();
    await confirmAction(dialog, 'Drain', 'replace the fan');
    await dialog.locator('.foot').getByText('Skep refuses this.').waitFor();
    expect(await dialog.innerText()).toMatch(
      /Skep refuses this because blog_db stops and stays down\..*Start maintenance.*task moves.*Reason.*Override: /s,
    );
    expect(await getConsent(dialog).isChecked()).toBe(false);
    expect(await findViolations(fixture.page)).toEqual([]);

    await dialog.getByRole('button', { name: 'Start maintenance' }).click();
    const reason = getDialog(`Start maintenance of ${node.hostname}?`).getByRole('textbox', {
      name: 'Reason',
    });
    expect(await reason.inputValue()).toBe('replace the fan');
    await fixture.page.keyboard.press('Escape');
    await fixture.page.getByRole('button', { name: 'Drain', exact: true }).click();
    expect(await dialog.getByRole('textbox', { name: 'Reason' }).inputValue()).toBe('');
  });

  it('says that it refuses a change that has no override, and what a form lacks', async () => {
    await fixture.goto('/services');
    await fixture.page.getByRole('button', { name: 'Create service' }).first().click();
    const dialog = fixture.page.getByRole('dialog');
    await dialog.getByRole('textbox', { name: 'Name', exact: true }).fill('fresh');
    await dialog.getByRole('textbox', { name: /^Image/ }).fill('bb:1');
    await dialog.getByRole('row', { name: /^fresh Starts 1 task/ }).waitFor();
    await dialog.getByRole('textbox', { name: 'Name', exact: true }).fill('blog_db');
    await dialog.locator('.refusal').getByText('Skep refuses this.').waitFor();

    await fixture.goto(`/nodes/${node.id}`);
    await fixture.page.getByRole('button', { name: 'Edit labels' }).click();
    await confirmAction(dialog, 'Change labels', '');
    await dialog.getByText('Add, change or remove a label.').waitFor();
  });

  it('asks for the name of a stack, and warns if the stack exists', async () => {
    const { page } = fixture;
    await fixture.goto(`/deploy/${fixture.cluster}`);
    await fillStackFile(page, toStackFile({ app: {} }));
    await page.getByText('Enter a name first.').waitFor();
    await page.getByRole('textbox', { name: 'Name' }).fill('blog');
    await page.getByText('The stack blog already exists').waitFor();
    await page.getByRole('button', { name: 'Deploy', exact: true }).click();
    await getDialog('Deploy over the existing stack blog?').getByText('Plan: 1 new.').waitFor();
  });

  it('names the label and the node when a problem suggests a label', async () => {
    await perform('updateNodeLabels', {
      nodes: [node.id],
      remove: ['ssd'],
      override: ['PROTECTED_SERVICE'],
      reason: 'by mistake',
    });
    await fixture.goto('/');
    await fixture.page.getByRole('button', { name: 'Add the label again' }).click();
    const dialog = getDialog(`Add ssd=yes to ${node.hostname}?`);
    await dialog.getByText(`blog_db can then run on ${node.hostname}. No running task stops.`).waitFor();
    await confirmAction(dialog, 'Add the label again', '');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
  });

  it('warns of an install command with a loopback address', async () => {
    const { page } = fixture;
    await fixture.goto('/nodes/add');
    expect(await page.getByRole('radio', { name: /^Restricted/ }).isChecked()).toBe(true);
    await page.getByRole('button', { name: 'Create install command' }).click();
    await page.locator('[data-code=LOCAL_ONLY]').getByText('SKEP_AGENT_URL').waitFor();
  });

  it('shows the warnings of a result that is displayed once', async () => {
    const { page } = fixture;
    await fixture.perform('createApiKey', { name: 'ci', role: 'VIEWER' });
    await fixture.goto('/settings/keys');
    await page.getByRole('button', { name: 'Create a key' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('textbox', { name: 'Name' }).fill('ci');
    await dialog.locator('[type=submit]').click();
    await dialog.locator('[data-code=KEY_NAME_AMBIGUOUS]').waitFor();
  });
});
