// The examples about access: links, accounts, keys and sessions. They need no engines.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRequester, type GraphQLRequester, postGraphQL } from '../../../lab/client.ts';
import { type ServerProcess, startServer } from '../../../lab/processes.ts';
import { send } from '../../server/api/raw.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { getOrigin, requestSession, signIn } from '../../support/console-session.ts';
import { performInSession } from '../../support/credentials.ts';
import { createManualShell, prepare, withReplacements } from '../../support/manual-shell.ts';

describe('access as documented, on no engines', () => {
  let dir: string;
  let server: ServerProcess;
  let graphql: GraphQLRequester;

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'skep-'));
    server = await startServer({ dir });
    graphql = createRequester(() => server.url, server.adminKey);
  });
  afterAll(async () => {
    await server?.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  it('a link signs in once, until its session is revoked', async () => {
    const { createSignInLink } = await graphql(
      'mutation { createSignInLink(input: {}) { link expiresAt operation { state failure { message } } } }',
    );
    expect(createSignInLink.operation).toEqual({ state: 'SUCCEEDED', failure: null });
    const link = new URL(createSignInLink.link);
    expect(link.origin).toBe(getOrigin(server));
    const left = Date.parse(createSignInLink.expiresAt) - Date.now();
    expect(left).toBeLessThanOrEqual(300_000);
    const [ticket = ''] = /skep_ticket_[\w-]+/.exec(link.href) ?? [];
    const cookie = await signIn(server, { ticket });
    expect((await requestSession(server, { body: { ticket } })).code).toBe('UNAUTHENTICATED');

    const query = () =>
      send(server, {
        key: null,
        body: JSON.stringify({ query: '{ viewer { name } }' }),
        headers: { cookie, origin: getOrigin(server) },
      });
    expect((await query()).status).toBe(200);
    const { sessions } = await graphql('{ sessions { id } }');
    expect(sessions).toHaveLength(1);
    const { revokeSession } = await graphql(
      'mutation($id: ID!) { revokeSession(input: { id: $id }) { state failure { code } } }',
      sessions[0],
    );
    expect(revokeSession).toEqual({ state: 'SUCCEEDED', failure: null });
    expect((await query()).status).toBe(401);
    expect((await graphql('{ sessions { id } }')).sessions).toEqual([]);
  });

  it('docs/server/users.md', async () => {
    const shell = withReplacements(createManualShell({ dir, members: [], server }), {
      'https://skep.example.org:4000': getOrigin(server),
      '/var/lib/skep': join(dir, 'data'),
    });
    const resetPassword = async (): Promise<void> => {
      expect(await prepare(shell, 'skep account ls')).toMatch(/^alice +operator .* never +Invited +none$/m);
      expect(await prepare(shell, 'skep account invite alice')).toContain('The link sets its password.');
      expect(await prepare(shell, "skep account passwd alice <<< 'a long password'")).toBe('alice\n');
    };
    const createKeysAsAlice = async (): Promise<void> => {
      const cookie = await signIn(server, { name: 'alice', password: 'a long password' });
      for (const name of ['laptop', 'deploy']) {
        const { payload } = await performInSession(server, cookie, 'createApiKey', { name, role: 'VIEWER' });
        await postGraphQL(server.url, payload.key, '{ viewer { name } }');
      }
    };
    await checkConsoleExamples('docs/server/users.md', shell, {
      before: { 'skep account remove-second-factor': resetPassword, 'skep account rm': createKeysAsAlice },
      varying: [/\(\w{8}\)/, /(?<=(?:laptop|deploy) +)[a-z0-9]{8}(?= )/],
    });
  });
});
