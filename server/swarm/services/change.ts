// Applies one change to an existing service: sends the command, handles its result, and polls until the
// service has converged.

import { isDeepStrictEqual } from 'node:util';
import { capabilities } from '../../../protocol/capabilities.ts';
import type { CommandBodyOf } from '../../../protocol/commands.ts';
import type { Network } from '../../../protocol/results/networks.ts';
import { hasPlacement } from '../../../shared/spec-policy/placement.ts';
import { type CommandResult, toCommandFailure } from '../../hosts/agents/command-result.ts';
import type { Run, UpdateStep } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { diffValues } from '../../platform/changes.ts';
import type { Change as SeenChange } from '../../platform/events/event.ts';
import { Failure } from '../../platform/failure.ts';
import { expectObjects } from '../clusters/changes/object-expectations.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { emptyRegistryAuth, getCredentialNeeds, resolveRegistryAuth } from '../registries/credentials.ts';
import { withDeferredRollback } from './apply-deferred-rollback.ts';
import { keepPin, withoutPinFields } from './data/pins/keep-pin.ts';
import { deferRollback } from './defer-rollback.ts';
import { requireService, type ServicesDeps } from './deps.ts';
import { diffEnvValues, diffNetworkNames } from './descriptive-changes.ts';
import { forceIfPortsWouldStay, hasMovedTaskWithData, predictSpec } from './moved-tasks.ts';
import { listChangedOptions, readServiceOptions } from './options.ts';
import { getPullContext } from './pin-image.ts';
import { applyLabelEdit, diffUnmappedFields } from './raw-spec.ts';
import type { ServiceRead } from './read.ts';
import { requeueWaitingTasks } from './requeue-waiting-tasks.ts';
import { resumeUpdate } from './resume-update.ts';
import { authorizeRollback } from './rollback/authorize-rollback.ts';
import { converge, type RolloutGroup } from './rollout/converge.ts';
import { isPaused } from './rollout/rollout-status.ts';
import { getUserSetFields, type Service } from './swarm-service.ts';
import { keepTemporaryChanges } from './temporary/keep-temporary.ts';

export type ServiceChange = {
  clusterId: string;
  deadlineSeconds: number;
  /** The name of the command's step. It must be the same when the operation resumes. */
  step: string;
  body: CommandBodyOf<'UpdateService'> | CommandBodyOf<'ReplaceService'> | CommandBodyOf<'RollBackService'>;
  /**
   * What the agent must allow for an update, as determined by validation. Undefined in plans of earlier
   * versions.
   */
  allowances?: readonly string[] | undefined;
  rollingBack?: boolean;
  /** Skips waiting for the tasks. Undefined in plans of earlier versions. */
  detach?: boolean | undefined;
  /** The registry credentials that the caller supplied. */
  credentials?: string | null;
  /** Sends the credentials even if nothing else changes. */
  renewAuth?: boolean;
  /** Not called if an earlier server process may have written already. */
  beforeWrite?: (read: ServiceRead) => Promise<unknown>;
  onWritten?: () => void;
  group?: RolloutGroup;
  /** Records what was written even if the rollout fails. */
  recordsFailedChange?: boolean;
  /** Lets the record name the networks that changed. */
  listNetworks?: () => readonly Network[] | null;
};

/** Whether credentials that the caller did not ask to renew would be the only reason to replace a task with data. */
const mustKeepCredentials = (
  { service, stored, tasks }: ServiceRead,
  body: CommandBodyOf<'UpdateService'>,
): boolean => {
  const next = predictSpec(stored.spec, body);
  return (
    !(body.forceUpdate || body.env || body.setEnv || body.removeEnv) &&
    isDeepStrictEqual(
      [next.TaskTemplate, next.EndpointSpec],
      [stored.spec.TaskTemplate, stored.spec.EndpointSpec],
    ) &&
    hasMovedTaskWithData(service.id, tasks, stored.spec)
  );
};

/**
 * Adds the registry credentials for the service's image. Existing credentials are retained, unless the image
 * now comes from another registry.
 */
const withRegistryAuth = (
  { registries }: ServicesDeps,
  { clusterId, body, credentials = null, renewAuth = false }: ServiceChange,
  read: ServiceRead,
): ServiceChange['body'] => {
  if (body.kind !== 'UpdateService') return body;
  const before = read.service;
  const { image, labels: changedLabels } = readServiceOptions(body.change, 'image', 'labels');
  const labels = body.before
    ? applyLabelEdit(before.labels, body.before, body.change)
    : body.change.Labels
      ? changedLabels
      : null;
  const after = getPullContext({ image, labels }, before);
  const authContext = { after, before: getPullContext({}, before), credentials };
  const registryAuth = resolveRegistryAuth(registries, clusterId, authContext);
  if (!renewAuth && registryAuth !== emptyRegistryAuth && mustKeepCredentials(read, body)) return body;
  return registryAuth === null ? body : { ...body, registryAuth, ...(renewAuth && { renewAuth }) };
};

/**
 * Sends the change and waits until the service has converged.
 * @throws Failure an engine error, OUTCOME_UNKNOWN, ROLLED_BACK, UPDATE_PAUSED, JOB_FAILED, NOT_CONVERGED
 */
