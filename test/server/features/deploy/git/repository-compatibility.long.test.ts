// Git servers that differ from the usual one: in the keys that they accept, their errors and their object format.
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type RepositoryFixture, startRepositoryFixture } from '../../../../support/git/fixture.ts';
import { toStackFile } from '../../../../support/git/follow-fixture.ts';
import { startGitServer } from '../../../../support/git/http-server.ts';
import { hasSshServer, startSshGitServer } from '../../../../support/git/ssh-server.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import { service } from '../../../../support/stack-system.ts';

describe('repositories on other git servers', () => {
  let fixture: RepositoryFixture;
  let skep: CliRunner;
  beforeAll(async () => {
    fixture = await startRepositoryFixture({ agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }) });
    skep = createAdminCli(fixture.system);
  });
  afterAll(() => fixture?.system.stop());

  /** Adds a repository on a new SSH server, which accepts its deploy key. */
  const addOverSsh = async (name: string, settings: readonly string[] = []) => {
    const ssh = await startSshGitServer({ settings });
    onTestFinished(ssh.close);
    const origin = await ssh.createRepository(name);
    const id = await origin.commit({ file: '1' });
    const { payload } = await fixture.add(name, origin.url, {
      hostKeys: ssh.listHostKeys(),
      skipCheck: true,
    });
    ssh.authorize(payload.repository.deployKey);
    await fixture.update(name);
    return { ssh, origin, id };
  };

  it.skipIf(!hasSshServer)('get an RSA deploy key on request, and keep that type', async () => {
    const { show, update, waitForHead } = fixture;
    const { ssh, origin, id } = await addOverSsh('rsa', [
      'PubkeyAcceptedAlgorithms rsa-sha2-256,rsa-sha2-512',
    ]);
    await fixture.waitForFailure('rsa', 'ACCESS_DENIED');
    const changed = await skep('repo update rsa --deploy-key-type RSA');
    const [deployKey = ''] = /ssh-rsa \S+ skep-rsa/.exec(changed.out) ?? [];
    expect([changed.code, (await show('rsa')).deployKey]).toEqual([0, deployKey]);
    ssh.authorize(deployKey);
    expect((await update('rsa', { deployKeyType: 'RSA' })).warnings).toEqual([]);
    await waitForHead('rsa', id);
    expect((await fixture.readStoredText()).includes('BEGIN RSA PRIVATE KEY')).toBe(false);

    const rotated = (await update('rsa', { rotateDeployKey: true })).payload.repository.deployKey;
    expect(rotated).toMatch(/^ssh-rsa /);
    expect(rotated).not.toBe(deployKey);
    expect((await skep(`repo add second ${origin.url} --yes --deploy-key-type rsa`)).out).toMatch(
      /Deploy key: +ssh-rsa /,
    );
    const overHttp = await fixture.add('http', 'http://127.0.0.1/x.git', {
      deployKeyType: 'RSA',
      dryRun: true,
    });
    expect(overHttp.failure.message).toContain('only an SSH URL');
  });

  it.skipIf(!hasSshServer)('report why ssh has failed', async () => {
    const { add, waitForFailure } = fixture;
    const { ssh } = await addOverSsh('cipher', ['Ciphers 3des-cbc']);
    expect(await waitForFailure('cipher', 'UNREACHABLE')).toContain('no matching cipher found');

    const closing = createServer((socket) => socket.resume().end());
    onTestFinished(() => void closing.close());
    await once(closing.listen(0, '127.0.0.1'), 'listening');
    const url = `ssh://git@127.0.0.1:${(closing.address() as AddressInfo).port}/x.git`;
    expect((await add('closed', url, { hostKeys: ssh.listHostKeys() })).failure.message).toContain(
      'Connection closed by 127.0.0.1',
    );
  });

  // Azure DevOps accepts any key at first, and refuses the command.
  it.skipIf(!hasSshServer).for([
    ['azure-key', 'Public key authentication failed.', 'the git server refused the deploy key'],
    [
      'azure-name',
      'TF401019: The Git repository with name x does not exist',
      'the repository does not exist',
    ],
  ] as const)('count the refusal %s as denied access', async ([name, line, message]) => {
    await addOverSsh(name, [`ForceCommand echo "remote: ${line}" >&2; exit 1`]);
    // A change of the branch is checked, so the failure cannot be that of the fetch before the key was accepted.
    const { failure } = await fixture.update(name, { branch: 'main' });
    expect(failure.message).toContain(message);
  });

  it.skipIf(!hasSshServer)('change their object format with the URL, over SSH', async () => {
    const { update, waitForHead } = fixture;
    const { ssh, origin, id } = await addOverSsh('converted');
    await waitForHead('converted', id);
    const converted = await ssh.createRepository('sha256', { objectFormat: 'sha256' });
    const longId = await converted.commit({ file: '1' });
    await update('converted', { url: converted.url });
    await waitForHead('converted', longId);
    await update('converted', { url: origin.url });
    await waitForHead('converted', id);
  });

  it('are followed, planned and synced by ids of SHA-256', async () => {
    const { add, perform, system } = fixture;
    const server = await startGitServer();
    onTestFinished(server.close);
    const origin = await server.createRepository('long', { objectFormat: 'sha256' });
    const commit = (version: string) => origin.commit({ 'shop.yml': toStackFile({ web: service(version) }) });
    const first = await commit('1');
    await add('long', origin.url);
    await fixture.waitForHead('long', first);
    const stacks = [{ stack: 'shop', paths: ['shop.yml'], resolveImage: 'NEVER' }];
    expect((await perform('followStack', { repository: 'long', stacks, commit: first })).failure).toBeNull();
    const second = await commit('2');
    for (const ref of [second, second.slice(0, 40), second.slice(0, 50).toUpperCase()])
      expect(await skep(`repo plan long --ref ${ref}`), ref).toMatchObject({
        out: expect.stringContaining(second.slice(0, 7)),
      });
    expect(await skep(`repo sync long --commit ${second}`)).toMatchObject({ code: 0 });
    expect((await system.graphql('{ gitSources { runningCommit { id } } }')).gitSources).toEqual([
      { runningCommit: { id: second } },
    ]);
  });
});
