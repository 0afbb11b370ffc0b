// A manager and a worker, with databases on the worker whose overlaps are caused through the engine.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { at } from '../../../../support/at.ts';
import { startPinFixture, withVolume } from '../../../../support/pin-fixture.ts';
import type { ListedProblem } from '../../../../support/problem-log.ts';
import { writingCommand } from '../../../../support/services.ts';
import { service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';
import { writeVolume } from '../../../../support/volumes.ts';
import { failWithProblems } from '../../../../support/wait-for-problem.ts';

export type OverlapFixture = Awaited<ReturnType<typeof startOverlapFixture>>;

/** The cluster protects data, but pins nothing, so nothing prevents an overlap. */
export const startOverlapFixture = async (options: Parameters<typeof startPinFixture>[0] = {}) => {
  const swarm = await startPinFixture({ hosts: 2, ...options });
  const worker = at(swarm.system.members, 1);
  const listRunningIds = async (name: string): Promise<string[]> =>
    (await swarm.listTasks(name)).filter(({ Status }) => Status.State === 'running').map(({ ID }) => ID);
  const listOverlaps = async (name: string): Promise<ListedProblem[]> =>
    (await swarm.problems.list()).filter(
      ({ kind, subject }) => subject.name === name && ['VOLUME_OVERLAP', 'TWO_WRITERS'].includes(kind),
    );
  const readAgentState = (): { overlaps: { isOpen: boolean; isSent: boolean }[] } => {
    const path = join(worker.agent.stateDir, 'overlaps.json');
    return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : { overlaps: [] };
  };
  const waitForAgent = (
    description: string,
    matches: (overlap: { isOpen: boolean; isSent: boolean }) => boolean,
  ) => until(() => readAgentState().overlaps.some(matches), description, 60_000);
  /** The server has then judged an overlap that has ended. */
  const waitForDelivery = () =>
    until(() => readAgentState().overlaps.length === 0, 'the server has all', 60_000);
  await swarm.run('updateCluster', { protection: 'DATA' });
  return {
    ...swarm,
    worker,
    listRunningIds,
    listOverlaps,
    waitForAgent,
    waitForDelivery,
    /** Deploys the service STACK_db, and returns its name. */
    deployDatabase: async (stack: string, fields: object = {}, labels: object = {}): Promise<string> => {
      const deploy = { labels, endpoint_mode: 'dnsrr', placement: { constraints: ['node.role==worker'] } };
      const db = service('1', { entrypoint: writingCommand, volumes: ['data:/data'], deploy, ...fields });
      // A simulated container lists only the volumes that have files.
      if (swarm.system.machines.world) writeVolume(worker.host, `${stack}_data`, { rows: '1' });
      await swarm.deploy(stack, { db }, withVolume);
      return `${stack}_db`;
    },
    scaleWithDocker: async (name: string, replicas: number): Promise<void> => {
      await swarm.changeWithDocker(name, (spec) => {
        spec.Mode.Replicated.Replicas = replicas;
      });
      await until(async () => (await listRunningIds(name)).length === replicas, `${replicas} run`, 60_000);
    },
    /** Resolves when the new task runs. */
    updateWithDocker: async (name: string, order: 'start-first' | 'stop-first'): Promise<void> => {
      const oldIds = await listRunningIds(name);
      await swarm.changeWithDocker(name, (spec) => {
        spec.UpdateConfig.Order = order;
        spec.TaskTemplate.ForceUpdate = (spec.TaskTemplate.ForceUpdate ?? 0) + 1;
      });
      await until(
        async () => (await listRunningIds(name)).some((id) => !oldIds.includes(id)),
        'a new task runs',
        60_000,
      );
    },
    waitForOneTask: (name: string) =>
      until(async () => (await listRunningIds(name)).length === 1, 'one task runs', 60_000),
    /** Waits until the service has exactly these problems about writers. */
    waitForOverlaps: (name: string, ...whats: RegExp[]): Promise<ListedProblem[]> =>
      until(
        async () => {
          const problems = await listOverlaps(name);
          const isExpected =
            problems.length === whats.length && problems.every(({ what }, index) => whats[index]?.test(what));
          return isExpected ? problems : failWithProblems(problems);
        },
        `${name} has the problems ${whats.join(', ')}`,
        90_000,
      ),
    expectNoOverlapEver: async (name: string): Promise<void> => {
      const history = await swarm.problems.history();
      expect(
        history.filter(({ kind, subject }) => kind === 'VOLUME_OVERLAP' && subject.name === name),
      ).toEqual([]);
    },
  };
};
