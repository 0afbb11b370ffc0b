// A provider that allows a client one way to send its secret, and sends groups only for their scope.
import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { signInWithOidc } from '../../support/oidc-browser.ts';
import { clientSecret, startOidcFixture } from '../../support/oidc-fixture.ts';
import { until } from '../../support/until.ts';

const signInWithSettings = async (
  method: 'client_secret_basic' | 'client_secret_post',
  env: NodeJS.ProcessEnv,
) => {
  const { server, stop } = await startOidcFixture({
    rules: '- { group: ops, role: OPERATOR, clusters: ["*"] }',
    accounts: { olga: { preferred_username: 'olga', groups: ['ops'] } },
    isStrict: true,
    method,
    env,
  });
  onTestFinished(stop);
  const waitForLogLine = (text: string): Promise<string> =>
    until(
      () =>
        readFileSync(server.logPath, 'utf8')
          .split('\n')
          .find((line) => line.includes(text)),
      `the log has "${text}"`,
    );
  return { ...(await signInWithOidc(server, 'olga')), waitForLogLine };
};

it('names the setting for the method if the provider refuses the client', async () => {
  const { code, waitForLogLine } = await signInWithSettings('client_secret_basic', {});
  expect(code).toBe('SIGN_IN_INVALID');
  const line = await waitForLogLine('invalid_client');
  expect(line).toMatch(/"method":"client_secret_post".*set SKEP_OIDC_CLIENT_AUTH_METHOD/);
  expect(line).not.toContain(clientSecret);
});

it('names the scopes to set if the provider sends no groups', async () => {
  const { code, waitForLogLine } = await signInWithSettings('client_secret_post', {});
  expect(code).toBe('NO_GROUP_FITS');
  expect(await waitForLogLine('sent no groups')).toContain('SKEP_OIDC_SCOPES=openid profile email groups');
});

it('signs in with a client that is registered for client_secret_basic', async () => {
  expect(
    await signInWithSettings('client_secret_basic', {
      SKEP_OIDC_CLIENT_AUTH_METHOD: 'client_secret_basic',
      SKEP_OIDC_SCOPES: 'openid profile email groups',
    }),
  ).toMatchObject({ code: null, cookie: expect.any(String) });
});
