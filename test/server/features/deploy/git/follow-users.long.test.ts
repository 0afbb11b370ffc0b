// A followed stack and the users who also change it: drift, rollbacks, pauses, manual syncs and local files.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import {
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { waitForAgents, waitForOperation } from '../../../../support/operations.ts';
import { job, listWarningCodes, service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const webFile = (release: string, fields = {}): string => toStackFile({ web: service(release, fields) });

describe('a followed stack', () => {
  let fixture: FollowFixture;
  const getEngine = () => at(fixture.system.machines.world?.engines() ?? [], 0);

  beforeAll(async () => {
    fixture = await startFollowFixture({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
  });
  afterAll(() => fixture?.stop());

  /** A commit to a second stack shows when Skep has read the branch. */
  const followWithWitness = async (stack: string, file: string, options = {}) => {
    const witness = `witness-${stack}`;
    const repo = await fixture.addRepository(stack, {
      [`${stack}.yml`]: file,
      [`${witness}.yml`]: webFile('0'),
    });
    await repo.follow({ [stack]: options, [witness]: {} });
    let count = 0;
    const pushAndWait = async (files: Record<string, string> = {}): Promise<string> => {
      count += 1;
      const id = await repo.push({ ...files, [`${witness}.yml`]: webFile(String(count)) });
      await fixture.waitForCommit(witness, id);
      return id;
    };
    return { ...repo, pushAndWait };
  };

  it('reports drift with its author, and reverts it only on a sync by a user', async () => {
    const repo = await followWithWitness(
      'drift',
      toStackFile({ web: service('1'), db: service('1'), cache: service('1') }),
    );
    const readDrift = async () =>
      (await fixture.readSource('drift', 'drift { service changedBy { name } }')).drift;
    expect(await readDrift()).toEqual([]);
    await fixture.perform('scaleService', { services: [{ service: 'drift_web', replicas: 2 }] });
    await fixture.changeWithDocker('drift_db', (spec) => {
      spec.TaskTemplate.ContainerSpec.Env = ['V=hotfix'];
    });
    await repo.pushAndWait();
    const expected = [
      { service: 'drift_db', changedBy: { name: 'outside Skep' } },
      { service: 'drift_web', changedBy: { name: 'first admin' } },
    ];
    await until(async () => expect(await readDrift()).toEqual(expected) ?? true, 'the drift is reported');
    expect(await fixture.listReleases('drift_web')).toEqual(['1', '1']);
    expect(await fixture.listDeployments('drift')).toHaveLength(1);
    expect((await repo.sync({ stacks: ['drift'] })).state).toBe('SUCCEEDED');
    expect([await readDrift(), await fixture.listReleases('drift_db')]).toEqual([[], ['1']]);
  });

  it('warns that the next commit reverts an update, but not a restart or the update of a paused stack', async () => {
    const repo = await fixture.addRepository('edited', { 'edited.yml': webFile('1') });
    await repo.follow({ edited: {} });
    const preview = async (fields: object) => {
      const operation = await fixture.perform('updateService', {
        service: 'edited_web',
        dryRun: true,
        ...fields,
      });
      expect(operation.failure).toBeNull();
      return listWarningCodes(operation);
    };
    expect(await preview({ replicas: 2 })).toContain('STACK_FILE_OUTDATED');
    expect(await preview({ forceUpdate: true })).not.toContain('STACK_FILE_OUTDATED');
    for (const [mutation, input] of [
      ['scaleService', { services: [{ service: 'edited_web', replicas: 2 }] }],
      ['removeService', { service: 'edited_web' }],
    ] as const)
      expect(listWarningCodes(await fixture.perform(mutation, { ...input, dryRun: true }))).toContain(
        'STACK_FILE_OUTDATED',
      );
    await fixture.perform('pauseStack', { stack: 'edited' });
    expect(await preview({ replicas: 2 })).not.toContain('STACK_FILE_OUTDATED');
  });

  it('says so when a commit resets the replicas that a user has set', async () => {
    const repo = await fixture.addRepository('scaled', { 'scaled.yml': webFile('1') });
    await repo.follow({ scaled: {} });
    await fixture.perform('scaleService', { services: [{ service: 'scaled_web', replicas: 3 }] });
    await fixture.waitForCommit('scaled', await repo.push({ 'scaled.yml': webFile('2') }));
    expect((await fixture.listDeployments('scaled'))[1]?.warnings).toContainEqual({
      code: 'STACK_FILE',
      message: expect.stringContaining('scales scaled_web from 3 to 1; to keep them, write replicas: 3'),
    });
  });

  it.each([
    ['rollbackStack', (stack: string) => ({ stack })],
    ['rollbackService', (stack: string) => ({ service: `${stack}_web` })],
    ['undoOperation', (_: string, id: string) => ({ id })],
  ])('is paused by %s until a user resumes it', async (mutation, toInput) => {
    const stack = mutation.toLowerCase();
    const repo = await followWithWitness(stack, webFile('1'));
    const { operationId } = await fixture.waitForCommit(
      stack,
      await repo.push({ [`${stack}.yml`]: webFile('2') }),
    );
    const input = toInput(stack, operationId);
    expect(listWarningCodes(await fixture.perform(mutation, { ...input, dryRun: true }))).toContain(
      'SYNC_PAUSED',
    );
    expect((await fixture.readSource(stack)).pause).toBeNull();
    expect((await fixture.perform(mutation, input)).state).toBe('SUCCEEDED');
    expect(await fixture.readSource(stack)).toMatchObject({
      state: 'OUT_OF_SYNC',
      pause: { by: 'first admin' },
    });

    expect(listWarningCodes(await fixture.perform('resumeStack', { stack }))).toEqual(['OUT_OF_SYNC']);
    await repo.pushAndWait();
    await fixture.perform('pauseStack', { stack, reason: 'freeze' });
    const id = await repo.pushAndWait({ [`${stack}.yml`]: webFile('3') });
    expect((await repo.sync({ stacks: [stack] })).failure.code).toBe('SYNC_PAUSED');
    expect(listWarningCodes(await repo.sync())).toEqual(['SYNC_PAUSED']);
    expect(await fixture.listReleases(`${stack}_web`)).toEqual(['1']);
    await fixture.perform('resumeStack', { stack });
    await fixture.waitForCommit(stack, id);
  });

  it('does not deploy a commit that waited behind a rollback', async () => {
    const repo = await fixture.addRepository('behind', { 'behind.yml': webFile('1') });
    await repo.follow({ behind: {} });
    await fixture.waitForCommit('behind', await repo.push({ 'behind.yml': webFile('2') }));
    getEngine().fault({ match: 'GET /secrets', kind: 'hold' });
    const rollback = await fixture.perform('rollbackStack', { stack: 'behind', waitSeconds: 0 });
    await repo.push({ 'behind.yml': webFile('3') });
    await until(async () => (await fixture.listDeployments('behind')).length === 3, 'the sync is queued');
    getEngine().clearFaults();
    expect((await waitForOperation(fixture.system.graphql, rollback.id)).state).toBe('SUCCEEDED');
    await fixture.waitForSource('behind', {
      issue: { failure: { code: 'SYNC_PAUSED' } },
      runningCommit: { id: repo.firstCommit },
    });
    expect(await fixture.listReleases('behind_web')).toEqual(['1']);
  });

  it('deploys the newest of the commits that arrive during a sync, after it', async () => {
    const repo = await followWithWitness('busy', webFile('1'));
    getEngine().fault({
      match: `POST /services/${(await fixture.inspect('busy_web')).ID}/update`,
      kind: 'hold',
    });
    const second = await repo.push({ 'busy.yml': webFile('2') });
    await fixture.waitForSource('busy', { state: 'SYNCING' });
    await repo.pushAndWait({ 'busy.yml': webFile('3') });
    const last = await repo.pushAndWait({ 'busy.yml': webFile('4') });
    expect(listWarningCodes(await fixture.perform('pauseStack', { stack: 'busy' }))).toEqual([
      'SYNC_IN_PROGRESS',
    ]);
    await fixture.perform('resumeStack', { stack: 'busy' });
    getEngine().clearFaults();
    await fixture.waitForCommit('busy', last);
    expect(await fixture.listDeployments('busy')).toMatchObject(
      [repo.firstCommit, second, last].map((id) => ({ state: 'SUCCEEDED', commit: { id } })),
    );
  });

  it('waits for a user if it is manual, and deploys only the commit that was reviewed', async () => {
    const repo = await followWithWitness('manual', webFile('1'), { manual: true });
    const reviewed = await repo.pushAndWait({ 'manual.yml': webFile('2') });
    expect((await fixture.readSource('manual')).state).toBe('OUT_OF_SYNC');
    const commit = await repo.commit({ 'manual.yml': webFile('3') });
    expect((await repo.sync({ commit: reviewed })).failure.code).toBe('OUTDATED_VERSION');
    expect(await fixture.listReleases('manual_web')).toEqual(['1']);
    expect((await repo.sync({ commit })).state).toBe('SUCCEEDED');
    expect(await fixture.listReleases('manual_web')).toEqual(['3']);
  });

  it('rotates configs, and recreates an old one for a rollback', async () => {
    const file = toStackFile(
      { web: service('1', { configs: ['conf'] }) },
      { configs: { conf: { file: 'app.conf' } } },
    );
    const repo = await fixture.addRepository('conf', { 'conf.yml': file, 'app.conf': 'first' });
    const listValues = async (): Promise<string[]> =>
      (await fixture.engine.get('/configs')).map(({ Spec }: any) => atob(Spec.Data)).sort();
    await repo.follow({ conf: {} });
    await fixture.waitForCommit('conf', await repo.push({ 'app.conf': 'second' }));
    expect(await listValues()).toEqual(['first', 'second']);
    await fixture.waitForCommit('conf', await repo.push({ 'app.conf': 'third' }));
    expect(await listValues()).toEqual(['second', 'third']);
    expect((await fixture.rollBack('conf', { to: 1 })).state).toBe('SUCCEEDED');
    const [{ ConfigID }] = (await fixture.inspect('conf_web')).Spec.TaskTemplate.ContainerSpec.Configs;
    expect(atob((await fixture.engine.get(`/configs/${ConfigID}`)).Spec.Data)).toBe('first');
    expect((await fixture.readSource('conf')).runningCommit.id).toBe(repo.firstCommit);
  });

  it('asks the registry only about changed images, or on request, and runs a completed job once', async () => {
    const toFile = (release: string, image: string) =>
      toStackFile({ web: service(release, { image }), migrate: job('exit 0') });
    const repo = await followWithWitness('images', toFile('1', 'nginx:1.27'), { resolveImage: null });
    const listLookups = async (work: () => Promise<unknown>): Promise<string[]> => {
      const earlier = new Set(getEngine().calls());
      await work();
      return getEngine()
        .calls()
        .filter((call) => !earlier.has(call) && call.path.includes('/distribution/'))
        .map(({ path }) => decodeURIComponent(path).replace(/.*\/(.*)\/json.*/, '$1'));
    };
    const release = async (file: string) =>
      fixture.waitForCommit('images', await repo.push({ 'images.yml': file }));
    expect(await listLookups(() => repo.pushAndWait())).toEqual([]);
    expect(await listLookups(() => release(toFile('2', 'nginx:1.27')))).toEqual([]);
    expect(await listLookups(() => release(toFile('2', 'nginx:1.28')))).toEqual(['nginx:1.28']);
    expect(await listLookups(() => repo.sync({ stacks: ['images'], pull: true }))).toContain('nginx:1.28');
    expect(await fixture.listTasks('images_migrate')).toHaveLength(1);
  });

  it('reuses local files after a restart, stores no secret, and asks again for one that it lost', async () => {
    const toFile = (release: string) =>
      toStackFile(
        { web: service(release, { env_file: 'app.env', secrets: ['key'] }) },
        { secrets: { key: { file: 'key.txt' } } },
      );
    const repo = await fixture.addRepository('local', { 'local.yml': toFile('$OWN') });
    const localFiles = [
      { path: 'app.env', content: 'MODE=local-env' },
      { path: 'key.txt', content: 'local-secret' },
    ];
    const restart = async (): Promise<void> => {
      await fixture.system.server.stop();
      await fixture.system.server.start();
      await waitForAgents(fixture.system.graphql);
    };
    await repo.follow({ local: {} }, { localFiles, variables: [{ name: 'OWN', value: 'own-variable' }] });
    await restart();
    await fixture.waitForCommit('local', await repo.push({ 'local.yml': toFile('2-$OWN') }));
    expect((await fixture.inspect('local_web')).Spec.TaskTemplate.ContainerSpec).toMatchObject({
      Env: ['MODE=local-env', 'V=2-own-variable'],
      Secrets: [{ SecretName: 'local_key' }],
    });
    expect(await fixture.listDeployments('local')).toHaveLength(2);

    const newKey = [{ path: 'key.txt', content: 'local-secret-2' }];
    await repo.follow({ local: { manual: true } }, { localFiles: newKey, deploy: false });
    await restart();
    expect((await repo.sync()).failure.message).toBe(
      'the server restarted before it deployed key.txt, and does not store secrets',
    );
    await repo.follow({ local: {} }, { localFiles: newKey });
    expect((await fixture.inspect('local_web')).Spec.TaskTemplate.ContainerSpec.Secrets).toMatchObject([
      { SecretName: 'local_key-v2' },
    ]);

    const dataDir = join(fixture.system.dir, 'data');
    const stored = readdirSync(dataDir, { recursive: true, encoding: 'utf8' })
      .map((name) => join(dataDir, name))
      .filter((path) => statSync(path).isFile())
      .map((path) => readFileSync(path, 'latin1'))
      .join('\n');
    for (const value of ['local-secret', 'MODE=local-env', 'own-variable'])
      expect([stored.includes(value), stored.includes(btoa(value))]).toEqual([false, false]);
  });
});
