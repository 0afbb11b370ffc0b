// Repositories and the server around them: a git server that hangs, a proxy, a restore, and a machine without git.
import { existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { reservePort } from '../../../../../lab/processes.ts';
import { startConnectProxy } from '../../../../support/connect-proxy.ts';
import { postgresLacks } from '../../../../support/database.ts';
import { createTestCa } from '../../../../support/git/certificates.ts';
import { type RepositoryFixture, startRepositoryFixture } from '../../../../support/git/fixture.ts';
import { toStackFile } from '../../../../support/git/follow-fixture.ts';
import { type GitServer, startGitServer } from '../../../../support/git/http-server.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import { runServerCommand } from '../../../../support/server-command.ts';
import { service, toFiles } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';

describe('repositories and their server', () => {
  const env: NodeJS.ProcessEnv = {};
  let fixture: RepositoryFixture;
  let server: GitServer;
  beforeAll(async () => {
    const agentEnv = () => ({ SKEP_AGENT_ALLOW: 'default,services' });
    [fixture, server] = await Promise.all([
      startRepositoryFixture({ processes: 'server', env, agentEnv }),
      startGitServer(),
    ]);
  });
  afterAll(() => Promise.all([fixture?.system.stop(), server?.close()]));

  /** The settings apply until the next restart. */
  const restart = async (settings: NodeJS.ProcessEnv = {}): Promise<void> => {
    await fixture.system.server.stop();
    Object.assign(env, settings);
    await fixture.system.server.start();
    for (const name of Object.keys(settings)) delete env[name];
  };
  const waitForRunningCommit = (id: string) =>
    until(async () => {
      const { gitSources } = await fixture.system.graphql('{ gitSources { runningCommit { id } } }');
      return gitSources[0].runningCommit?.id === id;
    }, `${id} is deployed`);

  it('end a fetch that hangs, report it once, and keep serving the other repositories', async () => {
    const { system, add, update, show, perform, waitForHead, dataDir } = fixture;
    const [hanging, healthy] = [
      await server.createRepository('hanging'),
      await server.createRepository('healthy'),
    ];
    const first = await hanging.commit({ file: '1' });
    await healthy.commit({ file: '1' });
    await add('hanging', hanging.url);
    await add('healthy', healthy.url);
    let openRequests = 0;
    hanging.intercept((_, response) => {
      openRequests += 1;
      response.once('close', () => (openRequests -= 1));
      return true;
    });
    const second = await hanging.commit({ file: '2' });
    await update('hanging');
    await until(async () => openRequests === 1, 'the fetch hangs');
    const next = await healthy.commit({ file: '2' });
    await update('healthy');
    await waitForHead('healthy', next);
    expect((await show('hanging')).fetchFailure).toBeNull();
    await perform('removeRepository', { repository: 'healthy' });

    await restart({ SKEP_GIT_SECONDS: '1', SKEP_WEBHOOK_GRACE_SECONDS: '1' });
    expect((await waitForProblem(system, 'FETCH_OVERDUE')).cause).toBe(
      'the git server did not finish within 1 s',
    );
    await until(async () => openRequests === 0, 'no git process is left');
    expect((await show('hanging')).head.id).toBe(first);

    await restart();
    expect((await listProblems(system)).filter(({ kind }) => kind === 'FETCH_OVERDUE')).toHaveLength(1);
    await until(async () => openRequests === 1, 'the fetch hangs again');
    hanging.intercept(null);
    await update('hanging');
    await waitForHead('hanging', second);
    await waitForProblemToEnd(system, 'FETCH_OVERDUE');
    await perform('removeRepository', { repository: 'hanging' });
    expect(readdirSync(join(dataDir, 'git-cache'))).toEqual([]);
  });

  it('are saved once, with their token, when the server is killed while it adds them', async () => {
    const { system, add, perform, waitForHead } = fixture;
    const origin = await server.createRepository('killed', { credentials: 'git:token' });
    const id = await origin.commit({ file: '1' });
    origin.intercept(() => true);
    const input = { password: 'token', idempotencyKey: 'killed' };
    await add('killed', origin.url, { ...input, waitSeconds: 0 });
    await until(async () => origin.requests.length > 0, 'the check has started');
    await system.server.kill9();
    origin.intercept(null);
    await system.server.start();
    expect((await add('killed', origin.url, input)).state).toBe('SUCCEEDED');
    await waitForHead('killed', id);
    expect((await system.graphql('{ repositories { name } }')).repositories).toEqual([{ name: 'killed' }]);
    await perform('removeRepository', { repository: 'killed' });
  });

  it('use the proxy of the server, and keep its password out of what they store', async () => {
    const tls = createTestCa(fixture.system.dir);
    const [proxy, secure, closedPort] = [
      await startConnectProxy(),
      await startGitServer({ tls }),
      await reservePort(),
    ];
    onTestFinished(() => Promise.all([proxy.close(), secure.close()]).then(() => undefined));
    const id = await (await secure.createRepository('proxied')).commit({ file: '1' });
    await restart(proxy.env);
    const add = () =>
      fixture.add('proxied', `https://127.0.0.1:${closedPort}/proxied.git`, { caCertificate: tls.ca });
    expect((await add()).failure.message).toMatch(/CONNECT.*403|403.*CONNECT/);
    proxy.route(closedPort, Number(new URL(secure.origin).port));
    expect((await add()).payload.repository.head.id).toBe(id);
    expect(/p(@|%40)ssword/.test(await fixture.readStoredText())).toBe(false);
    await fixture.perform('removeRepository', { repository: 'proxied' });
  });

  it('work with a git that cannot pin addresses, and warn of it once', async () => {
    const { system, add, perform } = fixture;
    const tls = createTestCa(system.dir);
    const secure = await startGitServer({ tls });
    onTestFinished(secure.close);
    const origin = await secure.createRepository('named');
    const id = await origin.commit({ file: '1' });
    const listWarnings = async (version: string): Promise<string[]> => {
      const folder = mkdtempSync(join(system.dir, 'git-'));
      const script = `[ "$1" != --version ] || exec echo git version ${version}\nPATH=\${PATH#*:} exec git "$@"`;
      writeFileSync(join(folder, 'git'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
      await restart({ PATH: `${folder}:${process.env.PATH}` });
      const added = await add('named', origin.url.replace('127.0.0.1', 'localhost'), {
        caCertificate: tls.ca,
      });
      expect(added.payload.repository.head.id).toBe(id);
      await perform('removeRepository', { repository: 'named' });
      return readFileSync(system.server.logPath, 'utf8').match(/^.*install git 2\.37 or newer.*$/gm) ?? [];
    };
    expect(await listWarnings('2.37.0')).toEqual([]);
    expect(await listWarnings('2.34.1')).toEqual([expect.stringContaining('2.34.1')]);
    await restart();
  });

  it('need git, while everything else works without it', async () => {
    const { system, add, perform, cluster } = fixture;
    const origin = await server.createRepository('plain');
    await origin.commit({ file: '1' });
    await restart({ PATH: mkdtempSync(join(system.dir, 'empty-')) });
    expect((await add('plain', origin.url)).failure).toMatchObject({
      message: 'plain was not saved: git is not installed on the Skep server',
    });
    await expect(system.graphql('{ scanHostKeys(url: "git@127.0.0.1:x.git") { key } }')).rejects.toThrow(
      'ssh is not installed',
    );
    await add('plain', origin.url, { skipCheck: true });
    expect((await waitForProblem(system, 'FETCH_OVERDUE')).nextStep.text).toContain('Install git');
    const input = { cluster, stack: 'other', files: toFiles({ web: service('1') }), resolveImage: 'NEVER' };
    expect((await perform('deployStack', { ...input, waitSeconds: 120 })).state).toBe('SUCCEEDED');
    await restart();
    await waitForProblemToEnd(system, 'FETCH_OVERDUE');
  });

  it.skipIf(postgresLacks('a restore into the data folder'))(
    'are restored from a backup with their token, variables and webhook secret, and without a cache',
    async () => {
      const { system, add, perform, dataDir } = fixture;
      const origin = await server.createRepository('restored', { credentials: 'git:token' });
      const toFile = (release: string) =>
        toStackFile({ web: service(release, { labels: ['colour=$COLOUR'] }) });
      const first = await origin.commit({ 'shop.yml': toFile('1') });
      const variables = [{ name: 'COLOUR', value: 'green' }];
      const { payload } = await add('restored', origin.url, { password: 'token', variables });
      const stacks = [
        { stack: 'shop', paths: ['shop.yml'], resolveImage: 'NEVER', confirmedVariables: ['COLOUR'] },
      ];
      expect((await perform('followStack', { repository: 'restored', stacks })).failure).toBeNull();
      await waitForRunningCommit(first);

      const backup = join(system.dir, 'backup.tar.gz');
      const saved = await runServerCommand(['backup', '--data', dataDir, '--to', backup]);
      expect(saved).toMatchObject({ code: 0, text: expect.not.stringContaining('git-cache') });
      await system.server.stop();
      const second = await origin.commit({ 'shop.yml': toFile('2') });
      expect((await runServerCommand(['restore', '--from', backup, '--to', dataDir, '--force'])).code).toBe(
        0,
      );
      expect(existsSync(join(dataDir, 'git-cache'))).toBe(false);
      await system.server.start();
      await fixture.waitForHead('restored', second);
      await waitForAgents(system.graphql);
      // After a restore, changed files wait for a confirmation.
      expect((await perform('followStack', { repository: 'restored', stacks })).failure).toBeNull();
      await waitForRunningCommit(second);

      const third = await origin.commit({ 'shop.yml': toFile('3') });
      const headers = { 'x-gitlab-token': payload.webhookSecret };
      expect((await fetch(payload.repository.webhookUrl, { method: 'POST', headers })).status).toBe(202);
      await waitForRunningCommit(third);
    },
  );
});
