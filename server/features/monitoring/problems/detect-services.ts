// Finds at most one problem for each service of a cluster, by the rules of the service's kind.
import { setImmediate } from 'node:timers/promises';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { getServiceKind } from '../../../swarm/services/kinds/service-kind.ts';
import { hasFailed, isJob, isUpdating } from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import type { TaskExplainer } from '../../../swarm/services/task-explainer.ts';
import { hasNotEnded, type Task } from '../../../swarm/tasks/tasks.ts';
import { detectUnplaceable } from './detect-absent-tasks.ts';
import { detectRunProblem } from './detect-runs.ts';
import { detectTaskProblem } from './detect-tasks.ts';
import { detectUpdateProblem } from './detect-updates.ts';
import type { DetectedProblem } from './problem.ts';
import type { DetectionContext } from './service-finding.ts';
import { unknownExplanation } from './stack-view.ts';

/** A bad release is one problem. Its tasks show the damage and the cause, and its update the way back. */
const mergeFindings = (
  ofTasks: DetectedProblem | null,
  ofUpdate: DetectedProblem | null,
  now: Date,
): DetectedProblem | null => {
  if (!ofTasks || !ofUpdate) return ofTasks ?? ofUpdate;
  if (ofTasks.since && ofTasks.graceMs > 0 && now.getTime() - ofTasks.since.getTime() < ofTasks.graceMs)
    return ofUpdate;
  return {
    ...ofTasks,
    cause: `${ofTasks.cause}; ${ofUpdate.summary}`,
    ...(ofUpdate.next.mutation?.name === 'rollbackService' && { alternative: ofUpdate.next }),
  };
};

/** Docker retries the tasks of a job until enough have completed, so they are diagnosed like those of a server. */
const isJudgedByRuns = (service: Service, tasks: readonly Task[]): boolean =>
  !isJob(service) && getServiceKind({ service, tasks }).kind !== 'server';

const detectWorkloadProblem = async (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<DetectedProblem | null> => {
  if (!isJudgedByRuns(service, tasks)) return detectTaskProblem(service, tasks, context);
  const lacksTasks =
    getServiceKind({ service, tasks }).kind === 'periodic' ? !tasks.some(hasNotEnded) : tasks.length === 0;
  const unplaceable =
    service.mode === 'GLOBAL' && lacksTasks ? detectUnplaceable(service, tasks, context) : null;
  return unplaceable ?? detectRunProblem(service, tasks, context);
};

const detectServiceProblem = async (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<DetectedProblem | null> =>
  mergeFindings(
    await detectWorkloadProblem(service, tasks, context),
    await detectUpdateProblem(service, tasks, context),
    context.now,
  );

/** Explains the problem again without the names of other stacks' services and of users. */
const addStackExplanation = async (
  finding: DetectedProblem,
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): Promise<DetectedProblem> => {
  const stack = getStackName(service);
  if (stack === null) return finding;
  const explainTask: TaskExplainer = {
    ...context.explainTask,
    explain: (clusterId, task) => context.explainTask.explain(clusterId, task, [stack]),
    placement: (clusterId, requirements, serviceId) =>
      context.explainTask.placement(clusterId, requirements, serviceId, [stack]),
  };
  const limited = await detectServiceProblem(service, tasks, { ...context, explainTask });
  return { ...finding, stackExplanation: limited ?? unknownExplanation };
};

/** Caches the task lists of healthy services whose status cannot change through time alone. */
const healthyCache = new WeakMap<readonly Task[], Service>();
/** How many services are checked before yielding to the event loop. */
const batchSize = 50;

export const detectServiceProblems = async (
  services: readonly Service[],
  getServiceTasks: (id: string) => readonly Task[],
  context: DetectionContext,
): Promise<DetectedProblem[]> => {
  const findings: DetectedProblem[] = [];
  let checkedCount = 0;
  for (const service of services) {
    const tasks = getServiceTasks(service.id);
    if (healthyCache.get(tasks) === service) continue;
    const finding = await detectServiceProblem(service, tasks, context);
    // The verdict on a task that has exited also depends on the time and on the state of its node.
    const hasExits = tasks.some((task) => hasFailed(task) || task.state === 'COMPLETE');
    if (finding) findings.push(await addStackExplanation(finding, service, tasks, context));
    else if (tasks.length > 0 && !hasExits && !isUpdating(service) && !isJudgedByRuns(service, tasks))
      healthyCache.set(tasks, service);
    checkedCount += 1;
    if (checkedCount % batchSize === 0) await setImmediate();
  }
  return findings;
};
