// The console shows who keeps a node out of service, withdraws only the viewer's request, and sends what it showed.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason } from '../support/browser.ts';
import { closeDialog, confirmAction, getConsent } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { createPerform, type Perform } from '../support/perform.ts';

describe.skipIf(browserSkipReason)(`a shared node in the console${browserSkipReason ?? ''}`, () => {
  let fixture: ConsoleFixture;
  let performAsAlice: Perform;
  let node: string;

  const click = (name: string) => fixture.page.getByRole('button', { name, exact: true }).click();
  const readNode = async () =>
    (
      await fixture.system.graphql(
        `{ node(ref: "${node}") { id availability labels { key value } availabilityRequests { reason } } }`,
      )
    ).node;

  beforeAll(async () => {
    fixture = await startConsoleFixture({ hosts: 2 });
    node = at(fixture.system.members, 1).host.hostname;
    const { payload } = await fixture.perform('createApiKey', { name: 'alice', role: 'OPERATOR' });
    performAsAlice = createPerform(fixture.system.server.url, payload.key);
    await fixture.goto(`/nodes/${(await readNode()).id}`);
  });
  afterAll(() => fixture?.stop());

  it('refuses a drain of a node that someone changed while the dialog was open', async () => {
    const dialog = fixture.page.getByRole('dialog');
    const dryRun = fixture.page.waitForResponse((response) =>
      /DrainNodes.*dryRun/s.test(response.request().postData() ?? ''),
    );
    await click('Drain');
    await dryRun;
    await performAsAlice('drainNodes', { nodes: [node], reason: 'bad RAM' });
    await confirmAction(dialog, 'Drain', 'patch');
    await fixture.page
      .getByText(/availability drain instead of active/)
      .first()
      .waitFor();
    expect((await readNode()).availabilityRequests).toEqual([{ reason: 'bad RAM' }]);
    await closeDialog(dialog);
  });

  it('adds a request, and offers to withdraw it instead of ending both', async () => {
    const dialog = fixture.page.getByRole('dialog');
    await click('Add my request');
    await confirmAction(dialog, 'Drain', 'patch');
    await fixture.page.getByRole('button', { name: 'Withdraw my request' }).waitFor();
    await click('Activate');
    await dialog.getByText(/drained by alice \(bad RAM\)/).waitFor();
    expect(await getConsent(dialog).isChecked()).toBe(false);
    await dialog.getByRole('button', { name: 'Withdraw my request' }).click();
    await dialog.getByText(/stays drained/).waitFor();
    await confirmAction(dialog, 'Withdraw', 'patched');
    await fixture.page.getByText(`Withdrew your request for ${node}`).waitFor();
    await fixture.page.getByRole('button', { name: 'Add my request' }).waitFor();
    expect(await readNode()).toMatchObject({
      availability: 'DRAIN',
      availabilityRequests: [{ reason: 'bad RAM' }],
    });
  });

  it('does not overwrite a label that someone set while the dialog was open', async () => {
    const dialog = fixture.page.getByRole('dialog');
    await click('Edit labels');
    await dialog.waitFor();
    await performAsAlice('updateNodeLabels', { nodes: [node], set: [{ key: 'zone', value: 'a' }] });
    await dialog.getByRole('textbox', { name: 'Label', exact: true }).fill('zone=b');
    await dialog.getByText(/label zone=a instead of none/).waitFor();
    expect((await readNode()).labels).toEqual([{ key: 'zone', value: 'a' }]);
  });
});
