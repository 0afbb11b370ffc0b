// Settings and claims with which real OpenID providers differ, and what the log says about them.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readLog, type ServerProcess } from '../../../lab/processes.ts';
import { getOrigin } from '../../support/console-session.ts';
import { createSignedInAccount } from '../../support/credentials.ts';
import { startInProcessServer } from '../../support/in-process.ts';
import { createHeadlessBrowser, signInWithOidc } from '../../support/oidc-browser.ts';
import { clientSecret, signInAsUser, writeOidcSettings } from '../../support/oidc-fixture.ts';
import { type Forgery, type ForgingProvider, startForgingProvider } from '../../support/oidc-forger.ts';

const rules = '[{ group: ops, grants: [operator] }, { group: olga@example.org, grants: [admin] }]';
let dir: string;
let env: NodeJS.ProcessEnv;
let server: ServerProcess;
let provider: ForgingProvider;

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'skep-'));
  provider = await startForgingProvider({ clientId: 'skep', secret: clientSecret });
  env = writeOidcSettings(dir, provider.issuer, rules);
  server = await startInProcessServer({ dir, env });
});
afterAll(async () => {
  await server?.stop();
  await provider?.stop();
  rmSync(dir, { recursive: true, force: true });
});

/** The restart also discards the provider's cached metadata. */
const configure = async (groupsClaim: string, forgery: Forgery): Promise<void> => {
  provider.set(forgery);
  await server.stop();
  env.SKEP_OIDC_GROUPS_CLAIM = groupsClaim;
  await server.start();
};

it('the log names both issuers if they differ', async () => {
  await configure('groups', { metadata: { issuer: `${provider.issuer}/o/skep/` } });
  await createHeadlessBrowser().request(`${getOrigin(server)}/session/oidc`);
  expect(readLog(server.logPath)).toContain(
    `expected the issuer ${provider.issuer}/, received ${provider.issuer}/o/skep/. SKEP_OIDC_ISSUER`,
  );
});

const hs256: Forgery = { header: { alg: 'HS256' }, signWith: 'SECRET' };
const email = 'olga@example.org';

it.each<[claim: string, forgery: Forgery, code: string, line: RegExp]>([
  ['groups', hs256, 'SIGN_IN_INVALID', /received HS256. Select a signing key/],
  [
    'groups',
    { ...hs256, metadata: { id_token_signing_alg_values_supported: ['HS256'] } },
    'SIGN_IN_INVALID',
    /received HS256. Select a signing key/,
  ],
  [
    'groups',
    { claims: { groups: null, _claim_names: { groups: 'src1' } } },
    'NO_GROUP_FITS',
    /too many groups/,
  ],
  ['realm_access.roles', {}, 'NO_GROUP_FITS', /"receivedClaims":.*"groups".*SKEP_OIDC_GROUPS_CLAIM/],
  ['email', { claims: { email, email_verified: false } }, 'NO_GROUP_FITS', /unverified/],
  ['email', { claims: { email, email_verified: 'false' } }, 'NO_GROUP_FITS', /unverified/],
])('the claim %s with %j is refused, and the log has the remedy', async (claim, forgery, code, line) => {
  await configure(claim, forgery);
  const { length } = readLog(server.logPath);
  expect(await signInWithOidc(server, 'somebody')).toMatchObject({ cookie: null, code });
  const log = readLog(server.logPath).slice(length);
  expect(log).toMatch(line);
  expect(log).not.toContain('Dex');
});

it.each([
  ['realm_access.roles', { realm_access: { roles: ['ops'] } }, 'OPERATOR'],
  ['https://example.org/groups', { 'https://example.org/groups': ['ops'] }, 'OPERATOR'],
  ['email', { email, email_verified: true }, 'ADMIN'],
  ['email', { email }, 'ADMIN'],
  ['groups', { email, email_verified: false }, 'OPERATOR'],
])('the claim %s with %j signs in as %s', async (claim, claims, role) => {
  await configure(claim, { claims });
  const user = await signInAsUser(server, 'somebody');
  expect(await user.graphql('{ viewer { role } }')).toEqual({ viewer: { role } });
});

it('a sign-in that starts at a second host name returns to its page', async () => {
  await configure('groups', {});
  const secondName = { url: server.url.replace('127.0.0.1', 'localhost') };
  expect(await signInWithOidc(secondName, 'somebody', { path: '/session/oidc?return=/nodes' })).toMatchObject(
    {
      cookie: expect.any(String),
      location: `${getOrigin(server)}/nodes`,
    },
  );
});

it('a user with the name of an account is told apart from it', async () => {
  await configure('groups', { claims: { preferred_username: 'Ann' } });
  await createSignedInAccount(server, 'ann');
  const user = await signInAsUser(server, 'somebody');
  expect(await user.graphql('{ viewer { name } }')).toEqual({ viewer: { name: 'Ann (OpenID)' } });
});
