// An engine in the state `error` leaves its swarm without stopping its tasks. The same cases run on real engines in
// test/e2e/reference-swarm/leftover-tasks.long.real.test.ts.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { SimulatedEngine } from '../../../../lab/simulated/world.ts';
import { at } from '../../../support/at.ts';
import { callDocker } from '../../../support/docker.ts';
import { createPerform } from '../../../support/perform.ts';
import { extractReleaseProgram } from '../../../support/releases.ts';
import { createService } from '../../../support/services.ts';
import { startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { waitForProblem, waitForProblemToEnd } from '../../../support/wait-for-problem.ts';

/** Starts a manager and a worker that runs `db`, and stops the worker's node. Its task keeps running. */
const startBrokenWorker = async ({ release }: { release?: string } = {}) => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const cgroups = join(dir, 'worker/sys/fs/cgroup');
  mkdirSync(cgroups, { recursive: true });
  writeFileSync(join(cgroups, 'cgroup.controllers'), '');
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 2,
    agentEnv: ({ index }) => (index === 2 ? { SKEP_AGENT_HOST_ROOT: join(dir, 'worker') } : {}),
    ...(release && { agentEntry: extractReleaseProgram(release, 'agent.cjs', dir) }),
  });
  onTestFinished(async () => {
    await system.stop();
    rmSync(dir, { recursive: true, force: true });
  });
  const cluster = await system.formSwarm();
  const manager = at(system.members, 0).host;
  const { hostId } = at(system.members, 1);
  const worker = at(system.members, 1).host as SimulatedEngine;
  const perform = (mutation: string, input: object) =>
    createPerform(system.server.url, system.server.adminKey)(mutation, { waitSeconds: 120, ...input });
  const listContainerIds = (): string[] => worker.listContainers().map(({ Id }) => String(Id));
  /** Gives each running container the cgroup from which the agent reports its task. */
  const syncCgroups = (): void => {
    rmSync(join(cgroups, 'docker'), { recursive: true, force: true });
    for (const id of listContainerIds()) mkdirSync(join(cgroups, 'docker', id), { recursive: true });
  };
  const waitForLocalState = (state: string) =>
    until(async () => {
      const { host } = await system.graphql(`{ host(id: "${hostId}") { swarm { localState } } }`);
      return host.swarm?.localState === state;
    }, `the worker reports ${state}`);

  await createService(manager, {
    name: 'db',
    container: { Mounts: [{ Type: 'volume', Source: 'rows', Target: '/data' }], StopGracePeriod: 90e9 },
    template: { Placement: { Constraints: ['node.role==worker'] } },
  });
  await until(
    async () => (await system.graphql('{ service(id: "db") { runningTasks } }')).service?.runningTasks === 1,
    'db runs',
  );
  const { NodeID: nodeId } = (await callDocker<any>(worker, 'GET', '/info')).Swarm;
  const [containerId] = listContainerIds();
  syncCgroups();
  // A node that does not run cannot shut its tasks down.
  onTestFinished(system.machines.world?.hold('taskShutdown') ?? expect.fail());
  worker.expireCertificate();
  await waitForLocalState('ERROR');

  return {
    system,
    cluster,
    worker,
    nodeId,
    containerId,
    perform,
    listContainerIds,
    syncCgroups,
    leave: (input = {}) => perform('leaveSwarm', { hosts: [hostId], ...input }),
    join: (input = {}) => perform('joinHosts', { cluster, hosts: [{ host: hostId }], ...input }),
    init: () => perform('initCluster', { host: hostId, advertiseAddr: worker.address }),
    leaveWithDocker: async () => {
      await callDocker(worker, 'POST', '/swarm/leave');
      await waitForLocalState('INACTIVE');
    },
    joinWithDocker: async () => {
      const { JoinTokens } = await callDocker<any>(manager, 'GET', '/swarm');
      await callDocker(worker, 'POST', '/swarm/join', {
        ListenAddr: '0.0.0.0:2377',
        RemoteAddrs: [`${manager.address}:2377`],
        JoinToken: JoinTokens.Worker,
      });
      await waitForLocalState('ACTIVE');
    },
  };
};

const refused = { state: 'REFUSED', failure: { code: 'TASKS_RUNNING' } };

