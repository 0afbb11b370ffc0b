// An operation that is still queued after a restart may have been made impossible by an earlier one. It is
// refused immediately.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { readOperation, startOperation, waitForOperation } from '../../support/operations.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

let system: System;
let cluster: string;
const override = { override: ['NO_FAULT_TOLERANCE'], reason: 'a test' };

beforeAll(async () => {
  system = await startSystem({
    processes: 'server',
    engines: { kind: 'simulated', version: '28.5', speed: 4 },
    syncClocks: false,
    hosts: 2,
  });
  cluster = await system.formSwarm({ managers: 2 });
});
afterAll(() => system?.stop());

it('a queued demotion of what has become the last manager is refused without waiting for other agents', async () => {
  const [stays, goes] = system.members.map(({ host }) => host.hostname);
  const engine = at(system.machines.world?.engines() ?? [], 1);
  engine.delayDemotions(60_000);
  const { id: first } = await startOperation(system.graphql, 'demoteNodes', {
    cluster,
    nodes: [goes],
    ...override,
  });
  await until(
    async () =>
      (await readOperation(system.graphql, first)).steps.some(
        ({ name }: { name: string }) => name === 'observe',
      ),
    'the first is being carried out',
  );
  // Its connection is cut by the kill.
  const patient = startOperation(system.graphql, 'demoteNodes', {
    cluster,
    nodes: [stays],
    ...override,
    waitSeconds: 120,
  }).catch(() => null);
  const second = await until(async () => {
    const { operations } = await system.graphql(
      '{ operations(filter: { state: [QUEUED], action: "demoteNodes" }) { edges { node { id } } } }',
    );
    return operations.edges[0]?.node.id as string | undefined;
  }, 'the second is queued');
  await system.server.kill9();
  await patient;
  await system.server.start();
  engine.delayDemotions(0);
  expect(await waitForOperation(system.graphql, first, 60_000)).toMatchObject({
    state: 'SUCCEEDED',
    failure: null,
  });
  expect(await waitForOperation(system.graphql, second, 20_000)).toMatchObject({
    state: 'REFUSED',
    failure: { code: 'LAST_MANAGER' },
  });
});
