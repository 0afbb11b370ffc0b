import { formatFileKeys } from '../../../../../shared/activity/file-keys.ts';
import type { Json } from '../../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { namespaceLabel } from '../../../../../stack-file/conversion.ts';
import type { Warning } from '../../../../operations/operation.ts';
import type { Change } from '../../../../platform/events/event.ts';
import { rotationLabel } from '../../../../swarm/secrets/secret-or-config.ts';
import { indexByName } from '../by-name.ts';
import type { Drift } from '../history.ts';
import { isScheduledSpec } from '../releases/release.ts';
import { createNetworkNameResolver, type StackState } from '../stack-state.ts';
import { diffServiceSpec } from './compare.ts';
import { fileKinds, getFileReferences } from './file-versions.ts';
import { changesService, isCleanupStep, type StackStep } from './step.ts';

/** Sets `overwrites` of each step. Without a stored version, it is unknown who made a difference. */
export const markOverwrites = (steps: readonly StackStep[], current: StackState, drift: Drift): void => {
  if (drift.newest === null) return;
  const [live, networkName] = [indexByName(current.services), createNetworkNameResolver(current)];
  const findOverwrites = ({ name, does, changes, stops }: StackStep): Change[] => {
    const [stored, found] = [drift.services.get(name), live.get(name)];
    if (!stored || !found) {
      const isReverted = !found || does === 'REMOVE';
      return isReverted ? [{ path: 'Name', old: stored ? name : null, new: found ? name : null }] : [];
    }
    // The replica count that a scheduler has set matters only while its task runs.
    const ignoresReplicas = stops === 0 && isScheduledSpec(stored);
    const paths = new Set(changes.map(({ path }) => path));
    return diffServiceSpec({ spec: stored }, found.spec, networkName).changes.filter(
      ({ path }) => (does === 'REMOVE' || paths.has(path)) && !(ignoresReplicas && path === 'Replicas'),
    );
  };
  for (const step of steps)
    if (changesService(step) && drift.services.has(step.name)) step.overwrites = findOverwrites(step);
};

export const describeOverwrites = ({ name, does, overwrites }: StackStep): string =>
  does === 'CREATE'
    ? `${name} was removed outside the stack file`
    : overwrites.some(({ path }) => path === 'Name')
      ? `${name} was created outside the stack file`
      : `${name} was changed outside the stack file (${formatFileKeys(overwrites)})`;

/** Warns for each scheduled service whose running task the deployment ends. */
export const warnOfStoppedRuns = (
  steps: readonly StackStep[],
  current: StackState,
  drift: Drift,
): Warning[] => {
  const live = indexByName(current.services);
  return steps
    .filter((step) => changesService(step) && step.restarts > 0)
    .filter(({ name }) => [live.get(name)?.spec, drift.services.get(name)].some(isScheduledSpec))
    .map(({ id, name }) => ({
      code: 'STOPS_RUN',
      message: `${name} has a run in progress, and this deployment stops it before it has finished`,
      target: id,
    }));
};

/**
 * Warns for each service that loses a rotated secret or config.
 * @param deployed the specs that Skep last deployed. Replacing one of their secrets is an ordinary change of its
 * file. Null if any return to an earlier secret counts.
 */
export const warnOfRevertedRotations = (
  steps: readonly StackStep[],
  current: StackState,
  deployed: ReadonlyMap<string, { spec: ServiceSpec }> | null,
): Warning[] => {
  const live = indexByName(current.services);
  // A failed deployment that is rolled back takes its own secrets and configs with it. They were no rotation.
  const removed = new Set(steps.filter(isCleanupStep).map(({ id }) => id));
  return (['SECRET', 'CONFIG'] as const).flatMap((kind) => {
    const { listKey, typeName } = fileKinds[kind];
    const objects = indexByName(current[listKey]);
    const getName = (reference: Json): string => String(reference[`${typeName}Name`]);
    const listNames = (spec: ServiceSpec): string[] => getFileReferences(spec, kind).map(getName);
    return steps.filter(changesService).flatMap(({ id, name, desired }) => {
      const found = live.get(name);
      if (!found || !desired) return [];
      const stored = deployed?.get(name)?.spec;
      return getFileReferences(found.spec, kind).flatMap((reference): Warning[] => {
        const rotated = objects.get(getName(reference));
        if (
          rotated?.labels[rotationLabel] === undefined ||
          removed.has(rotated.id) ||
          listNames(desired).includes(rotated.name)
        )
          return [];
        const replacement = getFileReferences(desired, kind).find(
          (other) => other.File?.Name === reference.File?.Name,
        );
        if (!replacement) return [];
        const existing = objects.get(getName(replacement));
        const isOlder = existing !== undefined && existing.createdAt < rotated.createdAt;
        if (stored ? listNames(stored).includes(rotated.name) : !isOlder) return [];
        const noun = kind.toLowerCase();
        const isExternal =
          existing !== undefined && existing.labels[namespaceLabel] !== found.spec.Labels?.[namespaceLabel];
        const remedy = isExternal
          ? `set "name: ${rotated.name}" for that ${noun} in the stack file`
          : 'deploy a stack file with that value';
        const message = `${name} gets the ${noun} ${getName(replacement)} instead of the rotated ${rotated.name}; if it needs the rotated value, ${remedy}`;
        return [{ code: 'ROTATION_REVERTED', message, target: id }];
      });
    });
  });
};
