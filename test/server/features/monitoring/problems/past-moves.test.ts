// A move away from local data that Skep did not see, as on the first start after an upgrade, is only a note.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { engines } from '../../../../support/engines.ts';
import { createService, listTasks, writingCommand } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

let system: System;
beforeAll(async () => {
  system = await startSystem({ engines });
  await Promise.all(system.members.map(({ host }) => host.importImage?.()));
  await system.formSwarm();
});
afterAll(() => system?.stop());

it('reports an earlier move as a note, and the next one as an error', async () => {
  const manager = at(system.members, 0).host;
  const api = createEngineApi(manager);
  const toPlacement = (index: number) => ({
    Constraints: [`node.hostname==${at(system.members, index).host.hostname}`],
  });
  const runsOn = async (index: number): Promise<void> => {
    const { ID } = (await api.nodes())[at(system.members, index).host.hostname];
    const isThere = async () =>
      (await listTasks(manager)).some(({ NodeID, Status }) => NodeID === ID && Status.State === 'running');
    await until(isThere, 'db runs there', 120_000);
  };
  const moveTo = async (index: number): Promise<void> => {
    const { ID, Version, Spec } = await api.get('/services/db');
    Spec.TaskTemplate.Placement = toPlacement(index);
    await api.post(`/services/${ID}/update?version=${Version.Index}`, Spec);
    await runsOn(index);
  };
  const findProblem = async () =>
    (await system.graphql('{ problems { kind severity what } }')).problems.find(
      ({ kind }: any) => kind === 'DATA_LEFT_BEHIND',
    );

  await system.server.stop();
  await createService(manager, {
    name: 'db',
    command: writingCommand,
    container: { Mounts: [{ Type: 'volume', Source: 'dbdata', Target: '/data' }] },
    template: { Placement: toPlacement(0) },
  });
  await runsOn(0);
  await moveTo(1);
  await system.server.start();
  expect(await until(findProblem, 'the move is listed', 60_000)).toMatchObject({
    severity: 'NOTE',
    what: 'db may run without its data',
  });
  await moveTo(2);
  await until(async () => (await findProblem())?.severity === 'ERROR', 'it is an error', 60_000);
  expect((await findProblem()).what).toBe('db runs without its data');

  const { ID, Version, Spec } = await api.get('/services/db');
  Spec.TaskTemplate.Placement = { Constraints: ['node.hostname==absent'] };
  await api.post(`/services/${ID}/update?version=${Version.Index}`, Spec);
  await until(
    async () => (await findProblem())?.what === 'db ran without its data',
    'it waits for a node',
    60_000,
  );
  expect((await findProblem()).severity).toBe('ERROR');
});
