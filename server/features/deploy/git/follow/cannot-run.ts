// Decides whether Skep knows that the release of a sync cannot run. Such a sync waits, and stops nothing.

import { formatNames } from '../../../../../shared/format-names.ts';
import type { ServiceImpact } from '../../../../operations/service-impact.ts';
import type { TaskEffect } from '../../../../operations/task-effect.ts';
import { Failure, type FailureCode } from '../../../../platform/failure.ts';
import {
  type FindingDetails,
  formatSubject,
  type Subject,
  serviceSubject,
} from '../../../../platform/finding.ts';
import { formatNextStep, type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { formatExclusionReasons, type Placement } from '../../../../swarm/nodes/explain-placement.ts';
import { toImpactService } from '../../../../swarm/nodes/impact/state.ts';
import { suggestPlacementStep } from '../../../../swarm/nodes/placement-step.ts';
import { indexByName } from '../../stacks/by-name.ts';
import type { DeployPlan } from '../../stacks/deployment.ts';
import type { StacksDeps } from '../../stacks/plan/checks.ts';
import { isServiceStep, type StackStep } from '../../stacks/plan/step.ts';
import { toFollowCommand, toSyncCommand } from './blockers.ts';
import type { RightsDeps } from './rights.ts';
import type { GitSource } from './source.ts';

export type CannotRunDeps = Pick<StacksDeps, 'explainTask' | 'state'> & Pick<RightsDeps, 'repositories'>;

const maxDescribedServices = 5;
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
  const tasksPlaced = tasksDesired - tasksUnplaced;
  const losesTasks = tasksPlaced < 1 || tasksPlaced < runningBefore;
  const restartsInVain = rollsBack && tasksStopping > 0;
  return losesTasks || restartsInVain;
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
  // The next commit would revert a change of the service, and a demotion is too drastic for a release.
  const changesNodes =
    step.mutation && step.mutation.name !== 'demoteNodes' && !step.calls?.[0]?.concernsStack;
  return serviceSubject(
    { serviceId: id, name },
    describeObstacle(service, placement),
    changesNodes ? { ...step, text: `${step.text}, or push a fix` } : undefined,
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

/** Returns the services that the files no longer have, and whose ports or reservations a blocked service needs. */
const listBlockingOrphans = (
  { explainTask }: CannotRunDeps,
  { clusterId }: GitSource,
  { id, write }: StackStep,
  orphans: readonly StackStep[],
): readonly StackStep[] => {
  const requirements = toImpactService(id ?? '', write?.spec ?? {});
  const placeWithout = (removed: readonly StackStep[]): Placement =>
    explainTask.placement(
      clusterId,
      requirements,
      id,
      null,
      removed.map((orphan) => orphan.id),
    );
  const current = placeWithout([]);
  const freesRoom = (removed: readonly StackStep[]): boolean => {
    const { room, excluded } = placeWithout(removed);
    return room > current.room || excluded.length < current.excluded.length;
  };
  if (orphans.length === 0 || !freesRoom(orphans)) return [];
  const sufficient = orphans.filter((orphan) => freesRoom([orphan]));
  return sufficient.length > 0 ? sufficient : orphans;
};

const createOrphanFailure = (
  deps: CannotRunDeps,
  source: GitSource,
  code: FailureCode,
  message: string,
  orphans: readonly string[],
  details: FindingDetails = {},
): Failure => {
  const names = formatNames(orphans, 3);
  const nextSteps = [
    nextStep(
      `Remove ${names} and any other service that git does not have, now and in later syncs`,
      toFollowCommand(deps, source, '--prune'),
    ),
    nextStep(
      `Or remove only ${names}${code === 'CANNOT_RUN' ? '. The sync then continues by itself' : ', and sync again'}`,
      skep.removeServices(orphans),
    ),
    nextStep('Or push a fix'),
  ];
  return new Failure(code, message, nextSteps.map(formatNextStep).join('\n'), { ...details, nextSteps });
};

const suggestImageSteps = (deps: CannotRunDeps, source: GitSource): NextStep[] => [
  nextStep('Once the image is there, you can also sync at once', toSyncCommand(deps, source)),
  ...(source.options?.deploy.requireDigest
    ? []
    : [
        nextStep(
          'If the nodes can pull it anyway, stop asking the registry for this stack',
          toFollowCommand(deps, source, '--resolve-image never'),
        ),
      ]),
];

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
  const described = blocked.slice(0, maxDescribedServices).flatMap((service) => {
    const step = planned.get(service.name);
    return step ? [{ service, step }] : [];
  });
  const subjects = described.map(({ service, step }) => toSubject(deps, source, service, step));
  const others = blocked.slice(maxDescribedServices).map(({ name }) => name);
  const messages = [
    ...subjects.map(formatSubject),
    ...(others.length > 0 ? [`${formatNames(others)} cannot run either`] : []),
  ];
  const names = formatNames(
    blocked.map(({ name }) => name),
    3,
  );
  const details = { title: `${names} cannot run`, subjects };
  const orphans = [...planned.values()].filter(({ does, desired }) => does === 'KEEP' && desired === null);
  const blocking = new Set(
    described.flatMap(({ step }) => listBlockingOrphans(deps, source, step, orphans)).map(({ name }) => name),
  );
  if (blocking.size > 0)
    return createOrphanFailure(deps, source, 'CANNOT_RUN', messages.join('; '), [...blocking], details);
  return createFailure(
    messages.join('; '),
    'provide a node that fits',
    [nextStep('Or deploy it anyway, although tasks will not start', toSyncCommand(deps, source))],
    details,
  );
};

/**
 * Gives the refusal of a sync the steps that apply to a sync, and turns it into a wait if it can end without a commit.
 * Returns any other error as it is.
 */
export const toSyncRefusal = (deps: CannotRunDeps, source: GitSource, error: unknown): unknown => {
  if (!(error instanceof Failure)) return error;
  const { code, message, details } = error;
  if (details.isImageMissing)
    return createFailure(message, 'push the image', suggestImageSteps(deps, source));
  if (details.orphanedService)
    return createOrphanFailure(deps, source, details.isPortTaken ? 'CANNOT_RUN' : code, message, [
      details.orphanedService,
    ]);
  return details.isPortTaken ? createFailure(message, 'free the port', []) : error;
};
