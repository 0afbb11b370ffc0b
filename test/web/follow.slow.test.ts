// Follows a stack in the console, sees its commit and what waits, and pauses it from the editor.
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../support/browser.ts';
import { confirmAction, waitForOutcome } from '../support/console-actions.ts';
import { startFollowFixture, toStackFile } from '../support/git/follow-fixture.ts';
import { service } from '../support/stack-system.ts';

describe.skipIf(browserSkipReason)(`stacks that follow git in the console${browserSkipReason ?? ''}`, () => {
  it('follows a stack, shows its commit and what waits, and offers to pause it when editing', async () => {
    const fixture = await startFollowFixture({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged,services:engine' }),
    });
    onTestFinished(async () => void (await fixture.stop()));
    const repository = await fixture.addRepository('infra', {
      'apps/shop/compose.yml': toStackFile({ web: service('$TAG') }),
    });
    const browser = await openBrowser();
    onTestFinished(() => browser.close());
    const { page, faults } = await openBrowserSession(browser);
    await signIn(page, getConsoleUrl(fixture.system), fixture.system.server.adminKey);
    const dialog = page.getByRole('dialog');
    const git = page.getByRole('region', { name: 'Git', exact: true });
    const preview = page.locator('[data-stack="shop"]');
    const clickButton = (name: string) => page.getByRole('button', { name }).click();

    await page.getByRole('link', { name: 'Stacks' }).first().click();
    await page.getByRole('link', { name: 'Follow git' }).click();
    await page.getByLabel('Stack files').fill('apps/*/compose.yml');
    await clickButton('Show the plan');
    await preview.getByText('the variable TAG is not set').waitFor();
    await page.getByLabel('Variables').fill('TAG=1');
    expect(await page.getByRole('button', { name: 'Follow…' }).getAttribute('aria-disabled')).toBe('true');
    await clickButton('Show the plan');
    await preview.getByText('New stack').waitFor();
    expect(await findViolations(page)).toEqual([]);
    await clickButton('Follow…');
    await confirmAction(dialog, 'Follow', 'from git');
    await git.getByText(`${repository.firstCommit.slice(0, 7)} Commit 1 (Test Author)`).waitFor();
    expect(await fixture.listReleases('shop_web')).toEqual(['1']);

    const file = toStackFile({
      web: service('$TAG', { volumes: ['/srv/shop:/data', '/proc:/host/proc:ro'] }),
    });
    const commit = await repository.push({ 'apps/shop/compose.yml': file }, { subject: 'Mount <b>data</b>' });
    await page.getByText(`Commit ${commit.slice(0, 7)} waits for a review`).waitFor();
    expect(await git.innerText()).toContain(repository.firstCommit.slice(0, 7));
    expect(await findViolations(page)).toEqual([]);
    await page.getByRole('link', { name: 'Review' }).click();
    await preview.getByText('host path /srv/shop (writable)').waitFor();
    await clickButton('Follow…');
    await dialog.getByRole('button', { name: 'Follow' }).click();
    await dialog.getByText('Accept what amounts to root first.').waitFor();
    await dialog.getByRole('checkbox', { name: /\/proc.*gets root on the hosts/ }).check();
    await confirmAction(dialog, 'Follow', 'reviewed');
    await git.getByText('Mount <b>data</b>').waitFor();
    await fixture.changeWithDocker('shop_web', ({ TaskTemplate }) => {
      TaskTemplate.ContainerSpec.Env = ['V=hotfix'];
    });
    await page.getByText('shop has services that were changed outside git').waitFor();
    await page.getByText('shop_web (Someone outside Skep)').waitFor();
    await git.getByText('Out of sync').waitFor();
    expect(await findViolations(page)).toEqual([]);
    await page.getByRole('tab', { name: 'History' }).click();
    await page.getByRole('table', { name: 'Versions of shop' }).getByText(commit.slice(0, 7)).waitFor();

    await page.getByRole('link', { name: 'Edit', exact: true }).click();
    await page.getByText('shop follows infra').waitFor();
    await clickButton('Pause syncs…');
    await confirmAction(dialog, 'Pause', 'hotfix');
    expect(await waitForOutcome(dialog)).toBe('SUCCEEDED');
    await page.getByText('Syncs are paused').waitFor();
    expect(await fixture.readSource('shop')).toMatchObject({ pause: { reason: 'hotfix' } });
    expect(faults).toEqual([]);
  });
});
