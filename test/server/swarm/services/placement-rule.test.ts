// A service that another API client created may have no Placement. Docker must never be sent back to such a spec.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform } from '../../../support/perform.ts';
import { createService, gracefulCommand } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';

describe(`a service without a Placement, on ${enginesLabel}`, () => {
  let system: System;
  let cluster: string;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1 });
    cluster = await system.formSwarm();
  });
  afterAll(() => system?.stop());

  const inspect = (name: string): Promise<any> =>
    createEngineApi(at(system.members, 0).host).get(`/services/${name}`);
  const create = async (name: string): Promise<void> => {
    await createService(at(system.members, 0).host, { name, replicas: 0 });
    expect((await inspect(name)).Spec.TaskTemplate.Placement).toBeUndefined();
  };
  const change = async (mutation: string, service: string, input: object = {}): Promise<any> => {
    const perform = createPerform(system.server.url, system.server.adminKey);
    expect(await perform(mutation, { cluster, service, ...input })).toMatchObject({ state: 'SUCCEEDED' });
    return inspect(service);
  };

  it('is not written when nothing changes', async () => {
    await create('same');
    expect((await change('updateService', 'same', { replicas: 0 })).PreviousSpec).toBeUndefined();
  });

  it('gets an empty one before its first constraint, and keeps it when the constraint goes', async () => {
    await create('pinned');
    const Constraints = ['node.role==manager'];
    const pinned = await change('updateService', 'pinned', { constraints: Constraints });
    expect(pinned.Spec.TaskTemplate.Placement).toEqual({ Constraints });
    expect(pinned.PreviousSpec.TaskTemplate.Placement).toEqual({});
    const edit = { from: { TaskTemplate: { Placement: { Constraints } } }, spec: { TaskTemplate: {} } };
    expect((await change('updateService', 'pinned', edit)).Spec.TaskTemplate.Placement).toEqual({});
  });

  it('reports a failure when Docker undoes the update that stands in for a rollback', async () => {
    await createEngineApi(at(system.members, 0).host).post('/services/create', {
      Name: 'broken',
      TaskTemplate: {
        ContainerSpec: { Image: 'bb:1', Command: ['sh', '-c', 'exit 1'] },
        RestartPolicy: { Delay: 1e8 },
      },
      Mode: { Replicated: { Replicas: 1 } },
      UpdateConfig: { Parallelism: 1, FailureAction: 'rollback', Monitor: 5e9 },
    });
    await change('updateService', 'broken', { command: gracefulCommand });
    const perform = createPerform(system.server.url, system.server.adminKey);
    const operation = await perform('rollbackService', { cluster, service: 'broken' });
    expect(operation).toMatchObject({ state: 'FAILED', failure: { code: 'ROLLED_BACK' } });
    const stored = await system.as(system.server.adminKey)(
      `{ operation(id: "${operation.id}") { auditRecords { failure { subjects { name code } } } } }`,
    );
    expect(stored.operation.auditRecords.at(-1).failure.subjects).toEqual([
      { name: 'broken', code: 'ROLLED_BACK' },
    ]);
  });

  it('is rolled back by an update that adds one', async () => {
    await create('back');
    const updated = await change('updateService', 'back', { args: ['new'] });
    expect(updated.PreviousSpec.TaskTemplate.Placement).toBeUndefined();
    const { Spec } = await change('rollbackService', 'back');
    expect(Spec.TaskTemplate.ContainerSpec.Args).toBeUndefined();
    expect(Spec.TaskTemplate.Placement).toEqual({});
  });
});
