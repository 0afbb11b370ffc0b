// What a deployment says before it waits, and what the wait costs, on SIMULATED engines.
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { readEventRows } from '../../../../support/event-rows.ts';
import { waitForOperation } from '../../../../support/operations.ts';
import {
  listWarningCodes,
  type StackSystem,
  service,
  startStackSystem,
} from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

let lab: StackSystem;

const unplaceable = service('1', { deploy: { placement: { constraints: ['node.labels.disk==ssd'] } } });

beforeAll(async () => {
  lab = await startStackSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
});
afterAll(() => lab?.system.stop());

it('counts the addresses of a stack and of a new service', async () => {
  const services = { web: service('1', { deploy: { replicas: 300 } }) };
  expect((await lab.plan('big', services)).clusterWarnings).toMatchObject([
    { code: 'SUBNET_FULL', message: expect.stringContaining('big_default would need about 302') },
  ]);
  const dryRun = await lab.tryDeploy('big', services, { dryRun: true });
  expect([dryRun.state, listWarningCodes(dryRun)]).toEqual(['SUCCEEDED', ['SUBNET_FULL']]);
  const top = { networks: { default: { ipam: { config: [{ subnet: '10.9.0.0/22' }] } } } };
  expect((await lab.plan('big', services, { top })).clusterWarnings).toEqual([]);

  const input = { cluster: lab.cluster, name: 'web', image: 'bb:1', replicas: 300, ports: [{ target: 80 }] };
  await until(
    async () =>
      listWarningCodes(await lab.perform('createService', { ...input, dryRun: true })).includes(
        'SUBNET_FULL',
      ),
    'the ingress network is too small',
  );
});

it('warns once, then neither stores nor reads what has not changed, and still ends', async () => {
  const { system, cluster } = lab;
  const { id } = await lab.tryDeploy(
    'shop',
    { a: unplaceable, b: unplaceable },
    { waitSeconds: 0, deadlineSeconds: 86_400 },
  );
  const engine = at(system.machines.world?.engines() ?? [], 0);
  // The read of a single service lists its tasks twice, and the shared check only once.
  await until(async () => {
    const earlier = new Set(engine.calls());
    const count = (prefix: string): number =>
      engine.calls().filter((call) => !earlier.has(call) && call.path.startsWith(prefix)).length;
    await until(async () => count('/tasks') >= 20, 'the tasks are checked');
    return count('/tasks') < 1.3 * count('/services');
  }, 'the services are no longer read one by one');

  await lab.perform('updateNodeLabels', {
    cluster,
    nodes: [lab.host.hostname],
    set: [{ key: 'disk', value: 'ssd' }],
  });
  expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
  const { operation } = await system.graphql(
    'query($id: ID!) { operation(id: $id) { warnings { code subjects { name } } } }',
    { id },
  );
  expect(operation.warnings).toEqual([
    { code: 'NO_NODE_FITS', subjects: [{ name: 'shop_a' }, { name: 'shop_b' }] },
  ]);
  const events = (await readEventRows(system.dir)).filter(
    ({ topic, subjectId }) => topic === 'OPERATION' && subjectId === id,
  );
  expect(events.length).toBeGreaterThan(2);
  expect(
    events.filter(({ beforeJson, afterJson }) =>
      isDeepStrictEqual(JSON.parse(beforeJson), JSON.parse(afterJson)),
    ),
  ).toEqual([]);
});
