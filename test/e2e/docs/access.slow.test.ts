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
import { createManualShell } from '../../support/manual-shell.ts';
import { runServerCommand } from '../../support/server-command.ts';
import { createCliRunner } from '../../support/skep.ts';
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

  it('docs/console.md and docs/sign-in.md: a link signs in once, until its session is revoked', async () => {
    const { createSignInLink } = await graphql(snippet('docs/console.md', 'SignIn'));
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

  it('docs/sign-in.md: accounts and keys, as typed', async () => {
    const skep = createCliRunner(dir, { SKEP_SERVER: server.url, SKEP_KEY: server.adminKey });
    const lines = readShellBlocks('docs/sign-in.md', '## Accounts')
      .filter((text) => text.startsWith('skep '))
      .flatMap((text) => text.trim().split('\n'));
    expect(lines.length).toBeGreaterThan(5);
    for (const line of lines) {
      const { code, err } = await skep(line.replace(/^skep /, ''), { input: 'a long password\n' });
      expect([line, code, code === 0 ? '' : err]).toEqual([line, 0, '']);
    }
  });

  it('docs/sign-in.md: commands on the server', async () => {
    await createCliRunner(dir, { SKEP_SERVER: server.url, SKEP_KEY: server.adminKey })(
      'account create alice',
      {
        input: 'a long password',
      },
    );
    for (const [heading, printed] of [
      ['## Sign in for the first time', /#ticket=skep_ticket_/],
      ['## Accounts', /^[\w-]{20}$/m],
    ] as const) {
      const box = readShellBlocks('docs/sign-in.md', heading).find((text) => text.startsWith('skep-server'));
      const [program, ...words] = (box ?? '').trim().replace('/var/lib/skep', join(dir, 'data')).split(' ');
      expect(program).toBe('skep-server');
      expect(await runServerCommand(words)).toMatchObject({ code: 0, text: expect.stringMatching(printed) });
    }
  });
});
