// The spec policy against the engine's own decoding. The only node is drained, so no generated service ever runs.
// Try other specs with SKEP_TEST_SEED.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../lab/host.ts';
import { findRealEngineBlocker } from '../../../../lab/machines.ts';
import { at } from '../../../support/at.ts';
import { changeNode } from '../../../support/docker.ts';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { engines } from '../../../support/engines.ts';
import { createPerform } from '../../../support/perform.ts';
import { createRandom } from '../../../support/random.ts';
import { createService, listTasks, removeServices } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { findHostAccess, generateSpec } from './generated-specs.ts';

const seed = Number(process.env.SKEP_TEST_SEED ?? 1);
const count = 60;

describe.skipIf(findRealEngineBlocker() !== null)(`generated specs on a real engine, seed ${seed}`, () => {
  let system: System;
  let host: LabHost;
  let engine: EngineApi;
  let cluster: string;
  let hostNetworks: string[];

  beforeAll(async () => {
    system = await startSystem({
      engines: engines.kind === 'real' ? engines : { kind: 'real', version: 'newest' },
      hosts: 1,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }),
    });
    cluster = await system.formSwarm();
    host = at(system.members, 0).host;
    engine = createEngineApi(host);
    const [node] = await engine.get('/nodes');
    await changeNode(host, node.ID, () => ({ Availability: 'drain' }));
    expect((await engine.get(`/nodes/${node.ID}`)).Spec.Availability).toBe('drain');
    // The swarm shows its own id of the host network only in a service.
    await createService(host, { name: 'probe', replicas: 0, template: { Networks: [{ Target: 'host' }] } });
    const [{ Target }] = (await engine.get('/services/probe')).Spec.TaskTemplate.Networks;
    hostNetworks = ['host', Target, (await engine.get('/networks/host')).Id];
    await removeServices(host);
  });
  afterAll(() => system?.stop());

  const keyOf = async (role: string): Promise<string> => {
    if (role === 'ADMIN') return system.server.adminKey;
    const admin = createPerform(system.server.url, system.server.adminKey);
    return (await admin('createApiKey', { name: 'operator', role })).payload.key;
  };

  it.each(['OPERATOR', 'ADMIN'])('stores no host access for an %s', async (role) => {
    const random = createRandom(seed + role.length);
    const perform = createPerform(system.server.url, await keyOf(role));
    const submit = (mutation: string, input: object): Promise<string> =>
      perform(mutation, { cluster, detach: true, ...input }).then(
        ({ state }) => state,
        (error: Error) => {
          if (!error.message.includes('BAD_USER_INPUT')) throw error;
          return 'REFUSED';
        },
      );
    await createService(host, { name: 'edited', replicas: 0 });
    let accepted = 0;
    for (let index = 0; index < count; index += 1) {
      const spec = generateSpec(random, hostNetworks);
      const name = index % 2 === 0 ? `s${index}` : 'edited';
      const [mutation, input] =
        name === 'edited'
          ? ['updateService', { service: name, from: await editableOf(name), spec }]
          : ['createService', { name, image: 'bb:1', spec }];
      const predicted = await submit(mutation, { ...input, dryRun: true });
      const state = await submit(mutation, input);
      for (const { Spec } of await engine.get('/services'))
        expect(findHostAccess(Spec), JSON.stringify(spec)).toEqual([]);
      expect(state, JSON.stringify(spec)).toBe(predicted);
      if (state === 'SUCCEEDED') accepted += 1;
    }
    expect(accepted).toBeGreaterThan(count / 4);
    expect((await listTasks(host)).filter(({ NodeID }) => NodeID)).toEqual([]);
    await removeServices(host);
  });

  /** With this as `from`, an edit replaces the mounts instead of adding to them. */
  const editableOf = async (name: string): Promise<object> => {
    const { Mounts } = (await engine.get(`/services/${name}`)).Spec.TaskTemplate.ContainerSpec;
    return { TaskTemplate: { ContainerSpec: { Mounts } } };
  };

  it('finds host access in the same specs when they go to the engine unchecked', async () => {
    const random = createRandom(seed);
    for (let index = 0; index < count; index += 1)
      await engine.post('/services/create', {
        ...generateSpec(random, hostNetworks),
        Name: `raw${index}`,
        Mode: { Replicated: { Replicas: 0 } },
        // Go merges this into the generated template, which has another spelling.
        tAsKtEmPlAtE: { ContainerSpec: { Image: 'bb:1' } },
      });
    const found = (await engine.get('/services')).flatMap(({ Spec }: any) => findHostAccess(Spec));
    expect(found).toEqual(
      expect.arrayContaining([
        'mount type bind',
        'file system',
        'bind option',
        'capabilities',
        'host network',
      ]),
    );
  });
});
