// Keeps a write of a service from stranding the tasks that wait for a node (stranded-tasks.ts). Every write of a spec
// passes through here.

import { isDeepStrictEqual } from 'node:util';
import { getNextOwnRestart } from '../../../shared/own-restarts.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import { applySpecChange } from '../../../shared/spec-policy/apply-change.ts';
import type { Run } from '../../operations/action.ts';
import { serviceSubject } from '../../platform/finding.ts';
import { nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import { getTaskRequirements } from '../tasks/task-requirements.ts';
import { hasBlockedUpdate, revertsBlockedUpdate } from './data/pins/blocked-update.ts';
import type { ServicesDeps } from './deps.ts';
import { predictSpecWithEnv, type ServiceWrite, toUpdateCommand } from './moved-tasks.ts';
import type { ServiceRead } from './read.ts';
import { listReplacedFields } from './rollout/replacement.ts';
import { canReplaceWaitingTasks, countWaitingReplicas } from './stranded-tasks.ts';

/** Includes pins and temporary constraints. A task without a node is replaced if any constraint changes. */
const getConstraints = ({ TaskTemplate }: ServiceSpec): unknown => TaskTemplate?.Placement?.Constraints ?? [];

/** Whether the service has waiting tasks that Swarm would neither replace nor remove for the spec `next`. */
export const keepsWaitingTasks = (read: ServiceRead, next: ServiceSpec): boolean => {
  const waitingCount = countWaitingReplicas(read);
  return (
    waitingCount > 0 &&
    !revertsBlockedUpdate(read, next) &&
    (next.Mode?.Replicated?.Replicas ?? 1) > (read.service.replicas ?? 0) - waitingCount &&
    isDeepStrictEqual(getConstraints(read.stored.spec), getConstraints(next)) &&
    listReplacedFields(read.stored.spec, next).length === 0
  );
};

/** The agent does not write an update that changes nothing. */
const isWritten = (current: ServiceSpec, next: ServiceSpec, body: ServiceWrite): boolean =>
  body.kind === 'ReplaceService' ||
  Boolean(body.renewAuth) ||
  !isDeepStrictEqual({ ...current, TaskTemplate: null }, { ...next, TaskTemplate: null });

/** Returns the write so that it also replaces the waiting tasks, or warns if it would replace other tasks with them. */
export const requeueWaitingTasks = (
  { explainTask }: Pick<ServicesDeps, 'explainTask'>,
  run: Run,
  clusterId: string,
  read: ServiceRead,
  body: ServiceWrite,
): ServiceWrite => {
  if (countWaitingReplicas(read) === 0 || (body.kind === 'UpdateService' && body.forceUpdate)) return body;
  const { id, name, ports } = read.service;
  const current: ServiceSpec = read.stored.spec;
  const next = predictSpecWithEnv(current, body);
  const isForced = (next.TaskTemplate?.ForceUpdate ?? 0) !== (current.TaskTemplate?.ForceUpdate ?? 0);
  if (isForced || !isWritten(current, next, body) || !keepsWaitingTasks(read, next)) return body;
  // If a node fits, the task may be starting right now. The service's own tasks keep their room.
  const requirements = getTaskRequirements(current.TaskTemplate ?? {}, ports);
  // Without force, the pending task of a blocked update is certain to start while the old one stops.
  const mustReplace = hasBlockedUpdate(read);
  if (!mustReplace && explainTask.hasFittingNode(clusterId, requirements, id)) return body;
  if (mustReplace || canReplaceWaitingTasks(read)) {
    const update = toUpdateCommand(read, body);
    return { ...update, change: applySpecChange(update.change, getNextOwnRestart(current)) };
  }
  const title = `after this change, Docker may not start the waiting tasks of ${name} when a node fits`;
  run.warn({
    code: 'TASKS_MAY_STAY_PENDING',
    message: `${title}; if they keep waiting then, run: skep problems`,
    target: id,
    title,
    subjects: [serviceSubject({ serviceId: id, name })],
    nextSteps: [nextStep('If they keep waiting then, see the step that starts them', skep.listProblems())],
  });
  return body;
};
