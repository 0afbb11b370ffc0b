// Creates services directly on the engine, without Skep, so that a drain has tasks to move.
import type { LabHost } from '../../lab/host.ts';
import { callDocker } from './docker.ts';

export type EngineTask = {
  ID: string;
  ServiceID: string;
  NodeID?: string;
  Slot?: number;
  DesiredState: string;
  Status: { State: string };
};

/** Exits immediately on SIGTERM. */
export const gracefulCommand = ['sh', '-c', 'trap "exit 0" TERM; sleep 86400 & wait'];
/** Like `gracefulCommand`, after writing to /data. Skep does not report an empty volume as left behind. */
export const writingCommand = ['sh', '-c', `date >> /data/rows; ${gracefulCommand[2]}`];
/** Ignores SIGTERM, so it is killed after the grace period (10 seconds by default). */
export const ignoreSigtermCommand = ['sleep', '100000'];

/** @returns the service's id. */
export const createService = async (
  manager: LabHost,
  {
    name,
    command = gracefulCommand,
    replicas = 1,
    container = {},
    template = {},
    mode,
    endpoint,
    updateConfig,
    labels,
  }: {
    name: string;
    command?: readonly string[];
    replicas?: number;
    container?: object;
    template?: object;
    mode?: object;
    endpoint?: object;
    updateConfig?: object;
    labels?: Record<string, string>;
  },
): Promise<string> => {
  const { ID } = await callDocker<{ ID: string }>(manager, 'POST', '/services/create', {
    Name: name,
    TaskTemplate: {
      ContainerSpec: { Image: 'bb:1', Command: command, ...container },
      RestartPolicy: { Condition: 'any', Delay: 1e8 },
      ...template,
    },
    Mode: mode ?? { Replicated: { Replicas: replicas } },
    ...(labels ? { Labels: labels } : {}),
    ...(endpoint ? { EndpointSpec: endpoint } : {}),
    ...(updateConfig ? { UpdateConfig: updateConfig } : {}),
  });
  return ID;
};

export const removeServices = async (manager: LabHost): Promise<void> => {
  for (const { ID } of await callDocker<{ ID: string }[]>(manager, 'GET', '/services'))
    await callDocker(manager, 'DELETE', `/services/${ID}`);
};

export const listTasks = (manager: LabHost): Promise<EngineTask[]> =>
  callDocker<EngineTask[]>(manager, 'GET', '/tasks');

/** Returns the node's tasks whose observed state is running. */
export const listRunningTasks = async (manager: LabHost, nodeId: string): Promise<EngineTask[]> =>
  (await listTasks(manager)).filter(({ NodeID, Status }) => NodeID === nodeId && Status.State === 'running');
