// A commit that Skep knows cannot run stops nothing, says why, and deploys once the obstacle is gone.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const webFile = (release: string, fields = {}): string => toStackFile({ web: service(release, fields) });
const constrained = (label: string, deploy = {}) => ({
  deploy: { placement: { constraints: [`node.labels.${label}`] }, ...deploy },
});

describe.concurrent('a commit that cannot run', () => {
  let fixture: FollowFixture;
  beforeAll(async () => {
    fixture = await startFollowFixture({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
  });
  afterAll(() => fixture?.stop());

  const follow = async (stack: string, fields = {}, options = {}) => {
    const repo = await fixture.addRepository(stack, { [`${stack}.yml`]: webFile('1', fields) });
    await repo.follow({ [stack]: options });
    return { ...repo, pushFile: (file: string) => repo.push({ [`${stack}.yml`]: file }) };
  };
  const waitForObstacle = (stack: string, id: string, message: string) =>
    fixture.waitForSource(stack, {
      state: 'WAITING',
      issue: { kind: 'CANNOT_RUN', commit: { id }, failure: { message: expect.stringContaining(message) } },
    });

  it('waits for a node with its label, and deploys when the next step is taken', async () => {
    const repo = await follow('label');
    const before = await fixture.listTaskIds('label_web');
    const id = await repo.pushFile(webFile('2', constrained('tier==gold')));
    await waitForObstacle('label', id, 'label_web fits on no node: 1 lacks tier=gold');
    await until(async () => (await fixture.listProblems('label')).length > 0, 'the wait is listed');
    expect(await fixture.listProblems('label')).toMatchObject([
      { kind: 'SYNC_FAILED', nextStep: { command: expect.stringContaining('--label-add tier=gold') } },
    ]);
    expect(await fixture.listTaskIds('label_web')).toEqual(before);
    const [{ ID }] = await fixture.engine.get('/nodes');
    const set = [{ key: 'tier', value: 'gold' }];
    await fixture.perform('updateNodeLabels', { cluster: fixture.cluster, nodes: [ID], set });
    await fixture.waitForCommit('label', id);
    expect((await fixture.listDeployments('label')).map(({ state }) => state)).toEqual([
      'SUCCEEDED',
      'REFUSED',
      'SUCCEEDED',
    ]);
  });

  it.each([
    ['memory', {}, { resources: { reservations: { memory: '9000G' } } }, 'of memory unreserved'],
    ['global', { mode: 'global' }, constrained('no==such').deploy, 'fits on no node'],
    ['spread', { replicas: 2 }, { placement: { max_replicas_per_node: 1 } }, 'can run only 1 of 2 tasks'],
  ])('stops nothing, and gives way to its fix (%s)', async (stack, deploy, change, message) => {
    const repo = await follow(stack, { deploy });
    const before = await fixture.listTaskIds(`${stack}_web`);
    await waitForObstacle(
      stack,
      await repo.pushFile(webFile('2', { deploy: { ...deploy, ...change } })),
      message,
    );
    expect(await fixture.listTaskIds(`${stack}_web`)).toEqual(before);
    await fixture.waitForCommit(stack, await repo.pushFile(webFile('3', { deploy })));
  });

  it.each([
    ['ingress', 8001],
    ['host', 8002],
  ])('waits until another stack frees its %s port', async (mode, published) => {
    const ports = [{ target: 80, published, mode }];
    await fixture.deploy(`holder-${mode}`, { web: service('1', { ports }) });
    const id = await (await follow(mode)).pushFile(webFile('2', { ports }));
    await waitForObstacle(mode, id, `${published}/tcp`);
    expect(await fixture.listReleases(`${mode}_web`)).toEqual(['1']);
    await fixture.deploy(`holder-${mode}`, { web: service('1') });
    await fixture.waitForCommit(mode, id);
  });

  it('is not one that renames a service with its host port, or adds services that need no node', async () => {
    const ports = [{ target: 80, published: 8003, mode: 'host' }];
    const repo = await follow('needless', { ports }, { prune: true });
    const file = toStackFile({
      api: service('2', { ports }),
      idle: service('2', constrained('no==such', { replicas: 0 })),
      agent: service('2', constrained('no==such', { mode: 'global' })),
    });
    await fixture.waitForCommit('needless', await repo.pushFile(file));
  });

  it('is deployed if a user asks for it, and then rolled back', async () => {
    const repo = await follow('anyway');
    await waitForObstacle('anyway', await repo.pushFile(webFile('2', constrained('no==such'))), 'no node');
    expect((await repo.sync({ dryRun: true })).warnings).toMatchObject([{ code: 'SERVICE_STOPS' }]);
    expect(await repo.sync()).toMatchObject({ state: 'FAILED', failure: { code: 'NOT_CONVERGED' } });
    expect(await fixture.listReleases('anyway_web')).toEqual(['1']);
  });
});
