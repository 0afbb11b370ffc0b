// A problem keeps its true cause through later faults, and its events are those that a subscriber needs.
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { engines } from '../../../../support/engines.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createProblemLog, type ProblemEvent, type ProblemLog } from '../../../../support/problem-log.ts';
import { createService, listTasks, removeServices } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine } from '../../../../support/volumes.ts';

let system: System;
let cluster: string;
let manager: Member;
let worker: Member;
let problems: ProblemLog;

beforeAll(async () => {
  system = await startSystem({ engines, hosts: 2 });
  cluster = await system.formSwarm();
  [manager, worker] = [at(system.members, 0), at(system.members, 1)];
  problems = createProblemLog(system, createAdminCli(system));
});
afterEach(async () => {
  getSimulatedEngine(worker.host).rejectTasks();
  await removeServices(manager.host);
  await problems.waitForNone();
});
afterAll(() => system?.stop());

const changeWorker = async (mutation: string, input: object): Promise<any> => {
  const perform = createPerform(system.server.url, system.server.adminKey);
  const operation = await perform(mutation, { cluster, nodes: [worker.host.hostname], ...input });
  expect(operation.failure).toBeNull();
  return operation;
};
const create = (name: string, constraint: string, template: object = {}) =>
  createService(manager.host, {
    name,
    template: { Placement: { Constraints: [constraint] }, ...template },
  });
const waitUntilRunning = (count: number) =>
  until(
    async () =>
      (await listTasks(manager.host)).filter(({ Status }) => Status.State === 'running').length === count,
    `${count} tasks run`,
  );
const passSeconds = (seconds: number): Promise<unknown> => {
  const endMs = system.now().getTime() + seconds * 1_000;
  return until(() => system.now().getTime() > endMs, `${seconds} seconds have passed`, 120_000);
};
const listEvents = async (name: string): Promise<ProblemEvent[]> =>
  (await problems.history()).filter(({ subject }) => subject.name === name);

/** Returns for each service with a problem the kind of the problem under which it is listed. */
const readParents = async (): Promise<Record<string, string | null>> => {
  const { problems: all } = await system.graphql('{ problems { id kind causedById subject { kind name } } }');
  return Object.fromEntries(
    all
      .filter(({ subject }: any) => subject.kind === 'SERVICE')
      .map(({ subject, causedById }: any) => [
        subject.name,
        all.find(({ id }: any) => id === causedById)?.kind ?? null,
      ]),
  );
};

it('lists only what a failed node has stopped under that node, also after a restart of the server', async () => {
  await changeWorker('updateNodeLabels', { set: [{ key: 'ssd', value: 'yes' }] });
  await create('shop', 'node.labels.ssd==yes');
  await create('db', 'node.role==worker');
  await waitUntilRunning(2);
  getSimulatedEngine(worker.host).rejectTasks('the plugin is broken');
  await create('old', 'node.role==worker', {
    RestartPolicy: { Condition: 'any', Delay: 1e9, MaxAttempts: 1 },
  });
  await until(async () => 'old' in (await readParents()), 'old is listed');
  await until(
    async () =>
      (await listTasks(manager.host)).filter(({ Status }) => Status.State === 'rejected').length === 2,
    'both attempts of old are rejected',
  );
  getSimulatedEngine(worker.host).rejectTasks();
  await passSeconds(90);
  await changeWorker('updateNodeLabels', { remove: ['ssd'] });
  await until(() => problems.find('TASKS_MISSING', 'shop'), 'shop is listed');

  await Promise.all([worker.host.powerOff(), worker.agent.end()]);
  await until(async () => (await readParents()).db === 'NODE_DOWN', 'db is listed under the node', 60_000);
  const parents = { db: 'NODE_DOWN', old: null, shop: null };
  expect(await readParents(), JSON.stringify(await listEvents('old'))).toEqual(parents);
  expect(await problems.find('TASKS_MISSING', 'shop')).toMatchObject({
    cause: expect.stringContaining('removed ssd=yes'),
    nextStep: { command: expect.stringContaining('--label-add ssd=yes') },
  });
  await system.server.stop();
  await system.server.start();
  await passSeconds(90);
  expect(await readParents()).toEqual(parents);
  await worker.host.start();
  await worker.agent.start();
});

it('keeps the cause of a service that failed again and again before its only node failed', async () => {
  getSimulatedEngine(worker.host).rejectTasks('invalid mount config for type "bind": the path is missing');
  await create('broken', 'node.role==worker');
  const { cause } = await problems.waitFor('CRASH_LOOP');
  await Promise.all([worker.host.powerOff(), worker.agent.end()]);
  await problems.waitFor('NODE_DOWN');
  await passSeconds(30);
  expect(await problems.find('CRASH_LOOP')).toMatchObject({ cause });
  expect(await readParents()).toEqual({ broken: null });
  await worker.host.start();
  await worker.agent.start();
});

it('keeps a planned stop a warning while the service starts again', async () => {
  await create('wiki', 'node.role==worker');
  await waitUntilRunning(1);
  const { id } = await changeWorker('rollMaintenance', { waitSeconds: 0 });
  await until(
    async () => (await problems.find('TASKS_MISSING'))?.nextStep.command?.includes('proceed'),
    'the maintenance waits for its go-ahead',
    60_000,
  );
  await changeWorker('proceedMaintenance', { cluster: undefined, operation: id, waitSeconds: 0 });
  await problems.waitForNone();
  expect((await listEvents('wiki')).filter(({ severity }) => severity !== 'WARNING')).toEqual([]);
});

it('sends few events for an error whose text changes with each task, and returns the newest text', async () => {
  const reject = (attempt: number): void =>
    getSimulatedEngine(worker.host).rejectTasks(`shim ${attempt} did not respond`);
  reject(0);
  await create('flaky', 'node.role==worker', { RestartPolicy: { Delay: 1e9 } });
  for (let attempt = 1; attempt <= 20; attempt += 1) {
    reject(attempt);
    await until(
      async () => (await problems.list()).some(({ cause }) => cause.includes(`shim ${attempt} `)),
      `error ${attempt} is listed`,
    );
  }
  expect((await listEvents('flaky')).length).toBeLessThan(9);
});

it('lists 500 services that no node can run without a false cause', async () => {
  for (let index = 0; index < 500; index += 1) await create(`job${index}`, 'node.labels.none==yes');
  await until(async () => (await problems.list()).length === 500, 'all are listed', 60_000);
  expect(new Set((await problems.list()).map(({ kind }) => kind))).toEqual(new Set(['TASKS_MISSING']));
});
