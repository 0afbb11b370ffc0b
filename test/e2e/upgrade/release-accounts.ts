// The tests that a second factor, an open invitation and a token of `skep login` work after an upgrade.
import { expect, it } from 'vitest';
import { createRequester } from '../../../lab/client.ts';
import type { ServerProcess } from '../../../lab/processes.ts';
import { requestSession, signIn } from '../../support/console-session.ts';
import { generateCode, password, sendInvitation } from '../../support/credentials.ts';
import { cliClient } from '../../support/oauth.ts';
import { createPerform } from '../../support/perform.ts';
import { getReleaseNow, readReleaseInfo } from '../../support/releases.ts';

/** Declares the tests in the current suite, if the release had these features. They add sessions and a password. */
export const testReleaseAccounts = (name: string, getServer: () => ServerProcess): void => {
  const { accounts, adminKey, cluster, team } = readReleaseInfo(name);
  if (!accounts) return;
  const { secondFactor, invitation, login } = accounts;

  it('still demands a second factor, and accepts its code', async () => {
    const { secret, ...credentials } = secondFactor;
    expect((await requestSession(getServer(), { body: credentials })).code).toBe('CODE_REQUIRED');
    await signIn(getServer(), { ...credentials, code: generateCode(secret, getReleaseNow(name)) });
  });

  it('accepts an open invitation once', async () => {
    expect((await sendInvitation(getServer(), invitation.secret, password)).code).toBeUndefined();
    await signIn(getServer(), { name: invitation.name, password });
    expect((await sendInvitation(getServer(), invitation.secret, password)).code).toBe('INVITATION_INVALID');
  });

  it('accepts the token of skep login, and records its person and client', async () => {
    const { url } = getServer();
    expect(await createRequester(() => url, login.token)('{ viewer { name role } }')).toEqual({
      viewer: { name: login.name, role: 'OPERATOR' },
    });
    const { id, state } = await createPerform(url, login.token)('pauseStack', {
      cluster,
      stack: team?.stack,
    });
    expect(state).toBe('SUCCEEDED');
    const graphql = createRequester(() => url, adminKey);
    const { operation } = await graphql('query($id: ID!) { operation(id: $id) { actor { name client } } }', {
      id,
    });
    expect(operation.actor).toEqual({ name: login.name, client: cliClient.client_id });
  });
};
