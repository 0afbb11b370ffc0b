// What a sync says while it waits for an image or a port, what ends the wait, and what its dry run warns about.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { writingCommand } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const webFile = (release: string, fields = {}): string => toStackFile({ web: service(release, fields) });

describe.concurrent('a sync that cannot run', () => {
  let fixture: FollowFixture;
  beforeAll(async () => {
    fixture = await startFollowFixture({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
  });
  afterAll(() => fixture?.stop());

  const follow = async (stack: string, file: string, options = {}) => {
    const repo = await fixture.addRepository(stack, { [`${stack}.yml`]: file });
    await repo.follow({ [stack]: options });
    return repo;
  };
  const skep = (command: string) => createAdminCli(fixture.system)(command);
  const pushImage = (image: string) => fixture.system.machines.world?.pushImage(image);
  const waitForObstacle = (stack: string) =>
    fixture.waitForSource(stack, { state: 'WAITING', issue: { kind: 'CANNOT_RUN' } });
  const waitForProblem = (stack: string) =>
    until(async () => (await fixture.listProblems(stack))[0], 'the wait is listed');

  it.each([
    ['tag', false],
    ['digest', true],
  ])('reports a missing image at once, and deploys when it is pushed (%s)', async (stack, requireDigest) => {
    const image = `known-${stack}:missing`;
    const options = { resolveImage: 'CHANGED', requireDigest };
    const repo = await follow(stack, webFile('1', { image: 'known:1' }), options);
    const id = await repo.push({ [`${stack}.yml`]: webFile('2', { image }) });
    await waitForObstacle(stack);
    expect((await waitForProblem(stack)).nextStep.text).toMatch(/^Push a fix, or push the image/);
    expect((await fixture.listDeployments(stack)).length).toBeLessThanOrEqual(2);
    expect((await repo.sync({ dryRun: true })).warnings).toMatchObject([{ code: 'SYNC_BLOCKED' }]);
    const { err } = await skep(`repo sync ${stack}`);
    expect(err).toContain('Push a fix, or push the image');
    expect(err.split('\n').filter((line) => line.includes('--resolve-image'))).toEqual(
      requireDigest ? [] : [expect.stringContaining(`skep stack follow ${stack} --repo`)],
    );
    expect(await fixture.listReleases(`${stack}_web`)).toEqual(['1']);
    pushImage(image);
    await fixture.waitForCommit(stack, id);
  });

  it('does not put data at risk later, although a user had requested it', async () => {
    const toFile = (image: string, volume: string): string =>
      toStackFile(
        { db: service('1', { image, entrypoint: writingCommand, volumes: [`${volume}:/data`] }) },
        { volumes: { [volume]: {} } },
      );
    const repo = await follow('consent', toFile('known:1', 'old'), { resolveImage: 'CHANGED' });
    const tasks = await fixture.listTaskIds('consent_db');
    await repo.commit({ 'consent.yml': toFile('known-consent:missing', 'new') });
    expect(await repo.sync()).toMatchObject({ failure: { code: 'CANNOT_RUN' } });
    pushImage('known-consent:missing');
    await fixture.waitForSource('consent', { issue: { kind: 'NEEDS_APPROVAL' } });
    expect(await fixture.listTaskIds('consent_db')).toEqual(tasks);
  });

  it.each([
    ['host', 8001, 'NO_NODE_FITS'],
    ['ingress', 8002, 'SYNC_BLOCKED'],
  ])('names the dropped service that holds its %s port', async (mode, published, code) => {
    const fields = { ports: [{ target: 80, published, mode }] };
    const repo = await follow(mode, webFile('1', fields));
    const id = await repo.push({ [`${mode}.yml`]: toStackFile({ api: service('2', fields) }) });
    expect((await waitForObstacle(mode)).issue.failure.hint).toContain(`skep service rm ${mode}_web`);
    expect((await repo.sync({ dryRun: true })).warnings).toMatchObject([{ code }]);
    const { command } = (await waitForProblem(mode)).nextStep;
    expect(command).toBe(`skep stack follow ${mode} --repo ${mode} -c ${mode}.yml --prune`);
    expect(await skep(`${command.replace('skep ', '')} --yes`)).toMatchObject({ code: 0 });
    await fixture.waitForCommit(mode, id);
  });

  it('keeps waiting for a port after a user has synced', async () => {
    const fields = { ports: ['8003:80'] };
    await fixture.deploy('holder', { web: service('1', fields) });
    const repo = await follow('port', webFile('1'));
    const id = await repo.commit({ 'port.yml': webFile('2', fields) });
    expect(await repo.sync()).toMatchObject({ failure: { code: 'CANNOT_RUN' } });
    await fixture.deploy('holder', { web: service('1') });
    await fixture.waitForCommit('port', id);
  });

  it('warns in a dry run that a removed service or stack comes back', async () => {
    const repo = await follow('gone', toStackFile({ web: service('1'), api: service('1') }));
    for (const [name, text] of [
      ['gone_api', 'removed services of gone again: gone_api'],
      ['gone_web', 'gone was removed'],
    ] as const) {
      expect(await skep(`service rm ${name}`)).toMatchObject({ code: 0 });
      expect((await repo.sync({ dryRun: true })).warnings).toMatchObject([
        { code: 'SERVICES_RECREATED', message: expect.stringContaining(text) },
      ]);
    }
  });
});