export const changeService = async (
  deps: ServicesDeps,
  run: Run,
  target: Target,
  request: ServiceChange,
  progress: (done: number, total: number) => void = (done, total) =>
    run.progress({ done, total, unit: 'tasks' }),
): Promise<void> => {
  const { clusterId, deadlineSeconds, step, rollingBack = false } = request;
  const serviceId = request.body.service;
  const before = await requireService(deps, clusterId, serviceId, [target]);
  const requested = withRegistryAuth(deps, request, before);
  const write =
    requested.kind === 'UpdateService'
      ? keepTemporaryChanges(keepPin(deps, clusterId, requested, before.stored.spec), before.stored.spec)
      : requested;
  const forced =
    write.kind === 'RollBackService'
      ? write
      : requeueWaitingTasks(deps, run, clusterId, before, forceIfPortsWouldStay(before, write));
  const body =
    forced.kind === 'RollBackService' || request.detach
      ? forced
      : deferRollback(deps, clusterId, before, forced);
  // Rollbacks are authorized here because a restore after a failed deployment has no earlier check. After a
  // restart, the rollback may already have been executed.
  const hasStarted =
    run.resumed && run.operation.steps.some(({ name, target: id }) => name === 'update' && id === serviceId);
  if (!hasStarted) await request.beforeWrite?.(before);
  const allowances =
    body.kind === 'RollBackService' && !hasStarted
      ? authorizeRollback(deps, run.operation.actor, clusterId, before).allowances
      : (request.allowances ?? []);
  // The agent restores a spec without a Placement by an update. If Docker then rolls back, that update has failed.
  const { previous, isFromOlderAgent } = before.stored;
  const isSentAsUpdate = !hasStarted && !isFromOlderAgent && previous !== null && !hasPlacement(previous);
  const send = (updateStep: UpdateStep) => {
    const options = body.kind === 'UpdateService' ? listChangedOptions(body.change) : [];
    const change = {
      step: `${step}:1`,
      body,
      expectations: expectObjects(clusterId, body, options),
      needs: [
        ...allowances,
        ...getCredentialNeeds(request.credentials ?? null),
        ...(body.kind === 'UpdateService' && body.before ? [capabilities.specEdits] : []),
      ],
    };
    return changeThroughManager(deps, run, clusterId, change, updateStep);
  };
  const unchanged = await run.step('update', serviceId, async (updateStep) => {
    const result = await send(updateStep);
    if (result.outcome !== 'DONE')
      return assertWritten(deps, clusterId, target, before.service.version, result);
    const { changed, warnings } = result.result;
    for (const message of warnings) run.warn({ code: 'ENGINE_WARNING', message, target: serviceId });
    return !changed;
  });
  const resend = (attempt: number, read: ServiceRead, updateStep: UpdateStep) =>
    resumeUpdate(deps, run, { clusterId, read, step: `${step}:resume:${attempt}` }, updateStep);
  request.onWritten?.();
  const recordChanges = ({ service }: ServiceRead): void =>
    run.changed(serviceId, [
      ...(run.resumed && !unchanged
        ? diffFromPreviousSpec(service, write)
        : diffValues(
            getUserSetFields(withoutPinFields(before.service)),
            getUserSetFields(withoutPinFields(service)),
          )),
      ...diffEnvValues(before.service.env, service.env),
      ...diffNetworkNames(before.service.networks, service.networks, request.listNetworks?.() ?? []),
      ...(write.kind === 'UpdateService' && write.before
        ? diffUnmappedFields(write.before, write.change)
        : []),
    ]);
  let written: ServiceRead | undefined;
  const awaitTasks = (onRead: (read: ServiceRead) => void) =>
    run.step('converge', serviceId, (updateStep) =>
      converge(
        deps.services,
        run,
        target,
        {
          clusterId,
          serviceId,
          deadline: computeDeadline(run.clock, run.operation.startedAt, deadlineSeconds),
          // After a restart, it is unknown which tasks are new.
          previousTaskIds: new Set(run.resumed ? [] : before.tasks.map(({ id }) => id)),
          previousSpec: run.resumed || unchanged ? undefined : before.stored.spec,
          rollingBack: rollingBack && !isSentAsUpdate,
          unchanged,
          detach: request.detach ?? false,
          // Another write replaces Docker's previous spec, so a rollback then depends on stored versions.
          resend:
            !unchanged && deps.versions.isEnabled
              ? (attempt, read) => resend(attempt, read, updateStep)
              : undefined,
          wasPaused: isPaused(before.service),
          group: request.group,
          onRead: (read) => {
            written ??= read;
            onRead(read);
          },
        },
        updateStep,
        progress,
      ),
    );
  const rollout = { clusterId, deadlineSeconds, mayRollBack: !unchanged };
  const observed = await withDeferredRollback(deps, run, rollout, awaitTasks).catch((error: unknown) => {
    // A resumed operation may first see the service after Docker has rolled it back.
    if (request.recordsFailedChange && written && !run.resumed && !run.signal.aborted) recordChanges(written);
    throw error;
  });
  if (observed) recordChanges(observed);
};

/**
 * After a restart, `before` may have been read after the change, so this diffs against Docker's previous
 * spec. For an update, only the requested options count, because others may have changed the service since.
 */
const diffFromPreviousSpec = (service: Service, body: ServiceChange['body']): SeenChange[] => {
  const changedOptions =
    body.kind === 'UpdateService' ? new Set<string>(listChangedOptions(body.change)) : null;
  if (service.previous === null) return [];
  const changes = diffValues(getUserSetFields(service.previous), getUserSetFields(service));
  return changes.filter(({ path }) => changedOptions?.has(path.split('.')[0] ?? path) ?? true);
};

/**
 * If the command has no result, only a newer service version proves that it was written.
 * @returns false, meaning that the service is not unchanged.
 */
const assertWritten = async (
  deps: ServicesDeps,
  clusterId: string,
  target: Target,
  version: number,
  result: CommandResult,
): Promise<false> => {
  const { service } = await requireService(deps, clusterId, target.id ?? '', [target]);
  if (service.version > version) return false;
  throw new Failure('OUTCOME_UNKNOWN', toCommandFailure(result).message, 'check the service, then decide');
};