describe('tasks that an engine leaves running', () => {
  it('are stopped before the leave succeeds, and other containers are not', async () => {
    const { worker, leave, join, listContainerIds, containerId } = await startBrokenWorker();
    worker.runContainer('standalone');
    const others = listContainerIds().filter((id) => id !== containerId);
    expect(await leave()).toMatchObject({ failure: null, state: 'SUCCEEDED' });
    expect(listContainerIds()).toEqual(others);
    expect(await join()).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  });

  it('fail the leave if the engine cannot stop them', async () => {
    const { worker, leave, join, containerId } = await startBrokenWorker();
    worker.fault({
      match: 'POST /containers/*/stop',
      kind: 'status',
      status: 500,
      message: 'permission denied',
    });
    expect(await leave()).toMatchObject({
      state: 'FAILED',
      failure: { message: expect.stringContaining('permission denied') },
    });
    expect(worker.listContainers()).toMatchObject([{ Id: containerId }]);
    expect(await join()).toMatchObject(refused);
  });

  it('refuse a join and an init after a leave with docker, until a leave has stopped them', async () => {
    const { system, worker, leave, join, init, leaveWithDocker, listContainerIds, syncCgroups } =
      await startBrokenWorker();
    await leaveWithDocker();
    const command = `skep swarm leave --host ${worker.hostname}`;
    expect(await waitForProblem(system, 'TASK_LEFT_RUNNING')).toMatchObject({
      what: `${worker.hostname} has left its swarm, but still runs 1 task of db`,
      nextStep: { command },
    });
    for (const operation of [await join({ dryRun: true }), await join(), await init()])
      expect(operation).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'TASKS_RUNNING', hint: expect.stringContaining(command) },
      });
    expect(await leave({ dryRun: true })).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    expect(listContainerIds()).toHaveLength(1);
    expect(await leave()).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    expect(listContainerIds()).toEqual([]);
    syncCgroups();
    await waitForProblemToEnd(system, 'TASK_LEFT_RUNNING');
    expect(await leave()).toMatchObject({ state: 'SUCCEEDED', warnings: [{ code: 'NOT_IN_SWARM' }] });
    expect(await join()).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  });

  it('are stopped by the decommission of a node that has left with docker', async () => {
    const { cluster, nodeId, perform, leaveWithDocker, listContainerIds } = await startBrokenWorker();
    await leaveWithDocker();
    expect(await perform('decommissionNodes', { cluster, nodes: [nodeId] })).toMatchObject({
      failure: null,
      state: 'SUCCEEDED',
    });
    expect(listContainerIds()).toEqual([]);
  });

  it('are an error beside a new task on their volume, and no leave stops them then', async () => {
    const { system, leave, leaveWithDocker, joinWithDocker, listContainerIds, containerId } =
      await startBrokenWorker();
    await leaveWithDocker();
    await joinWithDocker();
    await until(async () => listContainerIds().length === 2, 'the new task runs');
    const { severity, cause, nextStep } = await waitForProblem(system, 'TWO_WRITERS');
    expect({ severity, cause, ...nextStep }).toEqual({
      severity: 'ERROR',
      cause: expect.stringMatching(/left the swarm without stopping the task.* volume rows/),
      text: expect.stringMatching(/^First stop the clients of db, and save a dump/),
      command: expect.stringMatching(/^docker kill /),
    });
    const refusal = { code: 'TASKS_RUNNING', hint: expect.stringContaining(nextStep.command) };
    expect(await leave()).toMatchObject({ state: 'REFUSED', failure: refusal });
    expect(listContainerIds()).toHaveLength(2);
    // The old task would still overwrite what the new one has written.
    await leaveWithDocker();
    expect(await leave()).toMatchObject({ state: 'REFUSED', failure: refusal });
    expect(listContainerIds()).toEqual([containerId]);
  });

  it('fail the leave with the command that stops them, if the agent is too old', async () => {
    const { worker, nodeId, containerId, leave, join } = await startBrokenWorker({ release: '0.5.0' });
    const command = `docker stop -t 90 $(docker ps -q --filter label=com.docker.swarm.node.id=${nodeId})`;
    const failure = { code: 'TASKS_RUNNING', hint: expect.stringContaining(command) };
    expect(await leave()).toMatchObject({ state: 'FAILED', failure });
    expect(await leave()).toMatchObject({ state: 'REFUSED', failure });
    expect(await join()).toMatchObject({ state: 'REFUSED', failure });
    await callDocker(worker, 'POST', `/containers/${containerId}/stop`);
    expect(await join()).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  });
});
