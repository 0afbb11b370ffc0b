// Uneven services for the tests of rebalancing, and what the engine reports about them.
import type { LabHost } from '../../../../../lab/host.ts';
import { callDocker, changeNode, listNodes } from '../../../../support/docker.ts';
import { createService, listTasks } from '../../../../support/services.ts';
import { until } from '../../../../support/until.ts';

type ServiceOptions = Parameters<typeof createService>[1];

export const readSpec = async (manager: LabHost, name: string) =>
  (await callDocker<{ Spec: Record<string, any> }>(manager, 'GET', `/services/${name}`)).Spec;

/** Returns the numbers of running tasks on the nodes that have any, highest first. */
export const readSpread = async (manager: LabHost, name: string): Promise<number[]> => {
  const { ID } = await callDocker<{ ID: string }>(manager, 'GET', `/services/${name}`);
  const counts = new Map<string | undefined, number>();
  for (const { ServiceID, NodeID, DesiredState, Status } of await listTasks(manager))
    if (ServiceID === ID && DesiredState === 'running' && Status.State === 'running')
      counts.set(NodeID, (counts.get(NodeID) ?? 0) + 1);
  return [...counts.values()].sort((a, b) => b - a);
};

/** Creates the services while the workers are paused, so that all their tasks run on the manager. */
export const createUnevenServices = async (manager: LabHost, services: readonly ServiceOptions[]) => {
  const workers = (await listNodes(manager)).filter(({ Spec }) => Spec.Role === 'worker');
  for (const { ID } of workers) await changeNode(manager, ID, () => ({ Availability: 'pause' }));
  for (const service of services)
    await createService(manager, { updateConfig: { Parallelism: 1, Monitor: 1e9 }, ...service });
  for (const { name, replicas } of services)
    await until(async () => (await readSpread(manager, name))[0] === (replicas ?? 1), `${name} runs`);
  for (const { ID } of workers) await changeNode(manager, ID, () => ({ Availability: 'active' }));
};

/** Samples a service's running tasks while `action` runs. */
export const watchRunningTasks = async <T>(manager: LabHost, name: string, action: () => Promise<T>) => {
  const counts: number[] = [];
  let hasEnded = false;
  const running = action().finally(() => {
    hasEnded = true;
  });
  const sample = async () => {
    counts.push((await readSpread(manager, name)).reduce((sum, count) => sum + count, 0));
    return hasEnded;
  };
  const [result] = await Promise.all([running, until(sample, 'the action ends', 400_000)]);
  return { result, min: Math.min(...counts), max: Math.max(...counts) };
};
