// `skep service pin --all` pins what it can without a restart, and names the other services with local data.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { engines, enginesLabel } from '../../../../../support/engines.ts';
import { type PinFixture, startPinFixture } from '../../../../../support/pin-fixture.ts';
import { writingCommand } from '../../../../../support/services.ts';
import { service } from '../../../../../support/stack-system.ts';
import { until } from '../../../../../support/until.ts';
import { getSimulatedEngine, writeVolume } from '../../../../../support/volumes.ts';

describe(`pinning all services (${enginesLabel})`, () => {
  let swarm: PinFixture;

  /** Each service gets a volume of its own. */
  const deploy = (stack: string, settings: Record<string, object>) => {
    const entries = Object.entries(settings);
    const services = entries.map(([name, deploy]) => [
      name,
      service('1', { entrypoint: writingCommand, volumes: [`${name}:/data`], deploy }),
    ]);
    const volumes = Object.fromEntries(entries.map(([name]) => [name, {}]));
    return swarm.deploy(stack, { ...Object.fromEntries(services), web: service('1') }, { top: { volumes } });
  };
  const readSkipReasons = async (): Promise<Record<string, string | null>> => {
    const { services } = await swarm.system.graphql(
      'query($cluster: ID!) { services(cluster: $cluster) { edges { node { name unpinnedData { skipReason } } } } }',
      { cluster: swarm.cluster },
    );
    return Object.fromEntries(
      services.edges.flatMap(({ node }: Record<string, any>) =>
        node.unpinnedData ? [[node.name, node.unpinnedData.skipReason]] : [],
      ),
    );
  };

  beforeAll(async () => {
    swarm = await startPinFixture();
    await deploy('crm', { db: {}, files: {} });
    await deploy('shop', {
      db: {},
      queue: { placement: { constraints: ['node.role==manager'] } },
      cache: { labels: { 'skep.disposable-volumes': 'true' } },
      uploads: { labels: { 'skep.shared-volumes': '/data' } },
      report: { labels: { 'skep.kind': 'periodic' }, replicas: 0 },
      tied: { placement: { constraints: [`node.hostname == ${swarm.workers[0]}`] } },
      search: { replicas: 2 },
      unused: { replicas: 0 },
      monitor: { mode: 'global' },
    });
  }, 240_000);
  afterAll(() => swarm?.system.stop());

  it('tells a GraphQL caller which services to skip', async () => {
    expect(await readSkipReasons()).toEqual({
      crm_db: null,
      crm_files: null,
      shop_db: null,
      shop_queue: null,
      shop_cache: 'DISPOSABLE',
      shop_report: 'PERIODIC',
      shop_tied: 'TIED_TO_NODE',
      shop_search: 'SEVERAL_REPLICAS',
      shop_unused: 'NOT_PINNABLE',
    });
  });

  it.each(['', 'shop_db --all', '--all --host web-1'])('refuses the arguments "%s"', async (args) => {
    expect(await swarm.skep(`service pin ${args}`)).toMatchObject({
      code: 2,
      err: expect.stringContaining('--all'),
    });
  });

  it('pins only the services of a team, restarts none, and names the skipped ones', async () => {
    const { payload } = await swarm.perform('createApiKey', {
      name: 'team',
      role: 'OPERATOR',
      stacks: ['shop'],
    });
    const pinAll = (flags = '') =>
      swarm.skep(`service pin --all ${flags}`, { env: { SKEP_KEY: payload.key } });
    const before = await swarm.listRunning('shop_db');
    expect(await pinAll('--dry-run')).toMatchObject({ code: 0, out: expect.stringContaining('shop_queue') });
    expect(await swarm.listLabelled('shop_db')).toEqual([]);

    const { err, ...result } = await pinAll();
    expect(result, err).toEqual({ code: 0, out: 'shop_db\nshop_queue\n' });
    expect(err).toContain('Skipped: shop_cache has only disposable data\n');
    expect(err).toContain(
      'shop_search has 2 replicas\nHint: Pin shop_search anyway: skep service pin shop_search\n',
    );
    expect(await swarm.listRunning('shop_db')).toEqual(before);
    expect(await swarm.listLabelled('shop_db')).toEqual(before.map(({ hostname }) => hostname));
    expect(await pinAll()).toMatchObject({
      code: 0,
      out: '',
      err: expect.stringContaining('No service to pin.'),
    });
  });

  it('treats a volume as local only while it is not labelled as shared', async () => {
    const preview = async (): Promise<string> =>
      (await swarm.skep('service update --force crm_files --dry-run')).err;
    expect(await preview()).toContain('LOCAL_DATA');
    const label = 'service update --label-add skep.shared-volumes=true crm_files';
    expect((await swarm.skep(`${label} --mount-rm /data --dry-run`)).err).toContain('no longer mounts');
    await swarm.skep(label);
    expect(await preview()).not.toContain('LOCAL_DATA');
    expect((await swarm.skep('service scale crm_files=2 --dry-run')).err).toContain('TWO_WRITERS');
    const [home] = await swarm.findWorkers('crm_files');
    await until(
      async () => !(await swarm.skep(`cluster what-if --lose ${home}`)).out.includes('volume crm_files'),
      'the inventory no longer counts the volume',
    );
    await swarm.skep('service update --label-rm skep.shared-volumes crm_files');
    expect(await preview()).toContain('LOCAL_DATA');
  });

  it.skipIf(engines.kind === 'real')(
    'warns of data in an anonymous volume, and still pins the other data',
    async () => {
      const mounting = (...volumes: string[]) => service('1', { entrypoint: writingCommand, volumes });
      const services = { db: mounting('/data', 'logs:/logs'), index: mounting('/data') };
      await swarm.deploy('wiki', services, { top: { volumes: { logs: {} } } });
      // Simulated tasks do not run their command.
      for (const { host } of swarm.system.members)
        for (const { Id, Names } of getSimulatedEngine(host).listContainers())
          if (String(Names).startsWith('/wiki_')) writeVolume(host, String(Id), { rows: '1' });
      expect((await swarm.skep('stack rm wiki --dry-run')).err).toContain('ANONYMOUS_DATA');
      const warnings = /Warning: wiki_db loses its anonymous volume at .*Warning: wiki_index loses/s;
      await until(
        async () => warnings.test((await swarm.skep('service pin --all --dry-run')).err),
        'both are named',
      );
      expect(await readSkipReasons()).toMatchObject({ wiki_db: null, wiki_index: 'NOT_PINNABLE' });
    },
  );

  it('skips a service that has newer registry credentials than its task', async () => {
    const login = { registry: 'docker.io', username: 'ci', password: 'example' };
    await swarm.run('saveRegistryCredentials', { ...login, updateServices: false });
    expect(await readSkipReasons()).toMatchObject({ crm_files: 'WOULD_RESTART' });
    expect((await swarm.skep('service pin crm_files --dry-run')).err).toContain('MAY_RESTART');
    await swarm.run('removeRegistryCredentials', { registry: login.registry });
  });

  it('skips a service that has left its data, also if a constraint ties it to its new node', async () => {
    const [, other] = await swarm.findWorkers('crm_db');
    await swarm.changeWithDocker('crm_db', ({ TaskTemplate }) => {
      TaskTemplate.Placement.Constraints = [`node.hostname==${other}`];
    });
    await until(
      async () =>
        (await swarm.skep('service pin --all --dry-run')).err.includes('crm_db runs on another node'),
      'Skep has seen the move',
    );
    expect(await readSkipReasons()).toMatchObject({ crm_db: 'WOULD_RESTART' });
  });
});
