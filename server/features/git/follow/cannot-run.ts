// Decides whether Skep knows that the release of a sync cannot run. Such a sync waits, and stops nothing.
import type { ServiceImpact } from '../../../operations/service-impact.ts';
import type { TaskEffect } from '../../../operations/task-effect.ts';
import { Failure } from '../../../platform/failure.ts';
import {
  type FindingDetails,
  formatSubject,
  type Subject,
  serviceSubject,
} from '../../../platform/finding.ts';
import { formatNames } from '../../../platform/format-names.ts';
import { type NextStep, nextStep } from '../../../platform/next-step.ts';
import { formatExclusionReasons, type Placement } from '../../../swarm/nodes/explain-placement.ts';
import { toImpactService } from '../../../swarm/nodes/impact/state.ts';
import { suggestPlacementStep } from '../../../swarm/nodes/placement-step.ts';
import { indexByName } from '../../stacks/by-name.ts';
import type { DeployPlan } from '../../stacks/deployment.ts';
import type { StacksDeps } from '../../stacks/plan/checks.ts';
import { isServiceStep, type StackStep } from '../../stacks/plan/step.ts';
import { formatSyncCommand } from './blockers.ts';
import type { RightsDeps } from './rights.ts';
import type { GitSource } from './source.ts';

export type CannotRunDeps = Pick<StacksDeps, 'explainTask' | 'state'> & Pick<RightsDeps, 'repositories'>;

const maxDescribedServices = 5;
/** The next commit would revert a step that changes the service. */
const nodeMutations: readonly string[] = ['updateNodeLabels', 'setNodeAvailability'];

/**
 * Whether the service would be left without a task, lose some, or be restarted only to be rolled back. Replicas that
 * are merely added stop nothing, and their pending tasks may be what makes an autoscaler add a node.
 */
export const cannotRun = (service: ServiceImpact, rollsBack: boolean): boolean => {
  const {
    isCertain,
    staysDown = false,
    tasksUnplaced,
    tasksDesired = 0,
    tasksStopping,
    runningBefore,
  } = service;
  if (!isCertain) return false;
  if (tasksUnplaced === 0) return staysDown;
  return tasksDesired - tasksUnplaced < Math.max(1, runningBefore) || (rollsBack && tasksStopping > 0);
};

const describeObstacle = (service: ServiceImpact, placement: Placement): string => {
  const { tasksUnplaced, tasksDesired = 0, reason } = service;
  if (placement.excluded.length === placement.nodes)
    return `fits on no node: ${formatExclusionReasons(placement, true)}`;
  return tasksUnplaced < tasksDesired
    ? `can run only ${tasksDesired - tasksUnplaced} of ${tasksDesired} tasks: ${reason}`
    : `cannot start: ${reason}`;
};

const toSubject = (
  { explainTask, state }: CannotRunDeps,
  { clusterId, stack }: GitSource,
  service: ServiceImpact,
  { id, name, write }: StackStep,
): Subject => {
  const placement = explainTask.placement(clusterId, toImpactService(id ?? '', write?.spec ?? {}), id, [
    stack,
  ]);
  const running =
    id === null ? undefined : state.tasks(clusterId, id).find((task) => task.state === 'RUNNING');
  const step = suggestPlacementStep(placement, { cluster: clusterId, service: name }, [], running?.nodeId);
  return serviceSubject(
    { serviceId: id, name },
    describeObstacle(service, placement),
    nodeMutations.includes(step.mutation?.name ?? '')
      ? { ...step, text: `${step.text}, or push a fix` }
      : undefined,
  );
};

const createFailure = (
  message: string,
  remedy: string,
  steps: readonly NextStep[],
  details: FindingDetails = {},
): Failure =>
  new Failure('CANNOT_RUN', message, `push a fix, or ${remedy}; the sync then continues by itself`, {
    ...details,
    nextSteps: [nextStep(`Push a fix, or ${remedy}. The sync then continues by itself`), ...steps],
  });

export const findPlacementObstacle = (
  deps: CannotRunDeps,
  source: GitSource,
  steps: readonly StackStep[],
  { analysis }: TaskEffect,
  { rollbackOnFailure }: DeployPlan,
): Failure | null => {
  const blocked = analysis?.services.filter((service) => cannotRun(service, rollbackOnFailure)) ?? [];
  if (blocked.length === 0) return null;
  const planned = indexByName(steps.filter(isServiceStep));
  const subjects = blocked.slice(0, maxDescribedServices).flatMap((service) => {
    const step = planned.get(service.name);
    return step ? [toSubject(deps, source, service, step)] : [];
  });
  const others = blocked.slice(maxDescribedServices).map(({ name }) => name);
  const messages = [
    ...subjects.map(formatSubject),
    ...(others.length > 0 ? [`${formatNames(others)} cannot run either`] : []),
  ];
  const names = formatNames(
    blocked.map(({ name }) => name),
    3,
  );
  return createFailure(
    messages.join('; '),
    'provide a node that fits',
    [nextStep('Or deploy it anyway, although tasks will not start', formatSyncCommand(deps, source))],
    { title: `${names} cannot run`, subjects },
  );
};

/** Turns the refusal of a port that another service publishes into a wait. Returns any other error as it is. */
export const toPortObstacle = (error: unknown): unknown =>
  error instanceof Failure && error.details.isPortTaken
    ? createFailure(error.message, 'free the port', [])
    : error;
