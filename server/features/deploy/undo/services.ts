// Plans the undo of a service change. It restores the stored version, or else Docker's previous spec. If the
// service was changed since, it restores the recorded fields one by one.

import { findSensitiveValues } from '../../../../shared/redact.ts';
import { quoteForShell, sh } from '../../../../shared/shell-quote.ts';
import type { MutationRequest } from '../../../operations/mutation.ts';
import type { Operation } from '../../../operations/operation.ts';
import { diffValues } from '../../../platform/changes.ts';
import type { Change } from '../../../platform/events/event.ts';
import { getServiceKind } from '../../../swarm/services/kinds/service-kind.ts';
import { getUserSetFields, type Service } from '../../../swarm/services/swarm-service.ts';
import type { ChangedObject } from './changed-objects.ts';
import { compareWithVersions, type ServiceUndoDeps } from './service-versions.ts';
import {
  cannotUndo,
  compareWithChange,
  type DescribeLaterChange,
  emptyUndo,
  formatUndoValue,
  type UndoSteps,
} from './undo-steps.ts';

/** The fields that updateService accepts in their recorded form. */
const restorableFields: ReadonlySet<string> = new Set([
  'image',
  'command',
  'args',
  'hostname',
  'user',
  'workingDirectory',
  'stopGraceSeconds',
  'labels',
  'containerLabels',
  'capabilitiesAdd',
  'constraints',
  'preferences',
  'replicas',
]);

/** The record has only the names of environment variables, so the input shows whether values were set. */
const hasEnvInput = ({ input }: Operation): boolean => {
  const { env, setEnv, removeEnv } = Object(input) as Record<string, unknown>;
  return (env ?? setEnv ?? removeEnv) != null;
};

const areSameChanges = (changes: readonly Change[], other: readonly Change[]): boolean => {
  const serialize = (all: readonly Change[]): string =>
    JSON.stringify(all.map(({ path, old, new: next }) => [path, old, next]).sort());
  return serialize(changes) === serialize(other);
};

/** Whether Docker's previous spec is the one from before the operation. */
const isPreviousSpec = (service: Service, changes: readonly Change[]): boolean =>
  service.previous !== null &&
  areSameChanges(
    diffValues(getUserSetFields(service.previous), getUserSetFields(service)),
    // Capitalized paths are raw Docker fields, which are not among those compared here.
    changes.filter(({ path }) => !/^[A-Z]/.test(path)),
  );

