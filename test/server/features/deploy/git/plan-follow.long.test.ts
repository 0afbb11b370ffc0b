// The preview of `followStack`, and the inputs of followed stacks on their way to the engine.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toStackFile } from '../../../../support/git/follow-fixture.ts';
import { type PlanFixture, startPlanFixture } from '../../../../support/git/plan-fixture.ts';
import { service } from '../../../../support/stack-system.ts';

let fixture: PlanFixture;
beforeAll(async () => {
  fixture = await startPlanFixture({
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged,services:engine' }),
  });
});
afterAll(() => fixture?.stop());

it.concurrent('lists the stacks of a pattern in order with all that they need, which suffices to follow them', async () => {
  const withVolume = (path: string) => toStackFile({ web: service('1', { volumes: [`${path}:/data`] }) });
  await fixture.addRepository(
    'pattern',
    {
      'apps/app/compose.yml': toStackFile(
        { web: service('$RELEASE', { networks: ['edge'] }) },
        { networks: { edge: { external: true } } },
      ),
      'apps/proxy/compose.yml': toStackFile(
        { web: service('1', { networks: ['edge'] }) },
        { networks: { edge: { name: 'edge' } } },
      ),
      'apps/outer/compose.yml': withVolume('/srv/outer'),
      'apps/sub/compose.yml': withVolume('/srv/outer/sub'),
      'apps/x-lost/compose.yml': toStackFile(
        { web: service('1', { networks: ['lost'] }) },
        { networks: { lost: { external: true } } },
      ),
      'apps/x-mount/compose.yml': withVolume('./data'),
      'apps/x-unset/compose.yml': toStackFile({ web: service('$UNSET') }),
      'apps/x-port1/compose.yml': toStackFile({ web: service('1', { ports: ['8080:80'] }) }),
      'apps/x-port2/compose.yml': toStackFile({ web: service('1', { ports: ['8080:81'] }) }),
      'apps/x+name/compose.yml': toStackFile({ web: service('1') }),
    },
    {
      variables: [
        { name: 'RELEASE', value: '7' },
        { name: 'UNUSED', value: 'x' },
      ],
    },
  );
  const paths = ['./apps/*/compose.yml'];
  const { stack } = await fixture.planFollow('pattern', { paths });
  const blocked = (status: string, problem: RegExp) => ({
    status,
    plan: { problems: [expect.stringMatching(problem)] },
  });
  expect(stack).toMatchObject({
    app: {
      isRunning: false,
      newVariables: ['RELEASE'],
      requirements: [
        { kind: 'NETWORK', name: 'edge', ownerStack: 'proxy', isApproved: false, obstacle: null },
      ],
      plan: { problems: [], hasChanges: true },
    },
    outer: { requirements: [{ name: '/srv/outer', rootReason: null }], plan: { problems: [] } },
    sub: { requirements: [{ rootReason: expect.stringContaining('inside a writable approved path') }] },
    'x-lost': blocked('READY', /compose.yml:1: .*skep network create lost/),
    'x-mount': blocked('RELATIVE_MOUNT', /\.\/data is a relative bind mount/),
    'x-unset': { ...blocked('MISSING_VARIABLES', /UNSET/), missingVariables: ['UNSET'] },
    'x-port1': { plan: { problems: [] } },
    'x-port2': blocked('READY', /x-port2_web publishes a port that x-port1_web/),
    'x+name': blocked('READY', /cannot be the name of a stack/),
  });

  const plan = await fixture.planFollow('pattern', { paths, exclude: ['x*'] });
  expect(Object.keys(plan.stack)).toEqual(['proxy', 'app', 'outer', 'sub']);
  await fixture.followAsPlanned('pattern', plan);
  expect(await fixture.listReleases('app_web')).toEqual(['7']);
  expect((await fixture.planFollow('pattern', { paths, exclude: ['x*'] })).stack.app).toMatchObject({
    isRunning: true,
    isFollowed: true,
    newVariables: [],
    requirements: [{ isApproved: true }],
    plan: { hasChanges: false, restarts: 0 },
  });
  expect(await fixture.planFollow('pattern', { paths: ['Apps/*/compose.yml'] })).toMatchObject({
    code: 'NOT_FOUND',
  });
  expect(await fixture.planFollow('pattern', { paths, stack: 'app' })).toMatchObject({
    code: 'BAD_USER_INPUT',
  });
});

it.concurrent('delivers a mounted folder as configs, and deploys a change of one of its files only', async () => {
  const repository = await fixture.addRepository('mounts', {
    'site/stack.yml': toStackFile({ web: service('1', { volumes: ['./html:/www'] }), other: service('1') }),
    'site/html/index.html': 'one',
  });
  await repository.follow({ site: { paths: ['site/stack.yml'], mountsAsConfigs: true } });
  const readMounted = async () => {
    const { Mounts, Configs } = (await fixture.inspect('site_web')).Spec.TaskTemplate.ContainerSpec;
    const { Spec } = await fixture.engine.get(`/configs/${Configs[0].ConfigID}`);
    return [Mounts ?? [], Configs[0].File.Name, atob(Spec.Data)];
  };
  expect(await readMounted()).toEqual([[], '/www/index.html', 'one']);
  const otherTasks = await fixture.listTaskIds('site_other');
  await fixture.waitForCommit('site', await repository.push({ 'site/html/index.html': 'two' }));
  expect(await readMounted()).toEqual([[], '/www/index.html', 'two']);
  expect(await fixture.listTaskIds('site_other')).toEqual(otherTasks);
  const services = JSON.stringify(await fixture.engine.get('/services'));
  for (const path of [fixture.system.dir, '/repository']) expect(services).not.toContain(path);
});

it.concurrent('reuses local files in later commits', async () => {
  const toFile = (release: string) =>
    toStackFile(
      { web: service(release, { env_file: 'web.env', secrets: ['key'] }) },
      { secrets: { key: { file: '/root/key' } } },
    );
  const repository = await fixture.addRepository('local', { 'local.yml': toFile('1') });
  const input = { stack: 'local', paths: ['local.yml'] };
  expect((await fixture.planFollow('local', input)).stack.local.status).toBe('MISSING_FILE');
  const localFiles = [
    { path: './web.env', content: 'MODE=live' },
    { path: '/root/key', content: 'a local secret' },
  ];
  await fixture.followAsPlanned(
    'local',
    await fixture.planFollow('local', { ...input, localFiles }),
    {},
    { localFiles },
  );
  await fixture.waitForCommit('local', await repository.push({ 'local.yml': toFile('2') }));
  expect((await fixture.inspect('local_web')).Spec.TaskTemplate.ContainerSpec).toMatchObject({
    Env: ['MODE=live', 'V=2'],
    Secrets: [{ SecretName: 'local_key' }],
  });
  expect((await fixture.planRepository('local', null)).stack.local).toMatchObject({
    hasChanges: false,
    problems: [],
  });
});
