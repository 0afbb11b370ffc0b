// Only real engines report the volumes of a container, which is how Skep learns the data of a global service.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createProblemLog } from '../../../../support/problem-log.ts';
import { createService } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

describe.skipIf(engines.kind !== 'real')(`a global service on a blank machine (${enginesLabel})`, () => {
  let system: System;
  let cluster: string;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 2 });
    cluster = await system.formSwarm();
  }, 600_000);
  afterAll(() => system?.stop());

  it('is an error until its empty start is accepted', async () => {
    const [manager, worker] = [at(system.members, 0), at(system.members, 1)];
    const { hostname } = worker.host;
    const perform = createPerform(system.server.url, system.server.adminKey);
    const problems = createProblemLog(system, createAdminCli(system));
    await worker.host.importImage?.();
    await createService(manager.host, {
      name: 'shards',
      mode: { Global: {} },
      container: { Mounts: [{ Type: 'volume', Source: 'shards', Target: '/data' }] },
      template: { Placement: { Constraints: ['node.role==worker'] } },
    });
    const query = `{ service(cluster: "${cluster}", id: "shards") { data { hostname } } }`;
    const knowsData = async (): Promise<boolean> => (await system.graphql(query)).service.data.length > 0;
    await until(knowsData, 'Skep knows the data', 120_000);
    const fresh = await system.enrol(await system.replaceMachine(worker));
    await fresh.host.importImage?.();
    const join = { cluster, hosts: [{ host: fresh.hostId }], waitSeconds: 120 };
    expect(await perform('joinHosts', join)).toMatchObject({ state: 'SUCCEEDED' });
    for (const command of [
      `skep host replace ${hostname} ${hostname}-2`,
      'skep service accept-move shards',
    ]) {
      const findProblem = async () => {
        const problem = await problems.find('DATA_LEFT_BEHIND', 'shards');
        return problem?.alternativeStep?.command === command ? problem : null;
      };
      const { severity, alternativeStep } = await until(findProblem, `the step is ${command}`, 90_000);
      expect(severity).toBe('ERROR');
      expect(await problems.runStep(alternativeStep ?? expect.fail('no step'))).toMatchObject({ code: 0 });
    }
    await problems.waitForNone(90_000);
  }, 600_000);
});
