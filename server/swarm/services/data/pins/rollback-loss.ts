// Decides what the write of a pin would cost Docker's rollback. All functions are pure.
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { sh } from '../../../../../shared/shell-quote.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { Failure } from '../../../../platform/failure.ts';
import { withMessage } from '../../../../platform/finding.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { disposableLabel, sharedVolumesLabel } from '../../../nodes/impact/local-data.ts';
import type { Task } from '../../../tasks/tasks.ts';
import { isSameUserSpec, withoutForceUpdate } from '../../../versions/service-state.ts';
import type { ServiceRead } from '../../read.ts';
import { isPaused, isUpdating } from '../../rollout/rollout-status.ts';
import type { Service } from '../../swarm-service.ts';

/** The cached state has no `upToDate`. */
type ObservedService = { service: Service; tasks: readonly Task[]; upToDate?: ReadonlySet<string> };

const runsOutdatedTask = ({ service, tasks, upToDate }: ObservedService): boolean => {
  const startedAtMs = service.updateStatus?.startedAt?.getTime() ?? 0;
  const isOutdated = ({ id, createdAt }: Task): boolean =>
    upToDate ? !upToDate.has(id) : isPaused(service) && Date.parse(createdAt) < startedAtMs;
  return tasks.some(
    (task) => task.state === 'RUNNING' && task.desiredState === 'RUNNING' && isOutdated(task),
  );
};

/**
 * Any write of the spec ends the monitoring of an update, and continues a paused one. The state `updating` includes the
 * monitor period, because swarmkit completes an update only afterwards (manager/orchestrator/update/updater.go). A
 * paused update that has replaced all tasks is not open: Docker does nothing more about it.
 */
export const findOpenUpdate = (observed: ObservedService): Failure | null => {
  const { name } = observed.service;
  if (runsOutdatedTask(observed))
    return new Failure(
      'BUSY',
      `the last update of ${name} has not replaced all tasks`,
      sh`wait for it, or roll it back: skep service rollback ${name}`,
    );
  return isUpdating(observed.service)
    ? new Failure(
        'BUSY',
        `Docker still monitors the update of ${name}, and changing its pin would switch off the automatic rollback or pause`,
        sh`try again when the update has completed; see its state: skep service inspect --pretty ${name}`,
      )
    : null;
};

/** Neither a restart nor a change of the replicas or of the labels for data is a release. */
const toRelease = (spec: ServiceSpec): ServiceSpec => {
  const { [disposableLabel]: _disposable, [sharedVolumesLabel]: _shared, ...Labels } = spec.Labels ?? {};
  return { ...withoutForceUpdate(spec), Labels, Mode: {} };
};

/** Whether a write would replace the release to which `docker service rollback` returns. */
export const replacesPreviousRelease = ({
  spec,
  previous,
}: {
  spec: ServiceSpec;
  previous: ServiceSpec | null;
}): boolean => previous !== null && !isSameUserSpec(toRelease(spec), toRelease(previous));

/** An update never ends while its task finds no node, and a change of the pin may be the only cure. */
const isUpdateStuck = ({ tasks }: ServiceRead): boolean =>
  tasks.some(({ state, desiredState, error }) => state === 'PENDING' && desiredState === 'RUNNING' && error);

/** @param movesTask such a pin does not wait for the monitor period, because the task writes in the wrong place meanwhile. */
const isBlockedByUpdate = (read: ServiceRead, movesTask: boolean): boolean =>
  runsOutdatedTask(read) || (isUpdating(read.service) && !movesTask && !isUpdateStuck(read));

/** Returns null unless an update blocks the write and can end by itself, which a paused one cannot. */
export const findUpdateToAwait = (read: ServiceRead, movesTask: boolean): Warning | null =>
  isBlockedByUpdate(read, movesTask) && !isPaused(read.service)
    ? withMessage({
        code: 'WAITS_FOR_UPDATE',
        target: read.service.id,
        title: `${read.service.name} is being updated, and its pin changes only when Docker has completed that update`,
      })
    : null;

/**
 * Checks a write that adds or removes the constraint of a pin.
 * @param isDryRun a dry run does not wait for an update, and warns that the change would.
 * @throws Failure BUSY
 */
export const checkRollbackLoss = (read: ServiceRead, movesTask: boolean, isDryRun: boolean): Warning[] => {
  const { id: target, name } = read.service;
  const wait = isDryRun ? findUpdateToAwait(read, movesTask) : null;
  const openUpdate = wait ? null : findOpenUpdate(read);
  if (openUpdate && isBlockedByUpdate(read, movesTask)) throw openUpdate;
  const warnings: Warning[] = wait ? [wait] : [];
  if (openUpdate)
    warnings.push(
      withMessage({
        code: 'UPDATE_INTERRUPTED',
        target,
        title: `${name} is being updated, and Docker will no longer roll that update back if it fails`,
        nextSteps: [nextStep('Check its new task', skep.listTasks(name))],
      }),
    );
  if (replacesPreviousRelease(read.stored))
    warnings.push(
      withMessage({
        code: 'PREVIOUS_SPEC_REPLACED',
        target,
        title: `Docker's own rollback will no longer return ${name} to its previous release`,
        nextSteps: [nextStep('If you need that release, roll back with Skep', skep.rollBackService(name))],
      }),
    );
  return warnings;
};
