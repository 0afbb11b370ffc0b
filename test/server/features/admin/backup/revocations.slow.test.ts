// A restore revives nothing that was revoked, deleted or disabled after the backup. The tests build on each other.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { requestSession } from '../../../../support/console-session.ts';
import { addSecondFactor, createSignedInAccount, password } from '../../../../support/credentials.ts';
import { postgresLacks } from '../../../../support/database.ts';
import { createAgentKey, enrolFakeAgent } from '../../../../support/fake-agent.ts';
import {
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { runServerCommand } from '../../../../support/server-command.ts';
import { service } from '../../../../support/stack-system.ts';
import { createKey, isAccepted, type Key } from '../../people/offboarding/fixture.ts';

describe.skipIf(postgresLacks('a database in the data folder'))('a restore over existing data', () => {
  let fixture: FollowFixture;
  let backup: string;
  let dataDir: string;
  let keys: Key[];

  const change = async (mutation: string, input: Record<string, unknown>): Promise<any> => {
    const { failure, payload } = await fixture.perform(mutation, input);
    expect(failure, mutation).toBeNull();
    return payload;
  };
  const run = async (...args: string[]): Promise<string> => {
    const { code, text } = await runServerCommand(args);
    expect(code, text).toBe(0);
    return text;
  };
  const restore = (): Promise<string> => run('restore', '--from', backup, '--to', dataDir, '--force');
  const canSignIn = async (name: string): Promise<boolean> =>
    (await requestSession(fixture.system.server, { body: { name, password } })).status === 200;
  const readState = (): Promise<unknown> =>
    fixture.system.graphql(`{
      hosts { edges { node { name } } } webhooks { name disabledReason } notificationChannels { name }
      repositories { name } gitSources { stack } stackApprovals { name } accounts { name }
    }`);

  beforeAll(async () => {
    fixture = await startFollowFixture();
    backup = join(fixture.system.dir, 'backup.tar.gz');
    dataDir = join(fixture.system.dir, 'data');
  });
  afterAll(() => fixture?.stop());

  it('repeats each later revocation, also if it is run twice and the audit log was sealed', async () => {
    const { system, perform } = fixture;
    const { server } = system;
    keys = [await createKey(server, perform, 'revoked'), await createKey(server, perform, 'valid')];
    for (const name of ['deleted', 'disabled', 'stays']) await createSignedInAccount(server, name, 'OWNER');
    const cookie = await createSignedInAccount(server, 'tina');
    const { secret } = await change('createEnrolment', { hosts: 2 });
    for (const hostname of ['stolen', 'forgotten'])
      await enrolFakeAgent(server.agentUrl, createAgentKey(), secret, { hostname, engineId: null });
    const url = 'https://127.0.0.1:1/hook';
    const { webhook } = await change('createWebhook', { name: 'pager', url, alarms: ['NODE_DOWN'] });
    const { channel } = await change('createNotificationChannel', { name: 'chat', type: 'SLACK', url });
    const repository = await fixture.addRepository('apps', {
      'shop.yml': toStackFile({ web: service('1') }),
    });
    await repository.follow({ shop: {} });
    await change('approveStack', { stack: 'blog', resources: [{ kind: 'HOST_PATH', name: '/srv/blog' }] });
    await run('backup', '--data', dataDir, '--to', backup);

    const { stackApprovals } = await system.graphql('{ stackApprovals { id } }');
    await change('revokeStackApprovals', { stack: 'blog', ids: [stackApprovals[0].id] });
    await change('revokeApiKey', { id: keys[0]?.id });
    await change('deleteAccount', { account: 'deleted' });
    await change('updateAccount', { account: 'disabled', disabled: true });
    await change('revokeHost', { id: 'stolen' });
    await change('forgetHost', { id: 'forgotten' });
    await change('updateWebhook', { id: webhook.id, enabled: false });
    await change('deleteNotificationChannel', { id: channel.id });
    await change('unfollowStack', { stack: 'shop' });
    await change('removeRepository', { repository: 'apps' });
    await system.withFrozenClock(() => addSecondFactor(server, cookie, system.now()));
    await change('sealAudit', { before: system.now().toISOString() });
    const state = await readState();

    await server.stop();
    for (const output of [await restore(), await restore()]) {
      expect(output).toContain('- delete the account deleted\n');
      expect(output).toMatch(/Review them:\n +- the second factor of tina\n +If you cannot sign in/);
      expect(output).toContain(`skep-server sign-in-link --data ${dataDir}`);
    }
    await server.start();
    expect(await readState()).toEqual(state);
    expect(await system.graphql('{ host(id: "stolen") { status } }')).toEqual({
      host: { status: 'REVOKED' },
    });
    expect(await Promise.all(keys.map((key) => isAccepted(server, key)))).toEqual([false, true]);
    expect(await Promise.all(['deleted', 'disabled', 'stays'].map(canSignIn))).toEqual([false, false, true]);
  });

  it('does not disable an account again that was enabled afterwards', async () => {
    await change('updateAccount', { account: 'disabled', disabled: false });
    await fixture.system.server.stop();
    await fixture.system.server.start();
    expect(await canSignIn('disabled')).toBe(true);
  });

  it('says what to review if the replaced database is damaged', async () => {
    await fixture.system.server.stop();
    writeFileSync(join(dataDir, 'skep.db'), 'damaged'.repeat(1_000));
    const output = await restore();
    expect(output).toContain('skep account ls; skep key ls');
    expect(output).toContain('skep-server sign-in-link');
    expect(output).not.toContain('it repeats what was revoked');
  });
});
