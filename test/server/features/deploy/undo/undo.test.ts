// Undo restores what an operation changed, unless others changed it since. An undo can itself be undone.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker, changeNode, readNode } from '../../../../support/docker.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createPerform, type Perform, type PerformResult } from '../../../../support/perform.ts';
import { createService } from '../../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

describe(`undo (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let skep: CliRunner;
  let cluster: string;
  let nodes: string[];
  const manager = () => at(system.members, 0).host;
  const name = (index: number): string => at(system.members, index).host.hostname;
  const undo = (id: string, more: object = {}): Promise<PerformResult> =>
    perform('undoOperation', { id, waitSeconds: 60, ...more });
  const labels = async (index: number) => (await readNode(manager(), at(nodes, index))).Spec.Labels ?? {};

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    perform = createPerform(system.server.url, system.server.adminKey);
    skep = createAdminCli(system);
    cluster = await system.formSwarm({ managers: 3 });
    const { nodes: page } = await system.graphql('{ nodes { edges { node { id hostname } } } }');
    nodes = system.members.map(
      ({ host }) =>
        page.edges.find(({ node }: { node: { hostname: string } }) => node.hostname === host.hostname).node
          .id,
    );
  }, 240_000);
  afterAll(() => system?.stop());

  it('previews and restores a removed label, and undoes the undo', async () => {
    const both = [at(nodes, 1), at(nodes, 2)];
    const set = [
      { key: 'disk', value: 'ssd' },
      { key: 'com.example.zone', value: 'a' },
    ];
    await perform('updateNodeLabels', { cluster, nodes: both, set });
    const { id } = await perform('updateNodeLabels', {
      cluster,
      nodes: both,
      set: [{ key: 'new', value: '' }],
      remove: ['disk', 'com.example.zone'],
    });
    const preview = await skep(`op undo ${id} --dry-run`);
    expect(preview).toMatchObject({ code: 0, err: '' });
    expect(preview.out).toContain(`${name(1)} has the label disk=ssd again`);
    expect(await labels(1)).toEqual({ new: '' });

    const done = await skep(`op undo ${id} --reason 'api needs it'`);
    expect(done).toMatchObject({ code: 0, out: expect.stringContaining(`${name(2)} loses the label new`) });
    for (const index of [1, 2]) expect(await labels(index)).toEqual({ disk: 'ssd', 'com.example.zone': 'a' });

    const { operations } = await system.graphql(
      '{ operations(filter: { action: "undoOperation" }) { edges { node { id } } } }',
    );
    const again = await undo(operations.edges[0].node.id);
    expect(again).toMatchObject({ state: 'SUCCEEDED' });
    const { operation } = await system.graphql(
      'query($id: ID!) { operation(id: $id) { steps { childOperationId } } }',
      { id: again.id },
    );
    const child = await system.graphql('query($id: ID!) { operation(id: $id) { action } }', {
      id: operation.steps[0].childOperationId,
    });
    expect(child.operation.action).toBe('updateNodeLabels');
    expect(await labels(1)).toEqual({ new: '' });
    // All is as before the first operation wanted it: there is nothing left to undo.
    expect(await undo(operations.edges[0].node.id)).toMatchObject({ failure: { code: 'NOT_UNDOABLE' } });
  });

  it('names who changed the same value since, and proceeds only with an override', async () => {
    const change = (value: string, reason: string) =>
      perform('updateNodeLabels', { cluster, nodes: [at(nodes, 0)], set: [{ key: 'rack', value }], reason });
    await change('r1', 'first');
    const { id } = await change('r2', 'moved');
    await change('r3', 'moved again');
    const refused = await until(async () => {
      const result = await undo(id);
      return result.guards[0]?.message.includes('moved again') ? result : undefined;
    }, 'the change is known');
    expect(refused).toMatchObject({ state: 'REFUSED', failure: { code: 'CHANGED_SINCE' } });
    expect(refused.guards[0].message).toMatch(
      /labels\.rack of \S+ is r3 now: first admin changed it at .*: moved again/,
    );
    const forced = await undo(id, { override: ['CHANGED_SINCE'], reason: 'it never moved' });
    expect(forced).toMatchObject({ state: 'SUCCEEDED', overrides: ['CHANGED_SINCE'] });
    expect((await labels(0)).rack).toBe('r1');

    const last = await change('r4', 'by Skep');
    await changeNode(manager(), at(nodes, 0), (spec) => ({ ...spec, Labels: { rack: 'r5' } }));
    await until(
      async () => (await undo(last.id)).guards[0]?.message.includes('someone changed it without Skep'),
      'a change without Skep is known',
    );
  });

  it('restores availability and roles', async () => {
    const drained = await perform('setNodeAvailability', {
      cluster,
      nodes: [at(nodes, 2)],
      availability: 'PAUSE',
    });
    expect(await undo(drained.id)).toMatchObject({ state: 'SUCCEEDED' });
    expect((await readNode(manager(), at(nodes, 2))).Spec.Availability).toBe('active');
    const demoted = await perform('demoteNodes', {
      cluster,
      nodes: [at(nodes, 2)],
      override: ['NO_FAULT_TOLERANCE'],
      reason: 'test',
      waitSeconds: 60,
    });
    expect(demoted.state).toBe('SUCCEEDED');
    expect(await undo(demoted.id)).toMatchObject({ state: 'SUCCEEDED' });
    expect((await readNode(manager(), at(nodes, 2))).Spec.Role).toBe('manager');
  });

  it('restores a service with the values of its environment', async () => {
    const service = await createService(manager(), {
      name: 'shop',
      container: { Env: ['TOKEN=first', 'A=1'] },
    });
    const spec = async () => (await callDocker<any>(manager(), 'GET', `/services/${service}`)).Spec;
    const updated = await perform('updateService', {
      cluster,
      service,
      env: [{ name: 'TOKEN', value: 'second' }],
      constraints: ['node.role == manager'],
      waitSeconds: 60,
    });
    expect(updated).toMatchObject({ state: 'SUCCEEDED' });
    expect(await undo(updated.id)).toMatchObject({ state: 'SUCCEEDED' });
    const { TaskTemplate } = await spec();
    expect(TaskTemplate.ContainerSpec.Env).toEqual(['TOKEN=first', 'A=1']);
    expect(TaskTemplate.Placement?.Constraints ?? []).toEqual([]);

    // Of values nothing is recorded but that they were given.
    const both = await perform('updateService', {
      cluster,
      service,
      env: [{ name: 'TOKEN', value: 'third' }],
      replicas: 2,
      waitSeconds: 60,
    });
    const restored = await undo(both.id);
    expect(restored.payload.restored).toEqual([
      'shop has again: replicas 1, env [TOKEN, A], the earlier values of its environment',
    ]);
    expect((await spec()).TaskTemplate.ContainerSpec.Env).toEqual(['TOKEN=first', 'A=1']);

    const scaled = await perform('scaleService', {
      cluster,
      services: [{ service, replicas: 2 }],
      waitSeconds: 60,
    });
    // Docker’s previous specification is another one by now.
    await perform('updateService', { cluster, service, labels: [{ key: 'a', value: 'b' }], waitSeconds: 60 });
    expect(await undo(scaled.id)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await spec()).toMatchObject({ Mode: { Replicated: { Replicas: 1 } }, Labels: { a: 'b' } });
    const late = await undo(updated.id, { dryRun: true });
    expect(late).toMatchObject({
      state: 'REFUSED',
      failure: {
        code: 'NOT_UNDOABLE',
        message: expect.stringContaining('skep service rollback shop --to 1'),
      },
    });
    expect(JSON.stringify(late)).not.toContain('second');
  });

  it('restores networks, and reports what it cannot restore', async () => {
    const created = await perform('createNetwork', {
      cluster,
      name: 'back',
      attachable: true,
      subnets: [{ subnet: '10.77.0.0/24' }],
      waitSeconds: 60,
    });
    expect(created).toMatchObject({ state: 'SUCCEEDED' });
    const networks = async () =>
      (await callDocker<any[]>(manager(), 'GET', '/networks')).filter(({ Name }) => Name === 'back');
    const removed = await undo(created.id);
    expect(removed).toMatchObject({ state: 'SUCCEEDED' });
    expect(await networks()).toEqual([]);
    expect(await undo(removed.id)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(await networks()).toMatchObject([
      { Attachable: true, IPAM: { Config: [{ Subnet: '10.77.0.0/24' }] } },
    ]);
    const renamed = await perform('renameHost', { id: at(system.members, 1).hostId, name: 'other' });
    expect(await undo(renamed.id)).toMatchObject({
      failure: { code: 'NOT_UNDOABLE', message: expect.stringContaining('cannot be undone') },
    });
    expect(await undo('nosuch')).toMatchObject({ failure: { code: 'NOT_FOUND' } });
  });
});
