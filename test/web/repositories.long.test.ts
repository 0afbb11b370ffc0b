// Adds, changes and removes git repositories under Settings.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { browserSkipReason, findViolations } from '../support/browser.ts';
import { chooseAction, confirmAction, getConsent, waitForOutcome } from '../support/console-actions.ts';
import { type ConsoleFixture, startConsoleFixture } from '../support/console-fixture.ts';
import { toStackFile } from '../support/git/follow-fixture.ts';
import { startGitServer } from '../support/git/http-server.ts';
import { hasSshServer, sshServerMissing, startSshGitServer } from '../support/git/ssh-server.ts';
import { service } from '../support/stack-system.ts';

describe.skipIf(browserSkipReason)(`repositories in the console${browserSkipReason ?? ''}`, () => {
  let fixture: ConsoleFixture;
  beforeAll(async () => {
    fixture = await startConsoleFixture({
      hosts: 1,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }),
    });
  });
  afterAll(() => fixture?.stop());

  const startAdding = async (name: string, url: string) => {
    const { page, goto } = fixture;
    await goto('/settings/repositories');
    await page.getByRole('button', { name: 'Add a repository' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('textbox', { name: 'Name', exact: true }).fill(name);
    await dialog.getByRole('textbox', { name: /^URL/ }).fill(url);
    return { page, dialog, submit: dialog.getByRole('button', { name: 'Add the repository' }) };
  };
  const choose = async (name: string, item: RegExp): Promise<void> => {
    await fixture.page.getByRole('button', { name: `Actions for ${name}` }).click();
    await fixture.page.getByRole('menuitem', { name: item }).click();
  };

  it('saves a token that works, and keeps it and other variables through a change', async () => {
    const server = await startGitServer();
    onTestFinished(server.close);
    const origin = await server.createRepository('apps', { credentials: 'git:right' });
    await origin.commit({ file: '1' }, { subject: 'First' });
    await origin.commit({ file: '2' }, { subject: 'Second', branch: 'next' });
    const { page, dialog, submit } = await startAdding('apps', origin.url);
    for (const name of ['A', 'B']) {
      await dialog.getByRole('button', { name: 'Add variable' }).click();
      await dialog.getByLabel('Name of the variable').last().fill(name);
      await dialog.getByLabel(`Value of ${name}`).fill('1');
    }
    await dialog.getByLabel('Access token').fill('wrong');
    await submit.click();
    await dialog.getByText('the git server refused access').waitFor();
    expect(await findViolations(page)).toEqual([]);
    await dialog.getByLabel('Access token').fill('right');
    await submit.click();
    expect(await dialog.getByLabel('webhook secret').inputValue()).toMatch(/^skep_hook_/);
    await dialog.getByRole('button', { name: 'Done' }).click();
    await page.getByRole('row', { name: /apps.*First/ }).waitFor();

    await choose('apps', /^Change/);
    await dialog.getByLabel('Branch').fill('next');
    await dialog.getByRole('button', { name: 'Remove variable 1' }).click();
    await dialog.getByRole('button', { name: 'Save' }).click();
    await dialog.getByRole('button', { name: 'Done' }).click();
    await page.getByRole('row', { name: /apps.*Second/ }).waitFor();
    const { repositories } = await fixture.system.graphql('{ repositories { variableNames } }');
    expect(repositories).toEqual([{ variableNames: ['B'] }]);

    await choose('apps', /^Remove/);
    await confirmAction(dialog, 'Remove', 'no longer used');
    await page.getByText('None yet').waitFor();
  });

  it('lists the stacks that another branch deploys, and asks before it unfollows one', async () => {
    const server = await startGitServer();
    onTestFinished(server.close);
    const origin = await server.createRepository('site');
    await origin.commit({ 'blog.yml': toStackFile({ web: service('1') }) });
    await origin.commit(
      { 'blog.yml': toStackFile({ web: service('2') }) },
      { subject: 'Second', branch: 'next' },
    );
    const { page, system, goto, perform, cluster } = fixture;
    await perform('addRepository', { cluster, name: 'site', url: origin.url });
    const stacks = [{ stack: 'blog', paths: ['blog.yml'], resolveImage: 'NEVER' }];
    expect((await perform('followStack', { cluster, repository: 'site', stacks })).failure).toBeNull();

    await goto('/settings/repositories');
    await choose('site', /^Change/);
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Branch').fill('next');
    await dialog.getByRole('button', { name: 'Save' }).click();
    await dialog.getByText('blog will be deployed: 1 to update').waitFor();
    expect(await system.graphql('{ repositories { branch } }')).toEqual({ repositories: [{ branch: null }] });
    expect(await findViolations(page)).toEqual([]);
    await getConsent(dialog).check();
    await dialog.getByRole('button', { name: 'Save' }).click();
    await dialog.getByRole('button', { name: 'Done' }).click();
    await page.getByRole('row', { name: /site.*Second/ }).waitFor();

    await goto(`/stacks/${cluster}/blog`);
    await chooseAction(page, 'Git actions', 'Unfollow');
    await dialog.getByText('forgets its options: --repo site -c blog.yml').waitFor();
    await getConsent(dialog).check();
    await confirmAction(dialog, 'Unfollow', 'deployed by hand');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    await perform('removeRepository', { cluster, repository: 'site' });
  });

  it('pins confirmed host keys, and shows a deploy key of the chosen type', async ({ skip }) => {
    skip(!hasSshServer, sshServerMissing);
    const ssh = await startSshGitServer();
    onTestFinished(ssh.close);
    const origin = await ssh.createRepository('infra');
    await origin.commit({ file: '1' }, { subject: 'First' });
    const { page, dialog, submit } = await startAdding('infra', origin.url);
    expect(await submit.isDisabled()).toBe(true);
    await dialog.getByRole('button', { name: 'Show the current host keys' }).click();
    for (const fingerprint of ssh.listFingerprints()) await dialog.getByText(fingerprint).waitFor();
    await dialog.getByRole('checkbox', { name: /^They match/ }).check();
    await dialog.getByText('More options').click();
    await dialog.getByLabel('Type of the deploy key').selectOption('RSA');
    await submit.click();
    const deployKey = await dialog.getByLabel('deploy key', { exact: true }).inputValue();
    expect(deployKey).toMatch(/^ssh-rsa /);
    await dialog.getByRole('button', { name: 'Done' }).click();
    await page.getByText('refused the deploy key').waitFor();
    ssh.authorize(deployKey);
    await page.getByRole('row', { name: /infra.*First/ }).waitFor();
    await choose('infra', /^Show details/);
    expect(await dialog.getByLabel('deploy key', { exact: true }).inputValue()).toBe(deployKey);
    expect([await findViolations(page), fixture.faults]).toEqual([[], []]);
  });
});
