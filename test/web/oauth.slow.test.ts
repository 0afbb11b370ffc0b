// A colleague signs in to a frontend that uses a standard OAuth library and with `skep login`, in a real browser.
// The server has the README's self-signed certificate.
import { once } from 'node:events';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../support/at.ts';
import { browserSkipReason, findViolations, openBrowser, openBrowserSession } from '../support/browser.ts';
import { checkConsoleExamples } from '../support/console-examples.ts';
import { generateCode, password } from '../support/credentials.ts';
import { readShellBlocks } from '../support/doc-commands.ts';
import { withReplacements } from '../support/manual-shell.ts';
import { clientSecret, writeOidcSettings } from '../support/oidc-fixture.ts';
import { startProvider } from '../support/oidc-provider.ts';
import { securePost } from '../support/secure-app.ts';
import { type CliRunner, type CliRunResult, createCliRunner } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

const imports = { oauth4webapi: '/oauth.js', '@skep/client': '/client.js' };

describe.skipIf(browserSkipReason !== null)('a colleague', () => {
  const env: NodeJS.ProcessEnv = {};
  let system: System;
  let pages: Server;
  let browser: Browser;
  /** Alice's browser, which stays signed in after the first test. */
  let page: Page;
  let frontendUrl: string;
  let serverUrl: string;
  let certificateFile: string;

  const asAdmin = async (query: string): Promise<Record<string, any>> => {
    const certificate = readFileSync(certificateFile, 'utf8');
    const { data, errors } = await securePost(
      `${serverUrl}/graphql`,
      certificate,
      system.server.adminKey,
      query,
    );
    if (errors || !data) throw new Error(JSON.stringify(errors));
    return data;
  };
  const restart = async (settings: NodeJS.ProcessEnv): Promise<void> => {
    await system.server.stop();
    Object.assign(env, settings);
    await system.server.start();
    await until(async () => {
      const { hosts } = await asAdmin('{ hosts { edges { node { status } } } }');
      return hosts.edges.every(({ node }: any) => node.status === 'CONNECTED');
    }, 'the agents are back');
  };
  const openPage = async (): Promise<Page> =>
    (await openBrowserSession(browser, { ignoreHTTPSErrors: true })).page;

  beforeAll(async () => {
    const script = readFileSync(new URL('../fixtures/oauth-frontend.txt', import.meta.url), 'utf8');
    const html = `<script type="importmap">${JSON.stringify({ imports })}</script><script type="module" src="/page.js"></script>`;
    const files: Record<string, () => string | Buffer> = {
      '/': () => html,
      '/blank': () => '<title>Another site</title>',
      '/page.js': () => script.replace('https://skep.example.org', serverUrl),
      '/oauth.js': () => readFileSync(createRequire(import.meta.url).resolve('oauth4webapi')),
      '/client.js': () => readFileSync(new URL('../../dist/client/client.js', import.meta.url)),
    };
    pages = createServer(({ url = '' }, response) => {
      const path = at(url.split('?'), 0);
      response
        .setHeader('content-type', path.endsWith('.js') ? 'text/javascript' : 'text/html')
        .end(files[path]?.());
    });
    await once(pages.listen(0, '127.0.0.1'), 'listening');
    // For a browser, localhost and 127.0.0.1 are different sites.
    frontendUrl = `http://localhost:${(pages.address() as AddressInfo).port}`;
    // The provider lives in real time.
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 1 }, hosts: 2, env });
    await system.formSwarm();
    serverUrl = new URL(system.server.url).origin.replace('http:', 'https:');
    certificateFile = join(system.dir, 'data/tls-certificate.pem');
    await restart({ SKEP_TLS: 'self-signed', SKEP_REDIRECT_URLS: frontendUrl });
    browser = await openBrowser();
    page = await openPage();
  });
  afterAll(async () => {
    await browser?.close();
    pages?.close();
    await system?.stop();
  });

  const getWorker = (): string => at(system.members, 1).host.hostname;
  const click = (on: Page, name: string): Promise<void> =>
    on.getByRole('button', { name, exact: true }).click();

  /** Runs a command that prints a link, and hands the link to `visit`. What that returns is typed into the command. */
  const runLogin = async (
    skep: CliRunner,
    line: string,
    visit: (link: string) => Promise<string | undefined>,
  ): Promise<CliRunResult> => {
    const child = skep.start(line);
    onTestFinished(() => void child.kill());
    const closed = once(child, 'close');
    const output = { out: '', err: '' };
    for (const [name, stream] of [
      ['out', child.stdout],
      ['err', child.stderr],
    ] as const)
      stream?.on('data', (text) => {
        output[name] += text;
      });
    const link = await until(() => {
      const found = /(https:\S+\/oauth\/authorize\S+)\n/.exec(output.err)?.[1];
      if (!found) throw new Error(output.err);
      return found;
    }, 'skep prints the link');
    const typed = await visit(link);
    if (typed !== undefined) child.stdin?.write(typed);
    const [code] = await closed;
    return { code, ...output };
  };
  const copyCode = async (link: string): Promise<string> => {
    await page.goto(link);
    await click(page, 'Allow');
    await page.getByText('Never pass this code on').waitFor();
    return `  ${await page.getByLabel('Code').inputValue()} \r\n`;
  };

  /** The page drains the worker and follows it over a WebSocket, and `skep` activates it after a redirect. */
  const drainAndActivate = async (on: Page, name: string): Promise<void> => {
    await click(on, 'Allow');
    await on.getByText(`Signed in as ${name}`).waitFor();
    const observed = await on.evaluate(`(async () => {
      const { skep } = await import('/page.js');
      const { eventCursor: after } = await skep.request('{ eventCursor }');
      const events = skep.subscribe(
        'subscription($after: String) { nodeChanged(after: $after, fields: [AVAILABILITY]) { cursor node { availability } } }',
        {},
        { after },
      );
      const { drainNodes } = await skep.request('mutation { drainNodes(input: { nodes: ["${getWorker()}"] }) { state } }');
      return [drainNodes.state, (await events.next()).value.nodeChanged.node.availability];
    })()`);
    expect(observed).toEqual(['SUCCEEDED', 'DRAIN']);
    expect(
      (await on.context().cookies(serverUrl)).find(({ name }) => name.endsWith('skep_session')),
    ).toMatchObject({
      sameSite: 'Strict',
      httpOnly: true,
      secure: true,
    });

    // The test opens the printed link itself.
    const skep = createCliRunner(system.dir, { BROWSER: 'true' });
    const login = await runLogin(skep, `login ${serverUrl}/ --pin ${certificateFile}`, async (link) => {
      const callback = new URL(link).searchParams.get('redirect_uri');
      expect((await fetch(`${callback}?code=forged&state=guessed`)).status).toBe(404);
      await on.goto(link);
      await click(on, 'Allow');
      await on.getByText('return to the terminal').waitFor();
      return undefined;
    });
    expect(login).toMatchObject({ code: 0, out: expect.stringContaining(`Logged in as ${name} until`) });
    expect(await skep(`node update --availability active ${getWorker()}`)).toMatchObject({ code: 0 });

    expect((await skep('audit --action drainNodes')).out).toContain(`${name} (${frontendUrl})`);

    const { nodeHistory } = await asAdmin(
      '{ nodeHistory(first: 2) { edges { node { new actor { kind name client } } } } }',
    );
    expect(nodeHistory.edges.map(({ node }: any) => node)).toEqual([
      { new: 'ACTIVE', actor: { kind: 'PERSON', name, client: 'skep-cli' } },
      { new: 'DRAIN', actor: { kind: 'PERSON', name, client: frontendUrl } },
    ]);
  };

  it('is invited, sets a password and a second factor, drains a node from another site, and activates it after skep login', async () => {
    const { inviteAccount } = await asAdmin(
      'mutation { inviteAccount(input: { name: "alice", role: OPERATOR }) { link } }',
    );
    const setup = await openPage();
    await setup.goto(inviteAccount.link);
    await setup.getByLabel('New password').fill(password);
    await click(setup, 'Set the password');
    await setup.getByRole('navigation', { name: 'Pages' }).waitFor();
    await setup.goto(`${serverUrl}/access`);
    await click(setup, 'Add a second factor');
    const dialog = setup.getByRole('dialog');
    const secret = await dialog.getByRole('textbox', { name: 'setup key' }).inputValue();
    await dialog.getByLabel('Current password').fill(password);
    await dialog.getByRole('textbox', { name: /^Code/ }).fill(generateCode(secret, system.now()));
    await click(setup, 'Add the second factor');
    await click(setup, 'Done');
    await setup.context().close();

    await page.goto(frontendUrl);
    await page.getByLabel('Name').fill('alice');
    await page.getByLabel('Password').fill(password);
    expect(await page.getByLabel('API key').count()).toBe(0);
    await click(page, 'Sign in');
    // The current code may be used up, and the server also accepts the next one.
    await page.getByLabel('Code').waitFor();
    await page.getByLabel('Code').fill(generateCode(secret, new Date(system.now().getTime() + 30_000)));
    await click(page, 'Sign in');
    await page.getByRole('heading', { name: `Allow ${frontendUrl} to act as you?` }).waitFor();
    expect(await findViolations(page)).toEqual([]);
    await drainAndActivate(page, 'alice');
  });

  it('cannot be made to confirm in a frame, from another site or for an unlisted redirect', async () => {
    await page.goto(frontendUrl);
    await page.getByRole('button', { name: 'Allow' }).waitFor();
    const consentPage = new URL(page.url());

    await page.goto(`${frontendUrl}/blank`);
    const refusal = page.waitForEvent('console', (message) =>
      message.text().includes("frame-ancestors 'none'"),
    );
    await page.setContent(`<iframe src="${consentPage}"></iframe>`);
    await refusal;
    expect(await page.frameLocator('iframe').getByRole('button').count()).toBe(0);

    const response = page.waitForResponse((candidate) => candidate.url().includes('/oauth/consent'));
    await page.setContent(
      `<form method="post" action="${serverUrl}/oauth/consent${consentPage.search}"><button>Win</button></form>`,
    );
    await click(page, 'Win');
    expect((await response).status()).toBe(403);

    consentPage.searchParams.set('redirect_uri', `${frontendUrl}/blank`);
    await page.goto(consentPage.href);
    await page.getByRole('alert').getByText('SKEP_REDIRECT_URLS').waitFor();
    expect([page.url(), await page.getByRole('button', { name: 'Allow' }).count()]).toEqual([
      consentPage.href,
      0,
    ]);
  });

  it('follows docs/start/cli-and-console.md, and the logout ends the session', async () => {
    const skep = createCliRunner(system.dir, {});
    copyFileSync(certificateFile, join(skep.env.HOME ?? '', 'tls-certificate.pem'));
    const countSessions = async (): Promise<number> => (await asAdmin('{ sessions { id } }')).sessions.length;
    const sessionsBefore = await countSessions();
    const paste = async (command: string) => {
      const line = command.replace(/^skep | #.*/g, '');
      const { code, out, err } = await (line.startsWith('login')
        ? runLogin(skep, line, copyCode)
        : skep(line));
      return { code, output: `${err}${out}` };
    };
    const shell = withReplacements(
      { paste, save: (name, text) => writeFileSync(join(skep.env.HOME ?? '', name), text) },
      { 'https://skep.example.org:4000': serverUrl, 'context skep.example.org': 'context 127.0.0.1' },
    );
    await checkConsoleExamples('docs/start/cli-and-console.md', shell, { section: '## Log in' });
    expect(await shell.paste('skep logout')).toEqual({
      code: 0,
      output: 'Logged out of the context skep.example.org. Log in again: skep login\n',
    });
    expect(await shell.paste('skep node ls')).toEqual({
      code: 5,
      output: 'Error: You are not logged in.\nHint: Run: skep login\nCode: NO_KEY\n',
    });
    expect(await countSessions()).toBe(sessionsBefore);
  });

  it('over SSH keeps the key of a context, and is told to log in again instead of acting as that key', async () => {
    const skep = createCliRunner(system.dir, {
      BROWSER: 'true',
      SSH_CONNECTION: '10.0.0.2 50000 10.0.0.1 22',
    });
    expect((await skep(`login ${serverUrl}`)).err).toContain('Repeat the command with --pin');
    await skep(`context create main --server ${serverUrl} --pin ${certificateFile}`, {
      input: system.server.adminKey,
    });
    expect((await runLogin(skep, 'login', copyCode)).out).toMatch(/^Logged in as alice .* context main/);

    const { sessions } = await asAdmin('{ sessions { id } }');
    await asAdmin(`mutation { revokeSession(input: { id: "${sessions.at(-1).id}" }) { state } }`);
    expect(await skep('node ls')).toMatchObject({
      code: 5,
      err: expect.stringContaining('Log in again: skep login'),
    });
    expect((await skep('logout')).out).toContain('Commands use its API key again');
    expect((await skep('whoami --quiet')).out).toBe('first admin\n');
  });

  it('does the same through OpenID', async () => {
    const provider = await startProvider({
      redirectUri: `${serverUrl}/session/callback`,
      secret: clientSecret,
      accounts: { bob: { preferred_username: 'bob', groups: ['ops'] } },
    });
    onTestFinished(() => provider.stop());
    await restart(
      writeOidcSettings(system.dir, provider.issuer, '[{ group: ops, role: OPERATOR, clusters: ["*"] }]'),
    );

    const other = await openPage();
    await other.goto(frontendUrl);
    await other.getByRole('link', { name: 'Sign in with Example' }).click();
    await other.waitForURL(`${provider.issuer}/**`);
    await other.getByLabel('Name').fill('bob');
    await click(other, 'Enter');
    await drainAndActivate(other, 'bob');
  });

  it('replaces the first admin key with an account, and gets no advice about that account', async () => {
    const skep = createCliRunner(system.dir, { SSH_CONNECTION: '10.0.0.2 50000 10.0.0.1 22' });
    const input = system.server.adminKey;
    await skep(`context create main --server ${serverUrl} --pin ${certificateFile}`, { input });
    const [invite, login, revoke] = readShellBlocks('docs/start/install.md', '## Replace the first admin key')
      .join('')
      .replaceAll(/^skep /gm, '')
      .split('\n');
    page = await openPage();
    await page.goto((await skep(invite)).out.trim());
    await page.getByLabel('New password').fill(password);
    await click(page, 'Set the password');
    await page.getByRole('navigation', { name: 'Pages' }).waitFor();
    expect((await runLogin(skep, login, copyCode)).out).toMatch(/^Logged in as sam/);
    const { code, err } = await skep(revoke);
    expect({ code, err }).toEqual({ code: 0, err: expect.not.stringContaining('sam') });
    await expect(asAdmin('{ eventCursor }')).rejects.toThrow('UNAUTHENTICATED');
    expect((await skep('whoami --quiet')).out).toBe('sam\n');
  });
});
