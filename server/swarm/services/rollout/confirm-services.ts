// Judges a change of several services as a whole: a service that converged early must still be healthy at the end.
import { isDeepStrictEqual } from 'node:util';
import type { Run } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { startInSlices } from '../../../platform/time-slices.ts';
import { hasNotEnded, type Task } from '../../tasks/tasks.ts';
import { getServiceKind } from '../kinds/service-kind.ts';
import type { ReadServices, ServiceRead } from '../read.ts';
import { type Convergence, converge, type RolloutGroup } from './converge.ts';
import { hasDied } from './crash-loop.ts';
import { createReplacementDetector } from './replacement.ts';
import { isSettled, listRunWarnings, listUnfinishedRuns } from './runs.ts';
import { summarizeTaskErrors } from './task-errors.ts';

/** Services that converge together need no further read. */
const maxReadAgeMs = 1_000;

type ConfirmOptions = {
  clusterId: string;
  deadline: Date;
  /** The services that are meant to run. */
  targets: readonly Target[];
  group: RolloutGroup;
};

/** @param earlier is missing if the service converged before a restart of the server. */
const listLateCrashes = (run: Run, read: ServiceRead, earlier: Convergence | undefined): Task[] => {
  if (getServiceKind(read).kind !== 'server') return [];
  const endedIds = new Set(earlier?.read.tasks.filter((task) => !hasNotEnded(task)).map(({ id }) => id));
  const isLate = ({ id, createdAt }: Task): boolean =>
    earlier
      ? !endedIds.has(id) && !earlier.options.previousTaskIds.has(id)
      : new Date(createdAt) >= run.operation.startedAt;
  return read.tasks.filter((task) => read.upToDate.has(task.id) && hasDied(task) && isLate(task));
};

/** Later runs of a one-time service are not part of the change. */
const hasFinished = (convergence: Convergence): boolean =>
  getServiceKind(convergence.read).kind === 'once' && listUnfinishedRuns(convergence).length === 0;

const isChangedByOthers = (read: ServiceRead, earlier: Convergence | undefined): boolean =>
  earlier !== undefined &&
  !isDeepStrictEqual(read.stored.spec.TaskTemplate, earlier.read.stored.spec.TaskTemplate);

/**
 * Call this when all targets have ended. A service that broke meanwhile may only have missed another one, so it
 * gets one chance to converge again. Otherwise its target fails.
 */
export const confirmServices = async (
  services: ReadServices,
  run: Run,
  { clusterId, deadline, targets, group }: ConfirmOptions,
): Promise<void> => {
  /** @returns whether it waited, which outdates the reads of the other services. */
  const confirmService = async (target: Target): Promise<boolean> => {
    const serviceId = target.id ?? '';
    const earlier = group.get(serviceId);
    if (earlier && (hasFinished(earlier) || run.clock.monotonicMs() - earlier.atMs < maxReadAgeMs))
      return false;
    // A target that was not awaited is no part of the change.
    if (!earlier && !run.resumed) return false;
    const result = await services.one(clusterId, serviceId).catch(catchFailure);
    const read = result instanceof Failure ? null : result;
    // The options of an unchanged service make a late rollback by Docker count too.
    const replacement =
      read &&
      earlier &&
      createReplacementDetector(earlier.read, { ...earlier.options, unchanged: true })(read);
    if (replacement) {
      target.state = 'RUNNING';
      await run.runTarget(target, () => Promise.reject(replacement));
      return false;
    }
    if (read && isChangedByOthers(read, earlier)) return false;
    const crashes = read ? listLateCrashes(run, read, earlier) : [];
    if (read && crashes.length === 0 && isSettled({ read, startedIds: earlier?.startedIds ?? new Set() })) {
      if (earlier) group.set(serviceId, { ...earlier, read });
      return false;
    }
    const options = {
      ...(earlier?.options ?? {
        clusterId,
        serviceId,
        deadline,
        group,
        previousTaskIds: new Set<string>(),
        unchanged: true,
      }),
      lateCrashes: crashes,
    };
    target.state = 'RUNNING';
    await run.runTarget(target, async () => {
      const recovered = await run.step('converge', serviceId, (updateStep) =>
        converge(services, run, target, options, updateStep, () => undefined),
      );
      if (!recovered || crashes.length === 0) return;
      const causes = summarizeTaskErrors(recovered.service, crashes, () => false).join('; ');
      const message = `${target.name} runs now, but was restarted during this change: ${causes}`;
      run.warn({ code: 'TASKS_RESTARTED', message, target: serviceId });
    });
    return true;
  };

  let isOutdated = targets.length > 1;
  while (isOutdated && targets.every(({ state }) => state === 'SUCCEEDED')) {
    isOutdated = false;
    await startInSlices(targets, async (target) => {
      if (await confirmService(target)) isOutdated = run.clock.now() < deadline;
    });
  }
  if (targets.every(({ state }) => state === 'SUCCEEDED'))
    for (const warning of listRunWarnings([...group.values()])) run.warn(warning);
};
