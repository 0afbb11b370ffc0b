// Skep counts the updates that it forces by itself in the millions of `ForceUpdate`, and users count in the ones. Versions
// and rollbacks can then ignore Skep's restarts, as they ignore pins. To Swarm, any other number means a restart.
import type { ServiceSpec } from './service-spec.ts';

const ownRestartStep = 1_000_000;

const getCounter = ({ TaskTemplate }: ServiceSpec): number => TaskTemplate?.ForceUpdate ?? 0;
const getOwnPart = (spec: ServiceSpec): number => getCounter(spec) - (getCounter(spec) % ownRestartStep);

/** Returns the change of the spec that forces an update. */
export const getNextOwnRestart = (spec: ServiceSpec): ServiceSpec => ({
  TaskTemplate: { ForceUpdate: getCounter(spec) + ownRestartStep },
});

export const hasOtherOwnRestarts = (a: ServiceSpec, b: ServiceSpec): boolean =>
  getOwnPart(a) !== getOwnPart(b);

/** Returns `next` with as many of Skep's restarts as `current` has. */
export const carryOverOwnRestarts = (current: ServiceSpec, next: ServiceSpec): ServiceSpec => {
  const difference = getOwnPart(current) - getOwnPart(next);
  return difference === 0
    ? next
    : { ...next, TaskTemplate: { ...next.TaskTemplate, ForceUpdate: getCounter(next) + difference } };
};

export const stripOwnRestarts = (spec: ServiceSpec): ServiceSpec => carryOverOwnRestarts({}, spec);
