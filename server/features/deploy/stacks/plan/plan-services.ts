// Decides for each service of a stack whether it is written, with which spec and credentials, and how many of
// its tasks that ends.
import type { Json } from '../../../../../shared/json.ts';
import { hasPin, removePin } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { carryOverAdditions } from '../../../../../shared/user-spec.ts';
import { getImageRegistry } from '../../../../../stack-file/registry.ts';
import type { DesiredObject, Stack } from '../../../../../stack-file/stack.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import {
  emptyRegistryAuth,
  getServiceImage,
  resolveRegistryAuth,
} from '../../../../swarm/registries/credentials.ts';
import { carryOverPinToWrite, withStoredPin } from '../../../../swarm/services/data/pins/keep-pin.ts';
import { listHostNames } from '../../../../swarm/services/data/pins/labels.ts';
import type { ServiceRead } from '../../../../swarm/services/read.ts';
import {
  getRolloutStatus,
  isPausedByFailure,
  keepsFailing,
} from '../../../../swarm/services/rollout/rollout-status.ts';
import { getSpecImage } from '../../../../swarm/versions/content.ts';
import { indexByName } from '../by-name.ts';
import type { LastGoodServices } from '../history.ts';
import {
  createNetworkNameResolver,
  type DeployedService,
  getSpecMode,
  isJobSpec,
  type StackState,
} from '../stack-state.ts';
import type { StacksDeps } from './checks.ts';
import { diffServiceSpec, withDeployedImage } from './compare.ts';
import { withOrderOf } from './list-order.ts';
import { planCredentials } from './plan-credentials.ts';
import { createRemoveStep, createStep, type StackStep, type StepReason, type StepWrite } from './step.ts';

export type ServicePlanOptions = {
  prune: boolean;
  /** The caller's registry credentials. */
  credentials?: string | null;
  rerunJobs?: boolean;
  /** A rollback deploys its specs exactly, and never writes only for credentials. */
  isRollback?: boolean;
  /** The services that a rollback neither restores nor removes. */
  leftAlone?: ReadonlySet<string>;
  /** Returns the services of the last good version, whose tasks an unfinished update has left running. */
  readLastGoodServices?: () => Promise<LastGoodServices>;
};

const hasUnfinishedUpdate = ({ updateState }: DeployedService): boolean =>
  ['updating', 'paused', 'rollback_started', 'rollback_paused'].includes(updateState ?? '');

const chooseJobReason = (read: ServiceRead | null, rerunJobs: boolean): StepReason => {
  if (!read) return 'JOB_FAILED';
  const { isReached, isOver } = getRolloutStatus(read);
  if (isReached) return rerunJobs ? 'JOB_RERUN' : 'JOB_COMPLETED';
  // Docker retries a failing job forever unless it has `max_attempts`.
  const tasks = read.tasks.filter(({ id }) => read.upToDate.has(id));
  return isOver || keepsFailing(read.service, tasks) ? 'JOB_FAILED' : 'JOB_RUNNING';
};

/** The engine does not return credentials, but it can reuse those of the previous spec. */
const findPreviousAuthImage = (image: string, { spec, previous }: DeployedService): string | undefined => {
  if (previous === null) return undefined;
  const [currentImage, previousImage] = [getSpecImage(spec), getSpecImage(previous)];
  const registry = getImageRegistry(image);
  const matches =
    getImageRegistry(currentImage) === registry
      ? image !== currentImage && image === previousImage
      : getImageRegistry(previousImage) === registry;
  return matches ? previousImage : undefined;
};

const countStoppedTasks = (spec: ServiceSpec, { runningTasks }: DeployedService): number => {
  const mode = spec.Mode?.Replicated;
  return mode ? Math.max(0, runningTasks - Number(mode.Replicas ?? 1)) : 0;
};

/** Returns the stack's services that are no longer in the file. */
export const findOrphanedServices = ({ services }: Stack, current: StackState): DeployedService[] => {
  const desired = indexByName(services);
  return current.services.filter(({ name }) => !desired.has(name));
};

