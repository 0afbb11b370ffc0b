// Adding, changing and removing repositories, their polls and their webhooks, against real git over HTTP.
import { createHmac } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { buildWebhookHeaders } from '../../../../../server/features/monitoring/webhooks/deliver.ts';
import { type RepositoryFixture, startRepositoryFixture } from '../../../../support/git/fixture.ts';
import { type GitServer, startGitServer } from '../../../../support/git/http-server.ts';
import { createPerform } from '../../../../support/perform.ts';
import { until } from '../../../../support/until.ts';

describe('repositories', () => {
  let fixture: RepositoryFixture;
  let server: GitServer;
  beforeAll(async () => {
    [fixture, server] = await Promise.all([startRepositoryFixture(), startGitServer()]);
  });
  afterAll(() => Promise.all([fixture?.system.stop(), server?.close()]));

  const createOrigin = async (name: string, credentials?: string) => {
    const origin = await server.createRepository(name, credentials ? { credentials } : {});
    return { ...origin, firstCommit: await origin.commit({ 'stack.yml': '1' }, { subject: 'First' }) };
  };

  it('are added, polled, changed and removed', async () => {
    const { add, update, show, perform, waitForHead, dataDir } = fixture;
    const origin = await createOrigin('infra');
    const variables = ['A', 'B'].map((name) => ({ name, value: '1' }));
    expect(await add('infra', origin.url, { dryRun: true })).toMatchObject({ state: 'SUCCEEDED' });
    expect(origin.requests).toEqual([]);
    const added = await add('infra', origin.url, { intervalSeconds: 5, variables });
    expect(added).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    expect(added.payload.repository.head.id).toBe(origin.firstCommit);
    expect((await add('INFRA', origin.url)).failure.code).toBe('NAME_TAKEN');
    await waitForHead('infra', await origin.commit({ 'stack.yml': '2' }));

    const next = await origin.commit({ 'stack.yml': '3' }, { branch: 'next' });
    const changes = { branch: 'next', variables: [{ name: 'C', value: '' }], unsetVariables: ['A'] };
    expect((await update('Infra', changes)).payload.webhookSecret).toBeNull();
    expect(await show('infra')).toMatchObject({ head: { id: next }, variableNames: ['B', 'C'] });
    expect((await update('infra', { unsetVariables: ['A'] })).failure.code).toBe('NOT_FOUND');
    const many = Array.from({ length: 1_000 }, (_, index) => ({ name: `V${index}`, value: '' }));
    expect((await update('infra', { variables: many })).failure.code).toBe('TOO_MANY');
    const large = many.slice(0, 17).map(({ name }) => ({ name, value: 'x'.repeat(65_536) }));
    expect((await add('large', origin.url, { variables: large })).failure.code).toBe('TOO_MANY');

    const cache = join(dataDir, 'git-cache', added.payload.repository.id);
    expect(existsSync(cache)).toBe(true);
    expect((await perform('removeRepository', { repository: 'infra' })).state).toBe('SUCCEEDED');
    expect([await show('infra'), existsSync(cache)]).toEqual([undefined, false]);
    expect((await perform('removeRepository', { repository: 'infra' })).failure.code).toBe('NOT_FOUND');
  });

  it('are not saved with settings that cannot read the branch', async () => {
    const { add, update, show } = fixture;
    const origin = await createOrigin('private', 'ci:right');
    await origin.git('tag', 'v1', 'main');
    const login = { username: 'ci', password: 'right' };
    for (const [url, input, message] of [
      [origin.url, {}, 'asks for a user name and token'],
      [origin.url, { ...login, password: 'wrong' }, 'refused access'],
      [origin.url, { ...login, branch: 'v1' }, 'the branch v1 does not exist'],
      [`${server.origin}/other.git`, {}, 'does not exist'],
    ] as const)
      expect((await add('private', url, input)).failure).toMatchObject({
        code: 'FETCH_FAILED',
        message: expect.stringContaining(message),
      });
    expect(await show('private')).toBeUndefined();
    await add('private', origin.url, { ...login, branch: 'refs/tags/v1' });
    expect((await update('private', { password: 'wrong' })).failure.code).toBe('FETCH_FAILED');
    expect((await update('private', { branch: '' })).payload.repository.head.id).toBe(origin.firstCommit);
  });

  it('send a token of Bitbucket with the user name of its kind, unless one is saved', async () => {
    for (const [name, credentials, username] of [
      ['api-token', 'x-bitbucket-api-token-auth:ATATT3x', null],
      ['access-token', 'x-token-auth:ATCTT3x', null],
      ['own-name', 'zoe:ATATT3x', 'zoe'],
    ] as const) {
      const { url } = await createOrigin(name, credentials);
      expect(
        (await fixture.add(name, url, { username, password: credentials.split(':')[1] })).failure,
      ).toBeNull();
    }
  });

  it('send their token to no other host, neither after a change of the URL nor on a redirect', async () => {
    const { add, update, show } = fixture;
    const otherServer = await startGitServer();
    onTestFinished(otherServer.close);
    const other = await otherServer.createRepository('moved', { credentials: 'git:token' });
    const origin = await createOrigin('moved', 'git:token');
    await add('moved', origin.url, { password: 'token' });
    origin.intercept(({ url }, response) => {
      response.writeHead(301, { location: `${otherServer.origin}${url}` }).end();
      return true;
    });
    await update('moved');
    await fixture.waitForFailure('moved', 'REDIRECTED');
    expect(other.requests).toEqual([]);

    await update('moved', { url: other.url, skipCheck: true });
    await fixture.waitForFailure('moved', 'ACCESS_DENIED');
    expect(await show('moved')).toMatchObject({ hasPassword: false, head: null });
    expect(new Set(other.requests.map(({ headers }) => headers.authorization))).toEqual(new Set([undefined]));
  });

  it('get the suffix .git if the git server redirects a URL without it, as GitLab does', async () => {
    const { add, update, show } = fixture;
    const origin = await createOrigin('gitlab', 'git:token');
    const url = origin.url.replace(/\.git$/, '');
    expect((await add('gitlab', url)).failure.message).toContain(
      `with ${origin.url} the git server asks for a user name and token`,
    );
    expect((await add('gitlab', `${url}/`, { password: 'token' })).failure).toBeNull();
    expect(await show('gitlab')).toMatchObject({ url: origin.url, head: { id: origin.firstCommit } });
    expect((await update('gitlab', { url })).payload.repository.url).toBe(origin.url);

    origin.intercept((_, response) => {
      response.writeHead(301, { location: `${server.origin}/elsewhere.git/info/refs` }).end();
      return true;
    });
    expect((await add('renamed', url)).failure.message).toContain('the git server redirects');
    expect(await show('renamed')).toBeUndefined();
  });

  it('refuse bad input, and plain HTTP for a key that is limited to clusters', async () => {
    const { add, perform, system, cluster } = fixture;
    const url = `${server.origin}/none.git`;
    for (const input of [
      { url: 'file:///srv/infra.git' },
      { name: '../x' },
      { branch: '--all' },
      { intervalSeconds: 0 },
      { password: 'a\nb' },
      { caCertificate: 'text' },
      { hostKeys: ['SHA256:abc'] },
    ])
      expect(await perform.error('addRepository', { name: 'x', url, ...input })).toMatchObject({
        code: 'BAD_USER_INPUT',
        message: expect.stringContaining(`input.${Object.keys(input)[0]}`),
      });
    expect((await add('x', 'git@127.0.0.1:x.git', { dryRun: true })).failure.message).toContain('host keys');
    const { payload } = await perform('createApiKey', {
      name: 'one',
      role: 'ADMIN',
      permissions: ['repository:write'],
      clusters: [cluster],
    });
    const refused = await createPerform(system.server.url, payload.key)('addRepository', { name: 'x', url });
    expect(refused.failure).toMatchObject({
      code: 'FORBIDDEN',
      message: expect.stringContaining('plain HTTP'),
    });
  });

  it('fetch on a webhook of GitHub, GitLab, Gitea or Bitbucket, only with the current secret', async () => {
    const { add, update, waitForHead } = fixture;
    const origin = await createOrigin('hooked');
    const { repository, webhookSecret } = (await add('hooked', origin.url)).payload;
    const body = '{"ref":"refs/heads/unrelated"}';
    const toHeaders = (secret: string): Record<string, string>[] => {
      const signature = createHmac('sha256', secret).update(body).digest('hex');
      return [
        { 'X-Hub-Signature-256': `sha256=${signature}` },
        { 'X-Gitlab-Token': secret },
        { 'X-Gitea-Signature': signature },
        { 'X-Hub-Signature': `sha256=${signature}` },
      ];
    };
    const post = async (headers: Record<string, string>, url: string = repository.webhookUrl) =>
      (await fetch(url, { method: 'POST', headers, body })).status;
    const requestCount = origin.requests.length;
    for (const headers of [...toHeaders('wrong'), {}]) expect(await post(headers)).toBe(401);
    expect(await post({ 'X-Gitlab-Token': webhookSecret }, `${repository.webhookUrl}0`)).toBe(401);
    expect((await fetch(repository.webhookUrl)).status).toBe(405);
    expect(origin.requests).toHaveLength(requestCount);
    for (const headers of toHeaders(webhookSecret)) {
      const id = await origin.commit({});
      expect(await post(headers)).toBe(202);
      await waitForHead('hooked', id);
    }
    const rotated = (await update('hooked', { rotateWebhookSecret: true })).payload.webhookSecret;
    expect(await post({ 'X-Gitlab-Token': webhookSecret })).toBe(401);
    expect(await post({ 'X-Gitlab-Token': rotated })).toBe(202);
  });

  it('fetch on a webhook that GitLab signs with its own token', async () => {
    const { add, update, waitForHead } = fixture;
    const origin = await createOrigin('signed');
    const { repository } = (await add('signed', origin.url)).payload;
    const token = `whsec_${Buffer.alloc(32, 7).toString('base64')}`;
    const body = '{"object_kind":"push"}';
    const post = (sentBody = body) =>
      fetch(repository.webhookUrl, {
        method: 'POST',
        headers: buildWebhookHeaders('1', new Date(), body, [token]),
        body: sentBody,
      });
    expect(await (await post()).text()).toContain('--webhook-secret-file');
    await expect(update('signed', { webhookSecret: token.slice(0, 30) })).rejects.toThrow('not a complete');
    expect((await update('signed', { webhookSecret: `${token}\n` })).failure).toBeNull();
    expect((await post(`${body} `)).status).toBe(401);
    const id = await origin.commit({});
    expect((await post()).status).toBe(202);
    await waitForHead('signed', id);
    const records = await fixture.system.graphql('{ auditLog(first: 5) { edges { node { input } } } }');
    expect(JSON.stringify(records)).toContain('webhookSecret');
    expect(JSON.stringify(records)).not.toContain(token);
  });

  it('fetch once more for any number of webhooks that arrive during a fetch', async () => {
    const origin = await createOrigin('busy');
    const { repository, webhookSecret } = (await fixture.add('busy', origin.url)).payload;
    const post = () =>
      fetch(repository.webhookUrl, { method: 'POST', headers: { 'x-gitlab-token': webhookSecret } });
    const countFetches = () => origin.requests.filter(({ method }) => method === 'GET').length;
    const before = countFetches();
    let failHeldFetch: (() => void) | undefined;
    origin.intercept((_, response) => {
      origin.intercept(null);
      failHeldFetch = () => response.writeHead(502).end();
      return true;
    });
    await post();
    await until(async () => failHeldFetch !== undefined, 'the first fetch has started');
    const id = await origin.commit({});
    for (let count = 0; count < 5; count += 1) await post();
    failHeldFetch?.();
    await fixture.waitForHead('busy', id);
    expect(countFetches() - before).toBe(2);
  });
});
