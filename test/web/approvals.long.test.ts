// Approves what stacks need at adoption, on a stack's page and in the editor, and revokes it.
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  type BrowserSession,
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { confirmAction, fillStackFile, waitForOutcome } from '../support/console-actions.ts';
import { createPerform } from '../support/perform.ts';
import { type System, startSystem } from '../support/system.ts';
import { createUnadoptedSwarm } from '../support/unadopted-swarm.ts';

const blogFile = '{services: {web: {image: "bb:1", volumes: ["/srv/blog:/data"], deploy: {replicas: 0}}}}';

describe.skipIf(browserSkipReason)(`approvals in the console${browserSkipReason ?? ''}`, () => {
  let system: System;
  let browser: Browser;
  let owner: BrowserSession;
  let dialog: Locator;
  let cluster: string;
  let teamKey: string;

  const goto = (page: Page, path: string) => page.goto(new URL(path, getConsoleUrl(system)).href);
  const readApprovals = async (stack: string) =>
    (await system.graphql(`{ stackApprovals(stack: "${stack}") { description grantees { name } } }`))
      .stackApprovals;
  const approve = async (): Promise<void> => {
    await confirmAction(dialog, 'Approve', 'reviewed');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
  };

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      hosts: 1,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
    });
    await system.enrol(await createUnadoptedSwarm(system));
    cluster = (await system.graphql('{ clusters { id } }')).clusters[0].id;
    const perform = createPerform(system.server.url, system.server.adminKey);
    const grants = [{ role: 'OPERATOR', stacks: ['blog', 'proxy'] }];
    teamKey = (await perform('createApiKey', { name: 'web team', grants })).payload.key;
    browser = await openBrowser();
    owner = await openBrowserSession(browser);
    dialog = owner.page.getByRole('dialog');
    await signIn(owner.page, getConsoleUrl(system), system.server.adminKey);
  });
  afterAll(async () => {
    await browser?.close();
    await system?.stop();
  });

  it('offers approvals at adoption, and approves root access only for named users', async () => {
    await owner.page.getByRole('button', { name: 'Adopt it' }).click();
    await dialog.getByLabel('Review the resources that the stacks use afterwards').check();
    await confirmAction(dialog, 'Adopt', 'ours');
    const socket = dialog.getByRole('checkbox', { name: /docker\.sock.*Amounts to root/ });
    expect(await socket.isChecked()).toBe(false);
    expect(
      await dialog.getByRole('checkbox', { name: /^Host path \/srv\/db \(read-only\)/ }).isChecked(),
    ).toBe(true);
    expect(await dialog.getByRole('checkbox').count()).toBe(2);
    await socket.check();
    const grantees = dialog.getByRole('textbox', { name: /^Who may use/ });
    await grantees.fill('unknown-key');
    await dialog.getByText('No key or account unknown-key').waitFor();
    await grantees.fill('web team, ');
    expect(await findViolations(owner.page)).toEqual([]);
    await approve();
    expect(await readApprovals('shop')).toEqual([
      { description: 'host path /srv/db (read-only)', grantees: null },
    ]);
    expect(await readApprovals('proxy')).toEqual([
      { description: expect.stringContaining('docker.sock'), grantees: [{ name: 'web team' }] },
    ]);
  });

  it('revokes an approval on the stack’s page, and approves it again', async () => {
    const { page } = owner;
    await goto(page, `/stacks/${cluster}/shop`);
    await page.getByRole('tab', { name: 'Approvals' }).click();
    await page.getByRole('button', { name: 'Revoke host path /srv/db' }).click();
    await confirmAction(dialog, 'Revoke', 'no longer needed');
    await page.getByText('Used without an approval').waitFor();
    expect(await readApprovals('shop')).toEqual([]);
    await page.getByRole('button', { name: 'Approve…' }).click();
    await approve();
    await page.getByRole('row', { name: /srv\/db.*Anyone who can deploy it/ }).waitFor();
    expect(await findViolations(page)).toEqual([]);
  });

  it('lets a team deploy its refused file once an owner has approved it in the editor', async () => {
    const team = await openBrowserSession(browser);
    await signIn(team.page, getConsoleUrl(system), teamKey);
    for (const { page } of [team, owner]) {
      await goto(page, `/deploy/${cluster}`);
      await page.getByRole('textbox', { name: /^Name/ }).fill('blog');
      await fillStackFile(page, blogFile);
      await page.getByText('Not approved for blog').waitFor();
    }
    const refusal = team.page.getByText('blog_web cannot be deployed');
    await refusal.waitFor();
    expect(await team.page.getByRole('button', { name: 'Approve…' }).isDisabled()).toBe(true);

    await owner.page.getByRole('button', { name: 'Approve…' }).click();
    await approve();
    await refusal.waitFor({ state: 'detached' });
    await team.page.getByRole('button', { name: 'Deploy', exact: true }).click();
    await confirmAction(team.page.getByRole('dialog'), 'Deploy', 'first release');
    expect(await waitForOutcome(team.page.getByRole('dialog'))).toBe('SUCCEEDED');
    expect([...team.faults, ...owner.faults]).toEqual([]);
  });

  it('shows the history and the approvals of a removed stack', async () => {
    const perform = createPerform(system.server.url, system.server.adminKey);
    expect(await perform('removeStack', { cluster, stack: 'blog' })).toMatchObject({ state: 'SUCCEEDED' });
    const { page } = owner;
    await goto(page, `/stacks/${cluster}/blog`);
    await page.getByRole('heading', { name: 'Stack not found' }).waitFor();
    await page.getByRole('heading', { name: 'History' }).waitFor();
    await page.getByRole('row', { name: /srv\/blog/ }).waitFor();
  });
});
