// Records the change of a single service as a version, with the state before it.

import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { isSameUserSpec, toServiceContent, toServiceSubject } from '../versions/service-state.ts';
import {
  isGoodVersion,
  type RecordedKinds,
  type Version,
  type VersionCause,
  type VersionOutcome,
} from '../versions/version.ts';
import { changeService, type ServiceChange } from './change.ts';
import type { ServicesDeps } from './deps.ts';
import { getServiceKind } from './kinds/service-kind.ts';
import type { ServiceRead } from './read.ts';
import { confirmServices } from './rollout/confirm-services.ts';
import type { RolloutGroup } from './rollout/converge.ts';
import { saveBeforeWrite, toEngineSpecs } from './save-before-write.ts';

type VersionOptions = {
  clusterId: string;
  cause: VersionCause;
  detach?: boolean | undefined;
  restoredFrom?: number | null;
  kinds?: RecordedKinds;
};

/** Only the engine knows the spec that resulted from a change, so the version is read back from it. */
const addWrittenVersion = async (
  { services, versions }: ServicesDeps,
  run: Run,
  serviceId: string,
  { clusterId, cause, restoredFrom = null, kinds = {} }: VersionOptions,
): Promise<Version | null> => {
  const read = await services.one(clusterId, serviceId);
  if (!read) return null;
  const subject = toServiceSubject(clusterId, read.service.name);
  const [newest] = await versions.list(subject);
  const isGood = newest !== undefined && isGoodVersion(newest);
  const [stored] = (isGood && (await versions.readContent(newest).catch(ignoreFailure))?.services) || [];
  if (stored?.id === serviceId && isSameUserSpec(stored.spec, read.stored.spec)) return null;
  const content = { ...toServiceContent(toEngineSpecs(read)), kinds };
  return versions.begin(subject, run.operation, { cause, content, restoredFrom });
};

/**
 * Adds a version when `work` calls `onWritten`, and gives it the outcome of `work`. The change is made by
 * then, so a version that cannot be saved is only a warning.
 */
const recordVersion = async <Result>(
  deps: ServicesDeps,
  run: Run,
  target: Target,
  options: VersionOptions,
  work: (onWritten: () => void) => Promise<Result>,
): Promise<Result> => {
  if (!deps.versions.isEnabled) return work(() => undefined);
  const warn = (error: unknown): null => {
    const cause = error instanceof Failure ? error.message : 'the database did not accept it';
    const message = `this version of ${target.name} was not saved: ${cause}`;
    run.warn({ code: 'VERSION_NOT_SAVED', message, target: target.id });
    return null;
  };
  let version: Promise<Version | null> = Promise.resolve(null);
  let outcome: VersionOutcome = 'FAILED';
  try {
    const result = await work(() => {
      version = addWrittenVersion(deps, run, target.id ?? '', options).catch(warn);
    });
    outcome = target.state === 'SKIPPED' ? 'CANCELLED' : options.detach ? 'UNVERIFIED' : 'SUCCEEDED';
    return result;
  } finally {
    // A stopping server leaves the version to the operation that the next start resumes.
    if (!run.signal.aborted) await deps.versions.finish(await version, outcome).catch(warn);
  }
};

/** Like `changeService`, for a change that a user requested. Housekeeping writes make no version. */
export const changeServiceWithVersion = (
  deps: ServicesDeps,
  run: Run,
  target: Target,
  request: ServiceChange & VersionOptions,
  progress?: (done: number, total: number) => void,
): Promise<void> => {
  const kinds: RecordedKinds = {};
  return recordVersion(deps, run, target, { ...request, kinds }, (onWritten) => {
    const beforeWrite = (read: ServiceRead) => {
      kinds[read.service.name] = getServiceKind(read).kind;
      return saveBeforeWrite(deps, run, request.clusterId, read);
    };
    return changeService(deps, run, target, { ...request, beforeWrite, onWritten }, progress);
  });
};

/** Like `confirmServices`, for services whose versions were each finished when they converged. */
export const confirmChangedServices = async (
  { services, versions }: ServicesDeps,
  run: Run,
  { clusterId, deadlineSeconds, group }: { clusterId: string; deadlineSeconds: number; group: RolloutGroup },
): Promise<void> => {
  const { id, startedAt } = run.operation;
  const targets = run.operation.targets.filter(({ kind }) => kind === 'SERVICE');
  const deadline = computeDeadline(run.clock, startedAt, deadlineSeconds);
  await confirmServices(services, run, { clusterId, deadline, targets, group });
  for (const { name } of targets.filter(({ state }) => state === 'FAILED')) {
    const subject = toServiceSubject(clusterId, name);
    const written = (await versions.list(subject)).filter(
      ({ operationId, cause, outcome }) =>
        operationId === id && cause !== 'OBSERVED' && outcome === 'SUCCEEDED',
    );
    await versions.markFailed(subject, written);
  }
};

/** For a service that exists by now. */
export const recordCreation = <Result>(
  deps: ServicesDeps,
  run: Run,
  target: Target,
  options: VersionOptions,
  waitForTasks: () => Promise<Result>,
): Promise<Result> =>
  recordVersion(deps, run, target, options, (onWritten) => {
    onWritten();
    return waitForTasks();
  });