export const planServiceUndo = async (
  object: ChangedObject,
  deps: ServiceUndoDeps,
  describe: DescribeLaterChange,
  changedSince: (id: string, after: Date) => Promise<boolean>,
): Promise<UndoSteps> => {
  const { id, name, clusterId, changes, operations } = object;
  const firstAction = operations[0]?.action;
  const comparison = await compareWithVersions(deps, object);
  if (firstAction === 'createService' || comparison.status === 'CREATED')
    return cannotUndo(`${name} was created: to remove it, run skep service rm ${quoteForShell(name)}`);
  if (comparison.status === 'NO_CHANGE') return cannotUndo(`${name} was not changed`);
  const stored = 'before' in comparison ? comparison : null;
  const restoreCommand = stored && sh`skep service rollback ${name} --to ${stored.before}`;
  const read = await deps.services.one(clusterId, id);
  const service = read?.service;
  const kind = stored?.kind ?? (read && getServiceKind(read).kind);
  // Unless the whole spec or the count is restored, the service keeps the replicas that it has now.
  const hasTasksAfterwards =
    stored?.status === 'AS_MADE'
      ? stored.hadReplicas
      : (changes.find(({ path }) => path === 'replicas')?.old ?? service?.replicas) !== 0;
  const isJob = stored?.isJob || service?.mode.endsWith('_JOB');
  if (isJob || (kind === 'once' && hasTasksAfterwards))
    return cannotUndo(
      `${name} ${isJob ? 'is a job' : 'is a one-time service'}, and restoring it would run it again${restoreCommand ? `; to do that: ${restoreCommand}` : ''}`,
    );
  const restoreVersion = (to: number, text: string): UndoSteps => {
    const input = { cluster: clusterId, service: service?.id ?? name, to };
    return {
      ...emptyUndo,
      restores: [{ kind: 'SERVICE', things: [{ id, name }], mutation: 'rollbackService', input, text }],
    };
  };
  if (stored?.wasRemoved)
    return stored.status === 'AS_MADE'
      ? restoreVersion(stored.before, `${name} is created again from version ${stored.before}, with a new id`)
      : cannotUndo(`there is a service ${name} again`);
  if (firstAction === 'removeService')
    return cannotUndo(`${name} was removed, and its specification is not stored: create it again`);
  if (!service) return cannotUndo(`${name} is no longer a service of the cluster`);
  const after = operations.at(-1)?.endedAt ?? new Date(0);
  const common = { kind: 'SERVICE' as const, things: [{ id, name }] };
  const currentFields = getUserSetFields(service);
  const describeResult = (toRestore: readonly Change[], extra: readonly string[] = []): string =>
    `${name} has again: ${[...toRestore.map(({ path, old }) => `${path} ${formatUndoValue(old)}`), ...extra].join(', ') || 'its previous specification'}`;

  const [firstChange] = changes;
  const isScale =
    firstChange?.path === 'replicas' && operations.every(({ action }) => action === 'scaleService');
  const hadEnv = operations.some(hasEnvInput);
  if (stored?.status === 'AS_MADE' && !isScale)
    return restoreVersion(
      stored.before,
      changes.length > 0
        ? describeResult(changes, hadEnv ? ['the earlier values of its environment'] : [])
        : `${name} has the spec of version ${stored.before} again`,
    );
  if (stored?.status === 'BACK' && (hadEnv || changes.length === 0))
    return cannotUndo(`${name} has its earlier spec already`);
  if (!stored && !isScale && isPreviousSpec(service, changes) && !(await changedSince(id, after)))
    return {
      restores: [
        {
          ...common,
          mutation: 'rollbackService',
          input: { cluster: clusterId, service: id },
          text: describeResult(changes, hadEnv ? ['the earlier values of its environment'] : []),
        },
      ],
      left: [],
      since: [],
    };

  const notRestored: string[] = [];
  const conflicts: string[] = [];
  const toRestore: Change[] = [];
  const explain = (subject: string, notStored: string): string =>
    restoreCommand
      ? `${name} was changed again since, so ${subject} cannot be restored alone; to restore its whole earlier spec: ${restoreCommand}`
      : notStored;
  const envNotRestored = explain(
    'the values of its environment',
    `values of environment variables of ${name} are not stored: enter them again with skep service update ${quoteForShell(name)} --env-add NAME=VALUE`,
  );
  if (hadEnv) notRestored.push(envNotRestored);
  else if (changes.length === 0)
    notRestored.push(explain('this change', `what was changed of ${name} is not stored: set it again`));
  for (const change of changes) {
    if (change.path === 'env' && hadEnv) continue;
    if (findSensitiveValues(change).length > 0) {
      notRestored.push(
        explain(
          change.path,
          `values of driver options of ${name} are not stored: set ${change.path} again with skep service update ${quoteForShell(name)}`,
        ),
      );
      continue;
    }
    const value = currentFields[change.path] ?? null;
    const status = restorableFields.has(change.path) ? compareWithChange(change, value) : 'AS_MADE';
    if (status === 'BACK')
      notRestored.push(`${change.path} of ${name} is ${formatUndoValue(change.old)} already`);
    else if (!restorableFields.has(change.path) || change.old === null)
      notRestored.push(
        change.path === 'env'
          ? envNotRestored
          : `${change.path} of ${name} was ${formatUndoValue(change.old)}: set it again with skep service update ${quoteForShell(name)}`,
      );
    else toRestore.push(change);
    if (status === 'OTHER')
      conflicts.push(
        `${change.path} of ${name} is ${formatUndoValue(value)} now: ${await describe('SERVICE', id, change.path, after)}`,
      );
  }
  if (toRestore.length === 0) return { restores: [], left: notRestored, since: conflicts };
  const values = Object.fromEntries(toRestore.map(({ path, old }) => [path, old]));
  // The image's tag may point to another digest by now.
  const imageOptions = 'image' in values ? { resolveImage: false } : {};
  const restore: MutationRequest = isScale
    ? {
        mutation: 'scaleService',
        input: { cluster: clusterId, services: [{ service: id, replicas: firstChange?.old as number }] },
      }
    : { mutation: 'updateService', input: { cluster: clusterId, service: id, ...values, ...imageOptions } };
  return {
    restores: [{ ...common, ...restore, text: describeResult(toRestore) }],
    left: notRestored,
    since: conflicts,
  };
};
