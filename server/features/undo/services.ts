// Plans the undo of a service change. It uses Docker's previous spec, which includes the environment values.
// If that spec has been replaced since, it restores the recorded fields one by one.
import { findSensitiveValues } from '../../../shared/redact.ts';
import type { Operation } from '../../operations/operation.ts';
import { diffValues } from '../../platform/changes.ts';
import type { Change } from '../../platform/events/event.ts';
import type { ReadServices } from '../../swarm/services/read.ts';
import { getUserSetFields, type Service } from '../../swarm/services/swarm-service.ts';
import type { ChangedObject } from './changed-objects.ts';
import {
  compareWithChange,
  type DescribeLaterChange,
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
  { id, name, clusterId, changes, operations }: ChangedObject,
  services: Pick<ReadServices, 'one'>,
  describe: DescribeLaterChange,
  changedSince: (id: string, after: Date) => Promise<boolean>,
): Promise<UndoSteps> => {
  const cannotUndo = (reason: string): UndoSteps => ({ restores: [], left: [reason], since: [] });
  const firstAction = operations[0]?.action;
  if (firstAction === 'removeService')
    return cannotUndo(`${name} was removed, and its specification is not stored: create it again`);
  if (firstAction === 'createService')
    return cannotUndo(`${name} was created: to remove it, run skep service rm ${name}`);
  const service = (await services.one(clusterId, id))?.service;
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
  if (!isScale && isPreviousSpec(service, changes) && !(await changedSince(id, after)))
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
  if (hadEnv)
    notRestored.push(
      `values of environment variables of ${name} are not stored: enter them again with skep service update ${name} --env`,
    );
  else if (changes.length === 0) notRestored.push(`what was changed of ${name} is not stored: set it again`);
  for (const change of changes) {
    if (change.path === 'env' && hadEnv) continue;
    if (findSensitiveValues(change).length > 0) {
      notRestored.push(
        `values of driver options of ${name} are not stored: set ${change.path} again with skep service update ${name}`,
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
          ? `values of environment variables of ${name} are not stored: enter them again with skep service update ${name} --env`
          : `${change.path} of ${name} was ${formatUndoValue(change.old)}: set it again with skep service update ${name}`,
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
  const restore = isScale
    ? {
        mutation: 'scaleService',
        input: { cluster: clusterId, services: [{ service: id, replicas: firstChange?.old }] },
      }
    : { mutation: 'updateService', input: { cluster: clusterId, service: id, ...values, ...imageOptions } };
  return {
    restores: [{ ...common, ...restore, text: describeResult(toRestore) }],
    left: notRestored,
    since: conflicts,
  };
};
