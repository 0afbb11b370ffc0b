// Adjusts the steps that send registry credentials without replacing tasks, because new credentials replace moved tasks.
import { emptyRegistryAuth } from '../../../../swarm/registries/credentials.ts';
import { hasMovedTaskWithData, listMovedTasks } from '../../../../swarm/services/moved-tasks.ts';
import type { StacksDeps } from './checks.ts';
import type { StackStep } from './step.ts';

/** Credentials cannot be compared, so the plan assumes that they are new. */
export const planCredentials = async (
  { state, services }: StacksDeps,
  clusterId: string,
  step: StackStep,
): Promise<StackStep> => {
  const { id, write, does, restarts, stops, changes } = step;
  if (id === null || write?.registryAuth === undefined || restarts > stops || step.reason === 'RESUME_UPDATE')
    return step;
  const tasks = state.knowsTasks(clusterId, id)
    ? state.tasks(clusterId, id)
    : ((await services.one(clusterId, id))?.tasks ?? []);
  const { registryAuth, ...withoutAuth } = write;
  // A new placement can send a task to a node that has to pull the image.
  const isOptional =
    registryAuth !== emptyRegistryAuth && !changes.some(({ path }) => path.startsWith('Placement'));
  const running = tasks.filter((task) => task.state === 'RUNNING');
  return isOptional && hasMovedTaskWithData(id, running, write.spec)
    ? { ...step, reason: 'KEEP_CREDENTIALS_FOR_DATA', write: does === 'KEEP' ? null : withoutAuth }
    : { ...step, restarts: Math.max(restarts, listMovedTasks(running, write.spec).length) };
};
