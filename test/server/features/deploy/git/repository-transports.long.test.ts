// `skep repo` against real git over HTTPS and SSH, the problem of a failing fetch, and where secrets may appear.
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { CallRecord } from '../../../../../lab/simulated/http-server.ts';
import type { SimulatedEngine } from '../../../../../lab/simulated/world.ts';
import { at } from '../../../../support/at.ts';
import { readAuditHead } from '../../../../support/audit-log.ts';
import { createTestCa } from '../../../../support/git/certificates.ts';
import { type RepositoryFixture, startRepositoryFixture } from '../../../../support/git/fixture.ts';
import { toStackFile } from '../../../../support/git/follow-fixture.ts';
import { type GitServer, startGitServer } from '../../../../support/git/http-server.ts';
import { hasSshServer, sshServerMissing, startSshGitServer } from '../../../../support/git/ssh-server.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import { service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';

/** Returns the command lines of the processes that this one started, directly or not. */
const listChildCommands = (pid: number | string = process.pid): string[] => {
  try {
    return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')
      .split(' ')
      .filter(Boolean)
      .flatMap((child) => [readFileSync(`/proc/${child}/cmdline`, 'utf8'), ...listChildCommands(child)]);
  } catch {
    // The process has ended meanwhile.
    return [];
  }
};