/** @throws Failure if a read fails. Only jobs and services with an unfinished update are read. */
export const planServices = async (
  deps: StacksDeps,
  clusterId: string,
  stack: Stack,
  current: StackState,
  { prune, credentials = null, rerunJobs = false, isRollback = false, ...options }: ServicePlanOptions,
): Promise<StackStep[]> => {
  const currentByName = indexByName(current.services);
  const networkName = createNetworkNameResolver(current);
  const reads = new Map(
    await Promise.all(
      stack.services
        .flatMap(({ name }) => currentByName.get(name) ?? [])
        .filter((service) => isJobSpec(service.spec) || hasUnfinishedUpdate(service))
        .map(async ({ id }) => [id, await deps.services.one(clusterId, id)] as const),
    ),
  );
  const lastGood = current.services.some(hasUnfinishedUpdate) ? await options.readLastGoodServices?.() : null;

  /** Swarm would replace tasks only because a list has another order, which the comparison does not predict. */
  const withOrderOfTasks = (desired: Json, found: DeployedService): Json => {
    const earlier = hasUnfinishedUpdate(found)
      ? [found.previous, lastGood?.services.get(found.name)?.spec]
      : [];
    const candidates = [found.spec, ...earlier].flatMap((spec) =>
      spec ? [{ spec, reordered: withOrderOf(spec, desired, networkName) }] : [],
    );
    if (candidates.every(({ reordered }) => reordered === desired)) return desired;
    const kept = candidates.find((other) => !diffServiceSpec(other, desired, networkName).restartsTasks);
    return kept?.reordered ?? desired;
  };

  const toWrite = (desired: Json, found: DeployedService | null): StepWrite => {
    const registryAuth = resolveRegistryAuth(deps.registries, clusterId, {
      after: getServiceImage(desired),
      before: found && getServiceImage(found.spec),
      credentials,
    });
    const lacksAuth = registryAuth === null || registryAuth === emptyRegistryAuth;
    const previousAuthImage =
      isRollback && found && lacksAuth ? findPreviousAuthImage(getSpecImage(desired), found) : undefined;
    return {
      spec: found
        ? carryOverAdditions(found.engineSpec, withOrderOfTasks(desired, found), (current, next) =>
            carryOverPinToWrite(
              deps,
              clusterId,
              current,
              next,
              hasPin(current) && !isRollback && diffServiceSpec(found, next, networkName).restartsTasks,
            ),
          )
        : withStoredPin(deps, clusterId, desired),
      ...(registryAuth !== null && { registryAuth }),
      ...(previousAuthImage !== undefined && { previousAuthImage }),
    };
  };

  /** During an unfinished update, some tasks have the current spec and the others an earlier one. */
  const countReplacedTasks = (desired: Json, found: DeployedService, restartsTasks: boolean): number => {
    const read = reads.get(found.id);
    if (!read || isJobSpec(desired)) return restartsTasks ? found.runningTasks : 0;
    const running = read.tasks.filter((task) => task.state === 'RUNNING' && task.desiredState === 'RUNNING');
    const upToDate = running.filter(({ id }) => read.upToDate.has(id)).length;
    if (!restartsTasks) return running.length - upToDate;
    const keepsTasksOf = (spec: ServiceSpec | null): boolean =>
      spec !== null && !diffServiceSpec({ spec }, desired, networkName).restartsTasks;
    const keepsPrevious = keepsTasksOf(found.previous);
    const lastGoodSpec = lastGood?.services.get(found.name)?.spec;
    const keepsLastGood = lastGoodSpec ? keepsTasksOf(lastGoodSpec) : keepsPrevious;
    // A version that failed elsewhere in the stack may have replaced the tasks of this service.
    const replacedAtMs = lastGood?.replacedAt?.getTime() ?? Number.POSITIVE_INFINITY;
    return running.filter(
      ({ id, createdAt }) =>
        read.upToDate.has(id) || !(Date.parse(createdAt) < replacedAtMs ? keepsLastGood : keepsPrevious),
    ).length;
  };

  const chooseReason = (found: DeployedService, isChanged: boolean, write: StepWrite): StepReason | null => {
    const read = reads.get(found.id) ?? null;
    if (isJobSpec(found.spec)) return isChanged ? 'JOB_CHANGED' : chooseJobReason(read, rerunJobs);
    if (isChanged) return null;
    if (read && isPausedByFailure(read)) return 'RESUME_UPDATE';
    // Credentials cannot be compared and may have been renewed. During an update, writing them would replace the
    // previous spec to which Docker rolls back.
    if (write.registryAuth === undefined || isRollback) return null;
    return hasUnfinishedUpdate(found) ? 'KEEP_CREDENTIALS' : 'RENEW_CREDENTIALS';
  };

  const planService = ({ name, place, spec }: DesiredObject): StackStep => {
    const found = currentByName.get(name) ?? null;
    const declared = isRollback ? spec : withDeployedImage(spec, found);
    // An exported file has the constraint of the pin, which belongs in no version.
    const desired: Json = removePin(declared);
    const write = toWrite(declared, found);
    const pin = hasPin(write.spec) ? deps.pins.find(clusterId, name) : null;
    const step = {
      ...createStep('SERVICE', name, place),
      image: getSpecImage(desired),
      desired,
      ...(pin && { pinnedHosts: listHostNames(deps, pin.hostIds) }),
    };
    if (!found) return { ...step, write, reason: isJobSpec(desired) ? 'JOB_NEW' : null };
    const { changes, restartsTasks } = diffServiceSpec(found, desired, networkName);
    const reason = chooseReason(found, changes.length > 0, write);
    const isUpdate =
      changes.length > 0 || reason === 'RESUME_UPDATE' || reason === 'JOB_FAILED' || reason === 'JOB_RERUN';
    if (!isUpdate)
      return {
        ...step,
        id: found.id,
        does: 'KEEP',
        reason,
        write: reason === 'RENEW_CREDENTIALS' ? write : null,
      };
    const stops = countStoppedTasks(write.spec, found);
    const [from, to] = [getSpecMode(found.spec), getSpecMode(desired)];
    const modeProblem = `Docker cannot change the mode of ${name} from ${from} to ${to}; remove the service first`;
    return {
      ...step,
      id: found.id,
      does: 'UPDATE',
      reason,
      write,
      changes,
      restarts: Math.max(stops, countReplacedTasks(desired, found, restartsTasks)),
      stops,
      problems: from === to ? [] : [modeProblem],
    };
  };

  const planOrphan = (service: DeployedService): StackStep => {
    const step = createRemoveStep('SERVICE', service);
    const keepStep = { ...step, does: 'KEEP' as const, image: getSpecImage(service.spec) };
    if (options.leftAlone?.has(service.name)) return { ...keepStep, reason: 'JOB_LEFT_ALONE' };
    return prune ? { ...step, restarts: service.runningTasks, stops: service.runningTasks } : keepStep;
  };

  return [
    ...(await mapInSlices(stack.services, (service) =>
      planCredentials(deps, clusterId, planService(service)),
    )),
    ...findOrphanedServices(stack, current).map(planOrphan),
  ];
};
