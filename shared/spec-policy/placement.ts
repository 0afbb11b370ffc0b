// Every spec that Skep writes has a Placement. SwarmKit dereferences it without a check when a task differs from its
// service in nothing else, which crashes every manager in turn: https://github.com/moby/swarmkit/issues/2947
import { isDeepStrictEqual } from 'node:util';
import { getAtPath, type Json } from '../json.ts';

export function hasPlacement(spec: Json): boolean {
  return getAtPath(spec, 'TaskTemplate.Placement') != null;
}

export function withPlacement(spec: Json): Json {
  return hasPlacement(spec) ? spec : replacePlacement(spec);
}

/** Whether the tasks of two specs differ in their placement at most. */
export function differsOnlyInPlacement(a: Json, b: Json): boolean {
  return isDeepStrictEqual(replacePlacement(a).TaskTemplate, replacePlacement(b).TaskTemplate);
}

/**
 * Whether an empty Placement must be written on its own before `next`. Otherwise the spec without one would become
 * Docker's PreviousSpec, to which `docker service rollback` or a failed update could return. Jobs are exempt: each write
 * runs them again, and SwarmKit does not compare their tasks.
 */
export function needsPlacementFirst(stored: Json, next: Json): boolean {
  const isJob = (getAtPath(stored, 'Mode.ReplicatedJob') ?? getAtPath(stored, 'Mode.GlobalJob')) != null;
  if (hasPlacement(stored) || isJob) return false;
  const constraints = getAtPath(next, 'TaskTemplate.Placement.Constraints');
  return (Array.isArray(constraints) && constraints.length > 0) || differsOnlyInPlacement(stored, next);
}

function replacePlacement(spec: Json): Json {
  return { ...spec, TaskTemplate: { ...Object(spec.TaskTemplate), Placement: {} } };
}
