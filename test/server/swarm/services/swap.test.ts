// The swap settings of Engine 29: they reach the service, and a swarm that would drop them refuses them.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { createPerform } from '../../../support/perform.ts';
import { type CliRunner, createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';

const create = 'service create --detach --no-resolve-image --replicas 0 --limit-memory 64m';

describe.each(['28.5', '29.0'] as const)('swap settings on a simulated engine %s', (version) => {
  let system: System;
  let skep: CliRunner;
  let cluster: string;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version, speed: 10 }, hosts: 1 });
    cluster = await system.formSwarm();
    skep = createAdminCli(system);
  });
  afterAll(() => system?.stop());

  const readServices = () => createEngineApi(at(system.members, 0).host).get('/services');
  const readResources = async () => (await readServices())[0].Spec.TaskTemplate.Resources;

  if (version === '28.5')
    it('are refused, and nothing changes', async () => {
      const refusal = { code: 3, err: expect.stringMatching(/need Docker Engine 29.*has 28\.5\.2/) };
      expect(await skep(`${create} --name web --memory-swap 1g bb:1`)).toMatchObject(refusal);
      expect(await readServices()).toEqual([]);
      expect(await skep(`${create} --name web bb:1`)).toMatchObject({ code: 0 });
      expect(await skep('service update --memory-swappiness 0 web')).toMatchObject(refusal);
    });
  else {
    it('are set by create and changed by update', async () => {
      const flags = '--memory-swap 1g --memory-swappiness 10';
      expect(await skep(`${create} --name web ${flags} bb:1`)).toMatchObject({ code: 0 });
      expect(await readResources()).toMatchObject({ SwapBytes: 2 ** 30, MemorySwappiness: 10 });
      expect(await skep('service update -d --memory-swap -1 --memory-swappiness 0 web')).toMatchObject({
        code: 0,
      });
      expect(await readResources()).toMatchObject({ SwapBytes: -1, MemorySwappiness: 0 });
      expect(await skep('service update --memory-swappiness 101 web')).toMatchObject({
        code: 2,
        err: expect.stringContaining('from 0 to 100'),
      });
    });

    it('cause a warning that names the nodes which ignore them', async () => {
      const { host, hostId } = await system.enrol(await system.machines.addHost('28.5'));
      const perform = createPerform(system.server.url, system.server.adminKey);
      await perform('joinHosts', { cluster, hosts: [{ host: hostId }] });
      expect(await skep(`${create} --name api --memory-swap 0 bb:1`)).toMatchObject({
        code: 0,
        err: expect.stringContaining(`tasks on ${host.hostname} ignore`),
      });
    });
  }
});
