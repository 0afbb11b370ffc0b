// One change of a service that is there: the command, what came of it, and the reads until it has converged.
import type { CommandBodyOf } from '../../../protocol/commands.ts';
import { hasPlacement } from '../../../shared/spec-policy/placement.ts';
import { type CommandResult, toCommandFailure } from '../../hosts/agents/commands.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { diffValues } from '../../platform/changes.ts';
import type { Change as SeenChange } from '../../platform/events/event.ts';
import { Failure } from '../../platform/failure.ts';
import { expectObjects } from '../clusters/changes/object-expectations.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { getCredentialCommands, resolveRegistryAuth } from '../registries/credentials.ts';
import { authorizeRollback } from './authorize-rollback.ts';
import { converge } from './converge.ts';
import { listChangedOptions, readServiceOptions } from './options.ts';
import { requireService, type ServicesDeps } from './parts.ts';
import { getPullContext } from './pin-image.ts';
import { applyLabelEdit, diffUnmappedFields } from './raw-spec.ts';
import { getUserSetFields, type Service } from './swarm-service.ts';

export type Change = {
  clusterId: string;
  deadlineSeconds: number;
  /** Names the command's step: the same in the next run. */
  step: string;
  body: CommandBodyOf<'UpdateService'> | CommandBodyOf<'RollBackService'>;
  /** What the agent must allow for an update, as checked. Undefined in plans of earlier versions. */
  allowances?: readonly string[] | undefined;
  rollingBack?: boolean;
  /** Does not wait for its tasks. Undefined in plans of earlier versions. */
  detach?: boolean | undefined;
  /** For registries, of the caller. */
  credentials?: string | null;
  /** They are sent even if nothing else changes. */
  renewAuth?: boolean;
};

/** With the credentials for its image: others that it has stay, unless it gets its image elsewhere now. */
const withAuth = (
  { registries }: ServicesDeps,
  { clusterId, body, credentials = null, renewAuth = false }: Change,
  before: Service,
): Change['body'] => {
  if (body.kind !== 'UpdateService') return body;
  const { image, labels: given } = readServiceOptions(body.change, 'image', 'labels');
  const labels = body.before
    ? applyLabelEdit(before.labels, body.before, body.change)
    : body.change.Labels
      ? given
      : null;
  const after = getPullContext({ image, labels }, before);
  const how = { after, before: getPullContext({}, before), given: credentials };
  const registryAuth = resolveRegistryAuth(registries, clusterId, how);
  return registryAuth === null ? body : { ...body, registryAuth, ...(renewAuth && { renewAuth }) };
};

/**
 * Sends it, and waits until the service has converged.
 * @throws Failure of the engine, OUTCOME_UNKNOWN, ROLLED_BACK, UPDATE_PAUSED, NOT_CONVERGED
 */
export const changeService = async (
  deps: ServicesDeps,
  run: Run,
  target: Target,
  wanted: Change,
  progress: (done: number, total: number) => void = (done, total) =>
    run.progress({ done, total, unit: 'tasks' }),
): Promise<void> => {
  const { clusterId, deadlineSeconds, step, rollingBack = false } = wanted;
  const serviceId = wanted.body.service;
  const before = await requireService(deps, clusterId, serviceId, [target]);
  const body = withAuth(deps, wanted, before.service);
  // A restore after a failed deployment has no earlier check. After a restart the rollback may have been done already.
  const isBegun =
    run.resumed && run.operation.steps.some(({ name, target: id }) => name === 'update' && id === serviceId);
  const allowances =
    body.kind === 'RollBackService' && !isBegun ? authorizeRollback(before, body) : (wanted.allowances ?? []);
  // The agent restores a spec without a Placement by an update. If Docker then rolls back, that update has failed.
  const { previous, isFromOlderAgent } = before.stored;
  const isSentAsUpdate = !isBegun && !isFromOlderAgent && previous !== null && !hasPlacement(previous);
  const wasRunning = before.tasks.filter(
    ({ state, desiredState }) => state === 'RUNNING' && desiredState === 'RUNNING',
  );
  const unchanged = await run.step('update', serviceId, async (tell) => {
    const options = body.kind === 'UpdateService' ? listChangedOptions(body.change) : [];
    const change = {
      step: `${step}:1`,
      body,
      expectations: expectObjects(clusterId, body, options),
      needs: [
        ...allowances,
        ...getCredentialCommands(wanted.credentials ?? null),
        // Earlier agents would write all of the change.
        ...(body.kind === 'UpdateService' && body.before ? (['CheckRegistryLogin'] as const) : []),
      ],
    };
    const result = await changeThroughManager(deps, run, clusterId, change, tell);
    if (result.outcome !== 'DONE')
      return assertWritten(deps, clusterId, target, before.service.version, result);
    const { changed, warnings } = result.result;
    for (const message of warnings) run.warn({ code: 'ENGINE_WARNING', message, target: serviceId });
    return !changed;
  });
  const seen = await run.step('converge', serviceId, (tell) =>
    converge(
      deps.services,
      run,
      target,
      {
        clusterId,
        serviceId,
        deadline: computeDeadline(run.clock, run.operation.startedAt, deadlineSeconds),
        // After a restart nobody knows which of them are new.
        known: new Set(run.resumed ? [] : wasRunning.map(({ id }) => id)),
        earlier: new Set(run.resumed ? [] : before.tasks.map(({ id }) => id)),
        rollingBack: rollingBack && !isSentAsUpdate,
        unchanged,
        detach: wanted.detach ?? false,
      },
      tell,
      progress,
    ),
  );
  if (seen)
    run.changed(serviceId, [
      ...(run.resumed && !unchanged
        ? changesBefore(seen.service, body)
        : diffValues(getUserSetFields(before.service), getUserSetFields(seen.service))),
      ...(body.kind === 'UpdateService' && body.before ? diffUnmappedFields(body.before, body.change) : []),
    ]);
};

/** After a restart `before` may have been read too late; Docker keeps what it was. Others may have changed it meanwhile. */
const changesBefore = (service: Service, body: Change['body']): SeenChange[] => {
  const own = body.kind === 'UpdateService' ? new Set<string>(listChangedOptions(body.change)) : null;
  if (service.previous === null) return [];
  const changes = diffValues(getUserSetFields(service.previous), getUserSetFields(service));
  return changes.filter(({ path }) => own?.has(path.split('.')[0] ?? path) ?? true);
};

/** Without an answer only a newer version of the service says that it was written. @returns false: it was changed. */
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
