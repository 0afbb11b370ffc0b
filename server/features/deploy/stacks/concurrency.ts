// Bounds the commands and reads that one operation on a stack has open at a time.
import { createConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import type { LimitedChanges } from '../../../swarm/clusters/managers/change-through-manager.ts';
import type { StacksDeps } from './plan/checks.ts';

/** A command times out after a minute, also in an agent's queue, so thousands must not be sent at once. */
const maxOpenCommands = 64;
/** Each read is a connection to the engine, whose socket refuses thousands at once. */
const maxOpenReads = 64;

export const withConcurrencyLimits = <Deps extends Pick<StacksDeps, 'services'>>(
  deps: Deps,
): Deps & LimitedChanges => {
  const limitReads = createConcurrencyLimit(maxOpenReads);
  const { services } = deps;
  return {
    ...deps,
    services: { ...services, one: (...args) => limitReads(() => services.one(...args)) },
    limitChanges: createConcurrencyLimit(maxOpenCommands),
  };
};
