// A fleet document makes equal changes of labels with one child operation, and still has one step for each node.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { SimulatedEngine } from '../../../../../lab/simulated/world.ts';
import { at } from '../../../../support/at.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { createService, listTasks } from '../../../../support/services.ts';
import { operationFields, type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

describe('equal labels in a fleet document', () => {
  let system: System;
  let perform: Perform;
  let manager: SimulatedEngine;
  let names: string[];

  /** Gives the manager and the three workers these values of the label `zone`. */
  const toDocument = (zones: readonly string[]): string =>
    JSON.stringify({
      skepFleet: 1,
      cluster: 'test',
      nodes: names.map((host, index) => ({
        host,
        role: index === 0 ? 'manager' : 'worker',
        labels: { zone: zones[index] },
      })),
    });
  const apply = (zones: readonly string[], input: object = {}) =>
    perform('applyFleet', { document: toDocument(zones), waitSeconds: 120, ...input });
  const readNodes = () => createEngineApi(manager).nodes();
  const readZones = async (): Promise<string[]> => {
    const nodes = await readNodes();
    return names.map((name) => nodes[name].Spec.Labels.zone);
  };
  const readOperation = async (id: string) =>
    (
      await system.graphql(
        `{ operation(id: "${id}") { ${operationFields} children { state targets { name } } } }`,
      )
    ).operation;
  const listChildSizes = async (id: string): Promise<number[]> =>
    (await readOperation(id)).children.map(({ targets }: { targets: unknown[] }) => targets.length).sort();
  const waitForEnd = (id: string) =>
    until(async () => {
      const operation = await readOperation(id);
      return operation.endedAt !== null && operation;
    }, 'the document is applied');
  /** Starts to apply the zones, and holds the writes of the engine. */
  const startHeld = async (zones: readonly string[]): Promise<string> => {
    manager.fault({ match: 'POST /nodes/*/update', kind: 'hold', when: 'after' });
    const { id } = await apply(zones, { waitSeconds: 0 });
    await until(
      async () => (await readZones()).some((zone, index) => zone === zones[index]),
      'a node has its label',
    );
    return id;
  };

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 4 });
    perform = createPerform(system.server.url, system.server.adminKey);
    await system.formSwarm();
    manager = at(system.machines.world?.engines() ?? [], 0);
    names = system.members.map(({ host }) => host.hostname);
  });
  afterEach(() => manager.clearFaults());
  afterAll(() => system?.stop());

  it('are one child operation, and each node keeps its step', async () => {
    const zones = ['a', 'b', 'b', 'b'];
    const keys = names.map((name) => `labels:${name}`);
    const { planFleet } = await system.graphql(
      'query($document: String!) { planFleet(document: $document) { steps { key } } }',
      { document: toDocument(zones) },
    );
    expect(planFleet.steps).toEqual(keys.map((key) => ({ key })));
    const { id, state, targets, steps } = await apply(zones);
    expect([state, ...targets.map((target: { state: string }) => target.state)]).toEqual(
      Array(5).fill('SUCCEEDED'),
    );
    expect(steps.map(({ name }: { name: string }) => name)).toEqual(expect.arrayContaining(keys));
    expect([await readZones(), await listChildSizes(id)]).toEqual([zones, [1, 3]]);
  });

  it('fail only for the node that the engine refuses', async () => {
    const { ID } = (await readNodes())[at(names, 2)];
    manager.fault({ match: `POST /nodes/${ID}/update`, kind: 'status', status: 400, message: 'refused' });
    const { state, targets } = await apply(['a', 'c', 'c', 'c']);
    expect(state).toBe('FAILED');
    expect(targets.map((target: { state: string }) => target.state)).toEqual([
      'SUCCEEDED',
      'FAILED',
      'SUCCEEDED',
    ]);
    expect(targets[1].failure.message).toContain('refused');
    expect(await readZones()).toEqual(['a', 'c', 'b', 'c']);
  });

  it('resume after a restart, with the same child', async () => {
    const zones = ['d', 'd', 'd', 'd'];
    const id = await startHeld(zones);
    await system.server.stop();
    manager.clearFaults();
    await system.server.start();
    expect(await waitForEnd(id)).toMatchObject({ state: 'SUCCEEDED' });
    expect([await readZones(), await listChildSizes(id)]).toEqual([zones, [4]]);
  });

  it('report the nodes that changed before a cancellation', async () => {
    const id = await startHeld(['e', 'e', 'e', 'e']);
    await system.graphql(`mutation { cancelOperation(input: { id: "${id}", waitSeconds: 0 }) { state } }`);
    manager.clearFaults();
    const { targets } = await waitForEnd(id);
    expect(targets.map(({ state }: { state: string }) => state === 'SUCCEEDED')).toEqual(
      (await readZones()).map((zone) => zone === 'e'),
    );
  });

  it('are refused together if they stop a service of a protected cluster', async () => {
    await apply(['a', 'f', 'f', 'f']);
    await perform('updateCluster', { cluster: 'test', protection: 'FULL' });
    await createService(manager, {
      name: 'web',
      template: { Placement: { Constraints: ['node.labels.zone==f'] } },
    });
    await until(
      async () => (await listTasks(manager)).some(({ Status }) => Status.State === 'running'),
      'web runs',
    );
    await until(
      async () =>
        (await system.graphql('{ service(id: "web") { runningTasks } }')).service?.runningTasks === 1,
      'web is known',
    );
    expect(await apply(['a', 'g', 'g', 'g'])).toMatchObject({
      state: 'REFUSED',
      guards: [{ guard: 'PROTECTED_SERVICE' }],
    });
    expect(await readZones()).toEqual(['a', 'f', 'f', 'f']);
  });
});
