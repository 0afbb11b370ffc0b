// A moved task keeps the temporary constraint in its own spec, which changes what later updates replace. This also
// runs on real engines.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { type DrainFixture, localVolume, startDrainFixture } from '../../../support/drain-fixture.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { gracefulCommand } from '../../../support/services.ts';
import { until } from '../../../support/until.ts';

/** Nothing listens here, so the nodes use their local image. */
const registry = '127.0.0.1:5999';
const image = `${registry}/bb:1`;
const getCodes = ({ warnings }: Record<string, any>): string[] => warnings.map(({ code }: any) => code);

describe(`moved tasks, on ${enginesLabel}`, () => {
  let lab: DrainFixture;

  beforeAll(async () => {
    lab = await startDrainFixture({ hosts: 2 });
    if (engines.kind === 'real')
      for (const { host } of lab.system.members)
        await createEngineApi(host).post(`/images/bb:1/tag?repo=${registry}/bb&tag=1`);
  });
  afterAll(() => lab?.system.stop());
  afterEach(() => lab.reset());

  const succeed = async (mutation: string, input: Record<string, unknown>) => {
    const operation = await lab.perform(mutation, input);
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    return operation;
  };
  const move = async (name: string, input: object = {}) => {
    const [index = 0] = await lab.getNodes(name);
    const drained = await succeed('drainNodes', { nodes: [lab.ids[index]], graceful: true, ...input });
    await lab.setAvailability(index, 'active');
    return drained;
  };
  const getPorts = async (name: string): Promise<number[]> => [
    ...new Set<number>(
      (await lab.getRunning(name))
        .flatMap(({ Status }: any) => Status.PortStatus?.Ports ?? [])
        .map(({ TargetPort }) => TargetPort),
    ),
  ];
  const getTaskIds = async (name: string): Promise<string[]> =>
    (await lab.getRunning(name)).map(({ ID }) => ID);
  const deploy = (stack: string, service: object, perform = succeed) => {
    const app = {
      image,
      command: gracefulCommand.map((part) => part.replaceAll('$', () => '$$')),
      environment: ['A=1'],
      deploy: { endpoint_mode: 'dnsrr', update_config: { monitor: '1s' } },
      ...service,
    };
    const content = JSON.stringify({ services: { app }, volumes: { data: {} } });
    return perform('deployStack', { stack, files: [{ name: 'stack.yml', content }], resolveImage: 'NEVER' });
  };
  const renew = (password: string, input: object = {}) =>
    lab.perform('saveRegistryCredentials', {
      registry,
      username: 'ci',
      password,
      updateServices: true,
      ...input,
    });
  const leaveData = { override: ['LOCAL_DATA'], reason: 'it is a copy' };

  it('get the ports of an update and of its rollback', async () => {
    // The lab's engines have no default bridge, so only a task with a network can publish ports.
    await deploy('blog', {});
    await move('blog_app');
    await succeed('updateService', { service: 'blog_app', ports: [{ target: 81, mode: 'HOST' }] });
    expect(await getPorts('blog_app')).toEqual([81]);
    await move('blog_app');
    await succeed('rollbackService', { service: 'blog_app' });
    expect(await getPorts('blog_app')).toEqual([]);
  });

  it('get the ports of a rollback that also changes the placement', async () => {
    await deploy('wiki', {});
    const [task] = await lab.getRunning('wiki_app');
    await lab.updateWithDocker('wiki_app', (spec) => {
      spec.EndpointSpec.Ports = [{ TargetPort: 81, PublishMode: 'host' }];
      spec.TaskTemplate.Placement.Constraints = [`node.id!=${task?.NodeID}`];
    });
    await until(async () => (await getPorts('wiki_app')).length > 0, 'the port is open', 60_000);
    await succeed('rollbackService', { service: 'wiki_app' });
    expect(await getPorts('wiki_app')).toEqual([]);
  });

  it('get the ports of a deployment and of its rollback', async () => {
    await deploy('shop', {});
    await move('shop_app');
    await deploy('shop', { ports: [{ target: 81, mode: 'host' }] });
    expect(await getPorts('shop_app')).toEqual([81]);
    expect((await lab.inspect('shop_app')).Spec.TaskTemplate.ContainerSpec.Env).toEqual(['A=1']);
    await move('shop_app');
    await succeed('rollbackStack', { stack: 'shop' });
    expect(await getPorts('shop_app')).toEqual([]);
  });

  it('fail a deployment while they keep a port that docker has changed', async () => {
    const withPort = (published: number) => ({ ports: [{ target: 80, published, mode: 'host' }] });
    await deploy('stale', withPort(8102));
    await move('stale_app');
    await deploy('stale', withPort(8102));
    await lab.updateWithDocker('stale_app', (spec) => {
      spec.EndpointSpec.Ports[0].PublishedPort = 8202;
    });
    const { targets } = await deploy('stale', withPort(8202), lab.perform);
    expect(targets.at(-1).failure).toMatchObject({
      code: 'NOT_CONVERGED',
      message: expect.stringContaining('does not publish the port 8202'),
    });
    await succeed('updateService', { service: 'stale_app', forceUpdate: true });
    await deploy('stale', withPort(8202));
  });

  it('restart for new credentials with a warning, but not if that can leave data behind', async () => {
    await lab.create('app', [1], { container: { Image: image } });
    await lab.create('db', [1], { container: { Image: image, ...localVolume } });
    await move('db', leaveData);
    const [app, db] = [await getTaskIds('app'), await getTaskIds('db')];
    expect(getCodes(await renew('first', { dryRun: true })).sort()).toEqual([
      'CREDENTIALS_RESTART_TASKS',
      'LOCAL_DATA',
    ]);
    const { targets } = await renew('first');
    expect(targets.find(({ name }: any) => name === 'db').failure).toMatchObject({ code: 'LOCAL_DATA' });
    expect(await getTaskIds('app')).toEqual([expect.not.stringMatching(app.join())]);
    await succeed('updateService', { service: 'db', labels: [{ key: 'team', value: 'shop' }] });
    expect(await getTaskIds('db')).toEqual(db);
    expect(await renew('first', leaveData)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await getTaskIds('db')).toEqual([expect.not.stringMatching(db.join())]);
  });

  it('with data keep running when an unchanged stack is deployed with new credentials', async () => {
    const service = { volumes: ['data:/data'] };
    await deploy('store', service);
    await move('store_app', leaveData);
    const before = await getTaskIds('store_app');
    await renew('second', { updateServices: false });
    await deploy('store', service);
    expect(await getTaskIds('store_app')).toEqual(before);
  });

  it('include those of other nodes after a renewal, which the preview says', async () => {
    await lab.create('app', [0, 1], { container: { Image: image } });
    const before = await getTaskIds('app');
    expect(getCodes(await move('app', { dryRun: true }))).not.toContain('CREDENTIALS_RESTART_TASKS');
    expect(getCodes(await renew('third'))).not.toContain('CREDENTIALS_RESTART_TASKS');
    expect(await getTaskIds('app')).toEqual(before);
    expect(getCodes(await move('app', { dryRun: true }))).toContain('CREDENTIALS_RESTART_TASKS');
    await move('app');
    expect((await getTaskIds('app')).filter((id) => before.includes(id))).toEqual([]);
  });
});
