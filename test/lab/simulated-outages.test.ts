// The simulation reproduces what SwarmKit does to the tasks of a node that is Down and returns.
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import type { LabHost } from '../../lab/host.ts';
import { type Machines, startMachines } from '../../lab/machines.ts';
import { at } from '../support/at.ts';
import { callDocker, changeNode } from '../support/docker.ts';
import { createOutages, type Outages } from '../support/outages.ts';
import { createService, removeServices } from '../support/services.ts';
import { until } from '../support/until.ts';

let machines: Machines;
let manager: LabHost;
let worker: LabHost;
let workerId: string;
let outages: Outages;

const setLabel = (value: string) => changeNode(manager, workerId, () => ({ Labels: { data: value } }));
const listTasks = (name: string) =>
  callDocker<any[]>(manager, 'GET', `/tasks?filters=${encodeURIComponent(`{"service":["${name}"]}`)}`);
const waitForTasks = (name: string, ...expected: string[]) =>
  until(async () => {
    const tasks = await listTasks(name);
    expect(tasks.map(({ Status, DesiredState }) => `${Status.State}/${DesiredState}`)).toEqual(expected);
    return tasks;
  }, `the tasks of ${name}`);
const listOverlaps = (name: string) => outages.listOverlaps().filter(({ service }) => service === name);
const readState = async ({ Status }: any) =>
  (await callDocker<any>(worker, 'GET', `/containers/${Status.ContainerStatus.ContainerID}/json`)).State;
const startDatabase = async (name: string, RestartPolicy: object = { Delay: 1e8 }, updateConfig = {}) => {
  await setLabel('true');
  const template = { Placement: { Constraints: ['node.labels.data==true'] }, RestartPolicy };
  await createService(manager, { name, template, updateConfig });
  await waitForTasks(name, 'running/running');
};
const forceUpdate = async (name: string): Promise<void> => {
  const { Spec, Version } = await callDocker<any>(manager, 'GET', `/services/${name}`);
  Spec.TaskTemplate.ForceUpdate = 1;
  await callDocker(manager, 'POST', `/services/${name}/update?version=${Version.Index}`, Spec);
};

beforeAll(async () => {
  const engines = { kind: 'simulated', version: '28.5', speed: 100 } as const;
  machines = await startMachines({ engines, count: 2, prefix: 'outage', isSingleProcess: true });
  [manager, worker] = [at(machines.hosts, 0), at(machines.hosts, 1)];
  const ListenAddr = '0.0.0.0:2377';
  await callDocker(manager, 'POST', '/swarm/init', { ListenAddr, AdvertiseAddr: manager.address });
  const JoinToken = (await callDocker<any>(manager, 'GET', '/swarm')).JoinTokens.Worker;
  await callDocker(worker, 'POST', '/swarm/join', { ListenAddr, JoinToken, RemoteAddrs: [manager.address] });
  workerId = (await callDocker<any>(worker, 'GET', '/info')).Swarm.NodeID;
  outages = createOutages(machines);
});
afterEach(() => removeServices(manager));
afterAll(() => machines?.down());

it.each(['cut', 'stall'] as const)('starts the replacement beside the old task after a %s', async (fault) => {
  await startDatabase(fault);
  const allowStops = outages.blockStops(fault);
  await outages[fault](worker.hostname);
  await waitForTasks(fault, 'running/shutdown', 'pending/running');
  await outages.restore(worker.hostname);
  const [old, replacement] = await waitForTasks(fault, 'running/shutdown', 'running/running');
  expect(old.Status.ContainerStatus.PID).toBeGreaterThan(0);
  allowStops();
  await waitForTasks(fault, 'shutdown/shutdown', 'running/running');
  expect(listOverlaps(fault)).toMatchObject([{ hostname: worker.hostname }]);
  const { FinishedAt } = await readState(old);
  expect(Date.parse(FinishedAt)).toBeGreaterThanOrEqual(Date.parse((await readState(replacement)).StartedAt));
});

it('has no overlap after a reboot', async () => {
  await startDatabase('reboot');
  outages.blockStops('reboot');
  await outages.powerOff(worker.hostname);
  await outages.restore(worker.hostname);
  await waitForTasks('reboot', 'shutdown/shutdown', 'running/running');
  expect(listOverlaps('reboot')).toEqual([]);
});

it('orphans a task whose container still runs, and stops the container after the return', async () => {
  await startDatabase('orphan');
  await outages.cut(worker.hostname);
  await setLabel('held');
  outages.orphanTasks(worker.hostname);
  const [old] = await waitForTasks('orphan', 'orphaned/shutdown', 'pending/running');
  expect(await readState(old)).toMatchObject({ Running: true });
  await outages.restore(worker.hostname);
  await until(async () => !(await readState(old)).Running, 'the container stops');
  await setLabel('true');
  await waitForTasks('orphan', 'orphaned/shutdown', 'running/running');
  expect(listOverlaps('orphan')).toEqual([]);
});

it.each([
  [1, []],
  [3, ['pending/ready']],
])('rejects an assigned replacement, which counts towards %i attempts', async (MaxAttempts, next) => {
  const name = `late${MaxAttempts}`;
  await startDatabase(name, { Delay: 36e12, MaxAttempts });
  outages.markDown(worker.hostname);
  await waitForTasks(name, 'shutdown/shutdown', 'ready/ready');
  await setLabel('held');
  await waitForTasks(name, 'shutdown/shutdown', 'rejected/shutdown', ...next);
});

it('waits a minute for the old task of an update', async () => {
  await startDatabase('slow');
  outages.blockStops('slow');
  await forceUpdate('slow');
  const [, { CreatedAt, Status }] = await waitForTasks('slow', 'running/shutdown', 'running/running');
  expect(Date.parse(Status.Timestamp) - Date.parse(CreatedAt)).toBeGreaterThan(59_000);
  expect(listOverlaps('slow')).toHaveLength(1);
});

it.each([
  ['stop-first', 0],
  ['start-first', 1],
])('updates with %s and %i overlaps', async (Order, count) => {
  await startDatabase(Order, undefined, { Order });
  await forceUpdate(Order);
  await waitForTasks(Order, 'shutdown/shutdown', 'running/running');
  expect(listOverlaps(Order)).toHaveLength(count);
});