describe('repositories over HTTPS and SSH', () => {
  let fixture: RepositoryFixture;
  let server: GitServer;
  let skep: CliRunner;
  let ca: string;
  const saveFile = (name: string, content: string): string => {
    writeFileSync(join(fixture.system.dir, name), content);
    return join(fixture.system.dir, name);
  };
  beforeAll(async () => {
    fixture = await startRepositoryFixture({
      env: { SKEP_GIT_MAX_MIB: '1' },
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }),
    });
    skep = createAdminCli(fixture.system);
    const tls = createTestCa(fixture.system.dir);
    ca = tls.ca;
    server = await startGitServer({ tls });
  });
  afterEach(async () => {
    for (const { id } of (await fixture.system.graphql('{ repositories { id } }')).repositories)
      await fixture.perform('removeRepository', { repository: id });
    await waitForProblemToEnd(fixture.system, 'FETCH_OVERDUE');
  });
  afterAll(() => Promise.all([fixture?.system.stop(), server?.close()]));

  it('use a token and an own CA, and reveal neither the token nor variables', async () => {
    const [token, value] = ['t0ken"$(x) %s\\n-9f31', 'value-of-a-variable-9f31'];
    const basic = btoa(`ci:${token}`);
    const origin = await server.createRepository('https', { credentials: `ci:${token}` });
    const id = await origin.commit({ 'stack.yml': '1' }, { subject: 'First' });
    const url = origin.url.replace('127.0.0.1', 'localhost');
    const add = `repo add https ${url} -u ci --password-stdin --variables-file ${saveFile('.env', `DB=${value}\n`)}`;
    const untrusted = await skep(add, { input: token });
    expect(untrusted).toMatchObject({ code: 1, err: expect.stringContaining('from an unknown CA') });

    const commands: string[] = [];
    origin.intercept(() => commands.push(...listChildCommands()) < 0);
    const added = await skep(`${add} --webhook --ca-file ${saveFile('ca.pem', ca)}`, {
      input: `${token}\r\n`,
    });
    expect(added.out).toContain(`https is at ${id.slice(0, 7)} First (Test Author)`);
    const webhookSecret = /Webhook secret: +(\S+)/.exec(added.out)?.[1] ?? '';
    expect(commands.join('\n')).toContain('remote-https');

    origin.intercept((_, response) => {
      const line = `ERR unknown token ${token} ${basic}\n`;
      response.writeHead(200, { 'content-type': 'application/x-git-upload-pack-advertisement' });
      response.end(`${(line.length + 4).toString(16).padStart(4, '0')}${line}`);
      return true;
    });
    await fixture.update('https');
    expect(await fixture.waitForFailure('https', 'UNREACHABLE')).toContain(
      'unknown token [redacted] [redacted]',
    );
    const shown = await skep('repo show https');
    expect(shown.out).toMatch(/Token: +saved for ci\n.*Variables: +DB\n/s);
    const everything = [await fixture.readStoredText(), ...commands, untrusted.err, shown.out].join('\n');
    for (const secret of ['9f31', basic, webhookSecret])
      expect(everything.includes(secret), secret).toBe(false);
    expect(await skep('repo rm https')).toMatchObject({ code: 0, out: 'https\n' });
  });

  it('use a generated deploy key, and wait for a person when the host keys change', async ({ skip }) => {
    skip(!hasSshServer, sshServerMissing);
    const { system, show, update, waitForHead } = fixture;
    const ssh = await startSshGitServer();
    onTestFinished(ssh.close);
    const origin = await ssh.createRepository('ssh');
    const first = await origin.commit({ 'stack.yml': '1' });
    const [fingerprint] = ssh.listFingerprints();
    const add = `repo add ssh ${origin.url} --interval 24h`;
    expect(await skep(add)).toMatchObject({ code: 2, err: expect.stringContaining(`${fingerprint}`) });
    expect((await skep(`${add} --host-key SHA256:other`)).err).toContain('has no host key SHA256:other');

    const added = await skep(`${add} --host-key ${fingerprint}`);
    expect(added).toMatchObject({ code: 0, err: expect.stringContaining('add its deploy key') });
    expect((await show('ssh')).hostKeys).toMatchObject([{ fingerprint }]);
    expect(await fixture.waitForFailure('ssh', 'ACCESS_DENIED')).toContain('refused the deploy key');
    ssh.authorize(/Deploy key: +(.+)/.exec(added.out)?.[1] ?? '');
    await update('ssh');
    await waitForHead('ssh', first);

    ssh.replaceHostKeys();
    const second = await origin.commit({ 'stack.yml': '2' });
    await update('ssh');
    const { nextStep } = await waitForProblem(system, 'FETCH_OVERDUE', ({ cause }) =>
      cause.includes('host key'),
    );
    expect((await show('ssh')).head.id).toBe(first);
    expect((await skep(`${nextStep.command.replace('skep ', '')} --yes`)).out).toContain(second.slice(0, 7));
    expect((await show('ssh')).hostKeys).toMatchObject(
      ssh.listFingerprints().map((pinned) => ({ fingerprint: pinned })),
    );
    await waitForProblemToEnd(system, 'FETCH_OVERDUE');

    expect((await fixture.readStoredText()).includes('BEGIN OPENSSH PRIVATE KEY')).toBe(false);
    const rotated = await update('ssh', { rotateDeployKey: true });
    expect(rotated.warnings).toMatchObject([{ code: 'DEPLOY_KEY_NEEDED' }]);
    await fixture.waitForFailure('ssh', 'ACCESS_DENIED');
  });

  it('reach no engine, registry or audit log with an unchanged commit, or one that is too large', async () => {
    const { system, add, show, perform } = fixture;
    const origin = await server.createRepository('idle');
    await origin.commit({ 'shop.yml': toStackFile({ web: service('1') }) });
    await add('idle', origin.url, { caCertificate: ca, intervalSeconds: 5 });
    const engine = at(system.members, 0).host as SimulatedEngine;
    const listPaths = (after?: CallRecord): string[] => {
      const calls = engine.calls();
      return calls.slice(after ? calls.indexOf(after) + 1 : 0).map(({ path }) => path);
    };
    await perform('followStack', {
      repository: 'idle',
      stacks: [{ stack: 'shop', paths: ['shop.yml'], resolveImage: 'ALWAYS' }],
    });
    expect(listPaths().join()).toContain('/distribution/');
    const [auditHead, lastCall] = [await readAuditHead(system.graphql), engine.calls().at(-1)];
    // The frozen clock stops the periodic read of services, but one may be due already.
    await system.withFrozenClock(async () => {
      const fetchTimes = new Set<string>();
      await until(
        async () => fetchTimes.add((await show('idle')).fetchedAt).size > 5,
        'it has polled five times',
      );
    });
    expect(listPaths(lastCall).filter((path) => path.startsWith('/distribution'))).toEqual([]);
    expect(listPaths(lastCall).filter((path) => path === '/networks').length).toBeLessThan(3);
    expect(await readAuditHead(system.graphql)).toBe(auditHead);

    const before = await show('idle');
    await origin.commit({ 'shop.yml': toStackFile({ web: service('2') }), data: randomBytes(1_500_000) });
    await waitForProblem(system, 'FETCH_OVERDUE');
    const problems = (await listProblems(system)).filter(({ severity }) => severity !== 'NOTE');
    expect(problems.map(({ kind }) => kind)).toEqual(['FETCH_OVERDUE']);
    expect([(await show('idle')).head, await readAuditHead(system.graphql)]).toEqual([
      before.head,
      auditHead,
    ]);
    expect((await skep('repo show idle')).out).toMatch(/^Stacks: +shop$/m);
    expect((await perform('removeRepository', { repository: 'idle' })).failure.code).toBe('IN_USE');
    expect((await perform('unfollowStack', { stack: 'shop' })).failure).toBeNull();
  });

  it('report a lost branch or a commit that is too large as one problem, and keep their head', async () => {
    const { system, add, update, show, dataDir } = fixture;
    const origin = await server.createRepository('failing');
    await origin.commit({ data: randomBytes(1_500_000) });
    const added = await add('failing', origin.url, { caCertificate: ca, branch: 'main' });
    expect(added.warnings).toMatchObject([{ code: 'REPOSITORY_NOT_FETCHED' }]);
    expect(await waitForProblem(system, 'FETCH_OVERDUE')).toMatchObject({
      what: 'failing cannot be fetched, so new commits are not deployed',
      cause: 'the commit is larger than 1 MiB',
    });
    expect(readdirSync(join(dataDir, 'git-cache'))).not.toContain(added.payload.repository.id);

    const id = await origin.commit({ data: null });
    await update('failing', { intervalSeconds: 5 });
    await waitForProblemToEnd(system, 'FETCH_OVERDUE');
    await origin.removeBranch('main');
    await waitForProblem(system, 'FETCH_OVERDUE', ({ cause }) => cause === 'the branch main does not exist');
    const requestCount = origin.requests.length;
    await until(async () => origin.requests.length > requestCount + 2, 'it has polled again');
    expect((await listProblems(system)).filter(({ kind }) => kind === 'FETCH_OVERDUE')).toHaveLength(1);
    expect((await show('failing')).head.id).toBe(id);
    expect((await skep('repo ls')).out).toMatch(
      /^failing .* main .* Failing: the branch main does not exist$/m,
    );
  });
});
