// A swarm for tests of drains and maintenance, with services on chosen nodes. It checks results with the engine.
import { expect } from 'vitest';
import { at } from './at.ts';
import { callDocker, changeNode, listNodes } from './docker.ts';
import { createEngineApi } from './engine-api.ts';
import { engines } from './engines.ts';
import { readOperation, startOperation, waitForOperation } from './operations.ts';
import { createPerform } from './perform.ts';
import { type EngineTask, gracefulCommand, listTasks, removeServices } from './services.ts';
import { type System, startSystem } from './system.ts';
import { until } from './until.ts';

export type DrainFixture = Awaited<ReturnType<typeof startDrainFixture>>;

export type ServiceOptions = {
  replicas?: number;
  mode?: object;
  update?: object;
  container?: object;
  placement?: object;
  endpoint?: object;
  labels?: object;
  restart?: string;
};

export const localVolume = { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] };

/** The first `managers` nodes are managers, and the last of them answers the test's own calls. */
export const startDrainFixture = async ({
  managers = 1,
  formSwarm = (system) => system.formSwarm({ managers }),
  ...options
}: Partial<Parameters<typeof startSystem>[0]> & {
  managers?: number;
  formSwarm?: (system: System) => Promise<string>;
} = {}) => {
  const system = await startSystem({ engines, hosts: 3, ...options });
  const cluster = await formSwarm(system);
  await Promise.all(system.members.map(({ host }) => host.importImage?.()));
  let manager = at(system.members, managers - 1).host;
  const nodes = await createEngineApi(manager).nodes();
  const ids: string[] = system.members.map(({ host }) => nodes[host.hostname].ID);

  const inspect = (name: string): Promise<any> => callDocker(manager, 'GET', `/services/${name}`);
  const getTasks = async (name: string): Promise<EngineTask[]> => {
    const { ID } = await inspect(name);
    return (await listTasks(manager)).filter(({ ServiceID }) => ServiceID === ID);
  };
  const getRunning = async (name: string): Promise<EngineTask[]> =>
    (await getTasks(name)).filter(
      (task) => task.Status.State === 'running' && task.DesiredState === 'running',
    );
  const setAvailability = (index: number, Availability: string): Promise<unknown> =>
    changeNode(manager, at(ids, index), () => ({ Availability }));
  const getAvailabilities = async (): Promise<string[]> => {
    const listed = await listNodes(manager);
    return ids.map((id) => listed.find(({ ID }) => ID === id)?.Spec.Availability ?? 'removed');
  };
  const activateAll = async (): Promise<void> => {
    for (const [index, availability] of (await getAvailabilities()).entries())
      if (['pause', 'drain'].includes(availability)) await setAvailability(index, 'active');
  };
  /** Like `docker service update`. */
  const updateWithDocker = async (name: string, edit: (spec: any) => void): Promise<void> => {
    await until(async () => {
      const { ID, Spec, Version } = await inspect(name);
      edit(Spec);
      return (
        (await createEngineApi(manager).post(`/services/${ID}/update?version=${Version.Index}`, Spec))
          .status === 200
      );
    }, `${name} is updated`);
  };

  return {
    system,
    cluster,
    ids,
    inspect,
    getTasks,
    getRunning,
    setAvailability,
    getAvailabilities,
    updateWithDocker,
    /** Sends the test's own calls to another manager. */
    useManager: (index: number): void => {
      manager = at(system.members, index).host;
    },
    perform: (mutation: string, input: Record<string, unknown>, key = system.server.adminKey) =>
      createPerform(system.server.url, key)(mutation, { cluster, waitSeconds: 120, ...input }),
    start: async (mutation: string, input: Record<string, unknown>): Promise<string> =>
      (await startOperation(system.graphql, mutation, { cluster, ...input })).id,
    finish: (id: string) => waitForOperation(system.graphql, id),
    cancel: (id: string) =>
      createPerform(system.server.url, system.server.adminKey)('cancelOperation', { id }),
    waitForStep: (id: string, name: string, detail = '') =>
      until(
        async () =>
          (await readOperation(system.graphql, id)).steps.find(
            (step: any) =>
              step.name === name && step.state === 'RUNNING' && (step.detail ?? '').includes(detail),
          ),
        `the step ${name} runs: ${detail}`,
        60_000,
      ),
    /** Returns the indexes of the nodes with the service's running tasks, sorted. */
    getNodes: async (name: string): Promise<number[]> =>
      (await getRunning(name)).map(({ NodeID }) => ids.indexOf(NodeID ?? '')).sort(),
    /** Creates a service with docker while only these nodes take tasks. @returns its spec. */
    create: async (name: string, on: readonly number[], service: ServiceOptions = {}): Promise<any> => {
      const {
        replicas = on.length,
        mode,
        update,
        container,
        placement,
        endpoint,
        labels,
        restart = 'any',
      } = service;
      for (const index of ids.keys()) if (!on.includes(index)) await setAvailability(index, 'pause');
      await callDocker(manager, 'POST', '/services/create', {
        Name: name,
        Labels: labels ?? {},
        TaskTemplate: {
          ContainerSpec: { Image: 'bb:1', Command: gracefulCommand, ...container },
          RestartPolicy: { Condition: restart, Delay: 1e8 },
          Placement: placement ?? {},
        },
        Mode: mode ?? { Replicated: { Replicas: replicas } },
        // The engine refuses an update policy for a job.
        UpdateConfig:
          mode && 'ReplicatedJob' in mode
            ? undefined
            : {
                Parallelism: 1,
                FailureAction: 'pause',
                Monitor: 1e9,
                Order: 'stop-first',
                ...update,
              },
        EndpointSpec: { Mode: 'dnsrr', ...endpoint },
      });
      await until(
        async () =>
          (await getTasks(name)).filter(({ Status }) => Status.State === 'running').length === replicas,
        `${name} runs`,
        60_000,
      );
      await activateAll();
      return (await inspect(name)).Spec;
    },
    /** Kills the container of a running task, so that the task fails. */
    killTask: async ({ NodeID, Status }: EngineTask): Promise<void> => {
      const { host } = at(system.members, ids.indexOf(NodeID ?? ''));
      await createEngineApi(host).post(`/containers/${(Status as any).ContainerStatus.ContainerID}/kill`);
    },
    /** Neither the spec nor what `docker service rollback` would restore has a temporary change. */
    expectRestored: async (spec: any): Promise<void> => {
      const { Spec, PreviousSpec } = await inspect(spec.Name);
      expect(Spec).toEqual(spec);
      expect(JSON.stringify(PreviousSpec ?? {})).not.toMatch(/skep\.temporary|node\.ID/);
    },
    reset: async (): Promise<void> => {
      await removeServices(manager);
      await activateAll();
      // Engine 20.10 keeps the tasks of a removed job.
      await until(
        async () => (await listTasks(manager)).every(({ Status }) => Status.State === 'failed'),
        'no task is left',
        60_000,
      );
    },
  };
};
