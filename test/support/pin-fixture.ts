// A swarm of a manager and two workers, with helpers to deploy a database and to check its pin with the engine.
import { expect } from 'vitest';
import { at } from './at.ts';
import { createProblemLog } from './problem-log.ts';
import { writingCommand } from './services.ts';
import { createAdminCli } from './skep.ts';
import { service, startStackSystem } from './stack-system.ts';
import { until } from './until.ts';

type Fields = Record<string, any>;

export const withVolume = { top: { volumes: { data: {} } } };

export const database = (release: string, deploy: Fields = {}): Fields => ({
  db: service(release, {
    entrypoint: writingCommand,
    volumes: ['data:/data'],
    stop_grace_period: '1s',
    deploy: { placement: { constraints: ['node.role==worker'] }, ...deploy },
  }),
});

export const toPinConstraint = (name: string): string => `node.labels.skep.pin.${name}==true`;

export type PinFixture = Awaited<ReturnType<typeof startPinFixture>>;

export const startPinFixture = async (options: Parameters<typeof startStackSystem>[0] = {}) => {
  const swarm = await startStackSystem({ hosts: 3, ...options });
  const { system, engine, cluster } = swarm;
  await Promise.all(system.members.slice(1).map(({ host }) => host.importImage?.()));
  const skep = createAdminCli(system);
  const workers = system.members.slice(1).map(({ host }) => host.hostname);
  const listRunning = async (name: string): Promise<{ id: string; hostname: string }[]> => {
    const nodes: Fields[] = await engine.get('/nodes');
    return (await swarm.listTasks(name))
      .filter(({ Status, DesiredState }) => Status.State === 'running' && DesiredState === 'running')
      .map(({ ID, NodeID }) => ({
        id: ID,
        hostname: nodes.find((node) => node.ID === NodeID)?.Description.Hostname,
      }))
      .sort((a, b) => a.hostname.localeCompare(b.hostname));
  };
  return {
    ...swarm,
    skep,
    workers,
    problems: createProblemLog(system, skep),
    listRunning,
    /** Returns the worker on which the service runs, and then the other one. */
    findWorkers: async (name: string): Promise<[home: string, other: string]> => {
      const { hostname } = at(await listRunning(name), 0);
      return [
        hostname,
        at(
          workers.filter((other) => other !== hostname),
          0,
        ),
      ];
    },
    waitUntilOn: (name: string, hostname: string) =>
      until(
        async () => (await listRunning(name)).map((task) => task.hostname).join() === hostname,
        `${name} runs on ${hostname}`,
        120_000,
      ),
    readConstraints: async (name: string): Promise<string[]> =>
      (await swarm.inspect(name)).Spec.TaskTemplate.Placement.Constraints ?? [],
    listLabelled: async (name: string): Promise<string[]> =>
      (await engine.get('/nodes'))
        .filter(
          ({ Spec, Status }: Fields) =>
            Spec.Labels?.[`skep.pin.${name}`] === 'true' && Status.State === 'ready',
        )
        .map(({ Description }: Fields) => Description.Hostname)
        .sort(),
    /** Runs a mutation in the cluster, which must succeed. */
    run: async (mutation: string, input: Fields, key?: string) => {
      const operation = await swarm.perform(mutation, { cluster, ...input }, key);
      expect(operation).toMatchObject({ failure: null, state: 'SUCCEEDED' });
      return operation;
    },
    /** Returns the failure of a mutation in the cluster. */
    refuse: async (mutation: string, input: Fields, key?: string): Promise<Fields> =>
      (await swarm.perform(mutation, { cluster, ...input }, key)).failure ??
      expect.fail(`${mutation} was not refused`),
  };
};
