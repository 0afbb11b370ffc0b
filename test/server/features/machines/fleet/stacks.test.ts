// Stacks in a fleet document are planned, applied, and reported as missing after an external removal.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../../../support/engine-api.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { gracefulCommand } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

const file = (replicas: number): string =>
  `services: {web: {image: bb:1, entrypoint: ${JSON.stringify(gracefulCommand)}, environment: {TOKEN: $TOKEN}, deploy: {replicas: ${replicas}, update_config: {monitor: 10ms}}}}`;

describe('stacks of a fleet document', () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let engine: EngineApi;
  let document: string;

  beforeAll(async () => {
    const engines = { kind: 'simulated', version: '29.0', speed: 10 } as const;
    system = await startSystem({ engines, hosts: 1, env: { SKEP_DRIFT_INTERVAL_MS: '2000' } });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
    engine = createEngineApi(at(system.members, 0).host);
    const { hostname } = at(system.members, 0).host;
    document = `skepFleet: 1\ncluster: test\nnodes: [{host: ${hostname}, role: manager}]\nstacks: [{name: shop, files: [shop.yml]}]\n`;
  });
  afterAll(() => system?.stop());

  const stacks = (replicas: number) => [
    {
      stack: 'shop',
      files: [{ name: 'shop.yml', content: file(replicas) }],
      variables: [{ name: 'TOKEN', value: 'value-of-the-shell' }],
      resolveImage: 'NEVER',
    },
  ];
  const plan = async (replicas: number): Promise<any> => {
    const query =
      'query($document: String!, $stacks: [FleetStackInput!]) { planFleet(document: $document, stacks: $stacks) { inSync differences { kind name path declared actual } steps { mutation name } undeclared { name } } }';
    return (await system.graphql(query, { document, stacks: stacks(replicas) })).planFleet;
  };

  it('are deployed, and their files are not stored', async () => {
    expect(await plan(1)).toMatchObject({
      differences: [{ kind: 'STACK', name: 'shop', path: '', declared: ['shop.yml'], actual: null }],
      steps: [{ mutation: 'deployStack', name: 'shop' }],
    });
    expect(await perform('applyFleet', { document, stacks: stacks(1), dryRun: true })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect(await engine.get('/services')).toEqual([]);
    const operation = await perform('applyFleet', { document, stacks: stacks(1) });
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(JSON.stringify(operation)).not.toContain('value-of-the-shell');
    expect(await plan(1)).toEqual({ inSync: true, differences: [], steps: [], undeclared: [] });
  });

  it('are changed where their files differ', async () => {
    expect((await plan(2)).differences).toEqual([
      { kind: 'STACK', name: 'shop', path: 'shop_web.Replicas', declared: 2, actual: 1 },
    ]);
    expect(await perform('applyFleet', { document, stacks: stacks(2) })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect((await engine.get('/services/shop_web')).Spec.Mode.Replicated.Replicas).toBe(2);
  });

  it('must be requested with their files', async () => {
    expect(await perform.error('applyFleet', { document })).toMatchObject({
      code: 'BAD_USER_INPUT',
      message: 'line 4: the files of the stack shop were not sent',
    });
  });

  it('are drift when they are gone', async () => {
    expect(await perform('removeStack', { cluster, stack: 'shop' })).toMatchObject({ state: 'SUCCEEDED' });
    const drift = async () =>
      (
        await system.graphql('query($id: ID!) { cluster(id: $id) { fleet { drift { kind name path } } } }', {
          id: cluster,
        })
      ).cluster.fleet.drift;
    await until(async () => (await drift()).length > 0, 'drift');
    expect(await drift()).toEqual([{ kind: 'STACK', name: 'shop', path: '' }]);
  });

  const applyNetworks = (networksByStack: Record<string, object>, options: object = {}) => {
    const web = {
      image: 'bb:1',
      entrypoint: gracefulCommand,
      deploy: { update_config: { monitor: '10ms' } },
    };
    const entries = Object.keys(networksByStack).map((name) => ({ name, files: ['s.yml'] }));
    return perform('applyFleet', {
      document: document.replace(/^stacks: .*/m, `stacks: ${JSON.stringify(entries)}`),
      stacks: Object.entries(networksByStack).map(([stack, networks]) => {
        const content = JSON.stringify({
          services: { web: { ...web, networks: Object.keys(networks) } },
          networks,
        });
        return { stack, files: [{ name: 's.yml', content }], resolveImage: 'NEVER' };
      }),
      ...options,
    });
  };

  it('are deployed after the stack that creates their external network', async () => {
    const networks = {
      app: { pub: { external: true }, data: { external: true, name: 'db_data' } },
      db: { data: {}, pub: { external: true } },
      proxy: { pub: { name: 'pub' } },
    };
    expect(await applyNetworks(networks, { dryRun: true })).toMatchObject({ state: 'SUCCEEDED' });
    expect(await applyNetworks(networks)).toMatchObject({
      state: 'SUCCEEDED',
      targets: ['proxy', 'db', 'app'].map((name) => ({ name: `deployStack ${name}` })),
    });
    expect((await engine.get('/services/app_web')).Spec.TaskTemplate.Networks).toHaveLength(2);
  });

  it('are refused before any change if no stack creates their external network', async () => {
    const operation = await applyNetworks({ first: { own: {} }, second: { absent: { external: true } } });
    expect(operation).toMatchObject({
      state: 'REFUSED',
      failure: { message: expect.stringContaining('the network absent is external') },
    });
    expect(JSON.stringify(await engine.get('/services'))).not.toContain('first_web');
  });
});
