// Without stored versions, a rollback is built from Docker's previous specs.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { PerformResult } from '../../../../support/perform.ts';
import {
  crashingService,
  type StackSystem,
  service,
  startStackSystem,
} from '../../../../support/stack-system.ts';

describe.concurrent('a stack on a server that stores no versions', () => {
  let lab: StackSystem;
  beforeAll(async () => {
    lab = await startStackSystem({ env: { SKEP_MAX_VERSIONS: '0' } });
  });
  afterAll(() => lab?.system.stop());

  it('counts the tasks of changed services in its progress, and not those of the rollback', async () => {
    const readProgress = async ({ id }: PerformResult) =>
      (await lab.system.graphql('query($id: ID!) { operation(id: $id) { progress { done total } } }', { id }))
        .operation.progress;
    const same = service('1');
    await lab.deploy('counted', { same, web: service('1') });
    expect(await readProgress(await lab.deploy('counted', { same, web: service('2') }))).toEqual({
      done: 1,
      total: 1,
    });
    const labelled = service('1', { deploy: { labels: { team: 'a' } } });
    expect(await readProgress(await lab.deploy('counted', { same: labelled, web: service('4') }))).toEqual({
      done: 1,
      total: 1,
    });
    const unplaceable = service('3', {
      deploy: { replicas: 3, placement: { constraints: ['node.labels.no==such'] } },
    });
    const failed = await lab.tryDeploy(
      'counted',
      { same: labelled, web: unplaceable },
      { rollbackOnFailure: true, deadlineSeconds: 30 },
    );
    expect(failed.state).toBe('FAILED');
    expect(await readProgress(failed)).toEqual({ done: 0, total: 3 });
  });

  it('rolls back only what the last deployment changed, once', async () => {
    await lab.deploy('once', { web: service('1'), api: service('1') });
    await lab.deploy('once', { web: service('1'), api: service('2') });
    await lab.deploy('once', { web: service('2'), api: service('2'), more: service('2') });
    expect(await lab.rollBack('once')).toMatchObject({ failure: null });
    expect(await lab.listServices('once')).toEqual(['once_api', 'once_web']);
    expect([await lab.listReleases('once_web'), await lab.listReleases('once_api')]).toEqual([['1'], ['2']]);
    expect(await lab.rollBack('once')).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NO_PREVIOUS_SPEC' },
    });
  });

  it('is refused if a retry has replaced the previous spec', async () => {
    const input = { credentials: [{ registry: 'docker.io', auth: 'e30=' }] };
    for (const release of ['1', '2', '2']) await lab.deploy('same', { web: service(release) }, input);
    expect((await lab.rollBack('same')).failure.message).toMatch(/^nothing would change/);
  });

  it('restores a pruned service after a failure, and later removes its successor only with an override', async () => {
    // A service is pruned before the verdict only if its successor needs its port.
    const port = { ports: ['8005:80'] };
    await lab.deploy('prune', { front: service('1', port), api: service('1') });
    const broken = {
      edge: { ...crashingService('2', { restart_policy: { condition: 'none' } }), ...port },
      api: service('1'),
    };
    await lab.tryDeploy('prune', broken, { prune: true, rollbackOnFailure: true });
    expect(await lab.listServices('prune')).toEqual(['prune_api', 'prune_front']);
    await lab.deploy('prune', { edge: service('2'), api: service('2') }, { prune: true });
    expect(await lab.rollBack('prune')).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'SERVICE_NOT_STORED' },
    });
    expect(await lab.rollBack('prune', { override: ['SERVICE_NOT_STORED'], reason: 'test' })).toMatchObject({
      failure: null,
    });
    expect(await lab.listServices('prune')).toEqual(['prune_api']);
  });
});
