// The examples about access: links, accounts, keys and sessions. They need no engines.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRequester, type GraphQLRequester } from '../../../lab/client.ts';
import { type ServerProcess, startServer } from '../../../lab/processes.ts';
import { send } from '../../server/api/raw.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { getOrigin, requestSession, signIn } from '../../support/console-session.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { createManualShell, withReplacements } from '../../support/manual-shell.ts';
import { runServerCommand } from '../../support/server-command.ts';
import { snippet } from '../../support/snippets.ts';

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

  it('docs/sign-in.md: a link signs in once, until its session is revoked', async () => {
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
    const { revokeSession } = await graphql(snippet('docs/sign-in.md', 'Revoke'), sessions[0]);
    expect(revokeSession).toEqual({ state: 'SUCCEEDED', failure: null });
    expect((await query()).status).toBe(401);
    expect((await graphql('{ sessions { id } }')).sessions).toEqual([]);
  });

  // This page lists the accounts, so it runs before others create any.
  it('docs/accounts.md', async () => {
    const shell = withReplacements(createManualShell({ dir, members: [], server }), {
      'https://skep.example.org:4000': getOrigin(server),
      '/var/lib/skep': join(dir, 'data'),
    });
    await checkConsoleExamples('docs/accounts.md', {
      ...shell,
      paste: (command) => shell.paste(`${command} <<< 'a long password'`),
    });
    await graphql('mutation { deleteAccount(input: { account: "demo" }) { state } }');
  });

  it('docs/access.md', async () => {
    const shell = createManualShell({ dir, members: [], server });
    await checkConsoleExamples(
      'docs/access.md',
      {
        ...shell,
        paste: (command) => shell.paste(`${command} <<< 'a long password'`),
      },
      { varying: [/^\w{8}(?= {3})|\(\w{8}\)/] },
    );
  });

  it('docs/sign-in.md: the command on the server', async () => {
    const [box = ''] = readShellBlocks('docs/sign-in.md', '## Sign in for the first time');
    const [program, ...words] = box.trim().replace('/var/lib/skep', join(dir, 'data')).split(' ');
    expect(program).toBe('skep-server');
    expect(await runServerCommand(words)).toMatchObject({
      code: 0,
      text: expect.stringMatching(/#ticket=skep_ticket_/),
    });
  });
});
