// A pin fixture with helpers for a fully protected cluster. The engine is the judge of each pin.
import { expect } from 'vitest';
import { waitUntilIdle } from './operations.ts';
import { startPinFixture, toPinConstraint } from './pin-fixture.ts';
import { createService } from './services.ts';
import { until } from './until.ts';

type Fields = Record<string, any>;

export type AutomaticPinFixture = Awaited<ReturnType<typeof startAutomaticPinFixture>>;

export const startAutomaticPinFixture = async (options: Parameters<typeof startPinFixture>[0] = {}) => {
  const swarm = await startPinFixture(options);
  const { system, host } = swarm;
  system.machines.world?.createTaskVolumes();
  const isPinned = async (name: string): Promise<boolean> =>
    (await swarm.readConstraints(name)).includes(toPinConstraint(name));
  const listProblems = async (name: string): Promise<Fields[]> => {
    const step = '{ text command }';
    const { problems } = await system.graphql(
      `{ problems { kind severity subject { name } cause nextStep ${step} alternativeStep ${step} } }`,
    );
    return problems.filter(({ subject }: Fields) => subject.name === name);
  };
  return {
    ...swarm,
    isPinned,
    listProblems,
    waitUntilPinned: async (name: string): Promise<void> => {
      await until(() => isPinned(name), `${name} is pinned`, 60_000);
      await waitUntilIdle(system);
    },
    /** @param cause matches the cause of the problem. */
    waitForProblem: (name: string, kind: string, cause = /./): Promise<Fields> =>
      until(
        async () => {
          const problems = await listProblems(name);
          const found = problems.find((problem) => problem.kind === kind && cause.test(problem.cause));
          return found ?? expect.fail(JSON.stringify(problems));
        },
        `${name} has the problem ${kind}`,
        90_000,
      ),
    /** Returns the ids of all tasks that the service has had. */
    listTaskIds: async (name: string): Promise<string[]> =>
      (await swarm.listTasks(name)).map(({ ID }) => ID).sort(),
    /** Starts a service with a volume as `docker service create` does. */
    createWithDocker: async (
      name: string,
      { volume = `${name}_data`, constraints = ['node.role==worker'], replicas = 1, labels }: Fields = {},
    ): Promise<void> => {
      await createService(host, {
        name,
        replicas,
        labels,
        updateConfig: { Monitor: 1e9 },
        container: { Env: ['V=1'], Mounts: [{ Type: 'volume', Source: volume, Target: '/data' }] },
        template: { Placement: { Constraints: constraints } },
      });
      await until(async () => (await swarm.listRunning(name)).length === replicas, `${name} runs`, 60_000);
    },
  };
};
