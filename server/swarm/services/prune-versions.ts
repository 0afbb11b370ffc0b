// Periodically deletes the versions of removed stacks and services.
import type { Platform } from '../../platform/platform.ts';
import { getStackName } from '../clusters/object-rules/stack-scope.ts';
import { pruneRemovedSubjects } from '../versions/prune-removed.ts';
import type { SwarmState } from './state.ts';

const intervalMs = 3_600_000;

/** @returns a function that stops it. */
export const startVersionPruning = ({
  state,
  ...deps
}: Pick<Platform, 'db' | 'clock' | 'log'> & { state: SwarmState }): (() => void) => {
  const lastPrunedMs = new Map<string, number>();
  // The state of a cluster changes whenever something is created or removed, and first when it has been read.
  return state.onChange((clusterId) => {
    const nowMs = deps.clock.monotonicMs();
    if (!state.readAt(clusterId).services || nowMs - (lastPrunedMs.get(clusterId) ?? -Infinity) < intervalMs)
      return;
    lastPrunedMs.set(clusterId, nowMs);
    const services = state.services(clusterId);
    const existing = new Set(
      services.flatMap((service) => [`SERVICE ${service.name}`, `STACK ${getStackName(service) ?? ''}`]),
    );
    pruneRemovedSubjects(deps, clusterId, (kind, name) => existing.has(`${kind} ${name}`)).catch((err) =>
      deps.log.warn({ err, clusterId }, 'versions of removed stacks and services were not deleted'),
    );
  });
};
