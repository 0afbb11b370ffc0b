// Finds an operation's temporary changes by their labels and removes them, so that this also works after a restart.
import {
  listTemporaryChanges,
  type TemporaryChange,
  toTemporaryLabel,
} from '../../../../shared/temporary-changes.ts';
import type { Run } from '../../../operations/action.ts';
import { waitFor } from '../../../operations/wait.ts';
import { createConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import { catchFailure, Failure, toFailureInfo } from '../../../platform/failure.ts';
import type { ServicesDeps } from '../deps.ts';
import type { Service } from '../swarm-service.ts';
import { removeTemporary } from './write-temporary.ts';

export type LeftoverChange = { service: Service; change: TemporaryChange; failure: Failure };

/** Long enough for an election, or for a manager's agent to restart. */
const readTimeoutMs = 120_000;
const maxConcurrentServices = 8;

/** Repeats a read while it fails for a transient reason. */
export const retryRead = async <T>(run: Run, read: () => Promise<T>): Promise<T> => {
  let failure: Failure | undefined;
  const poll = async (): Promise<{ value: T } | null> => {
    const value = await read().catch(catchFailure);
    if (!(value instanceof Failure)) return { value };
    if (!toFailureInfo(value).retryable) throw value;
    failure = value;
    return null;
  };
  const result = await waitFor(run, poll, { timeoutMs: readTimeoutMs, intervalMs: 500 });
  if (!result) throw failure;
  return result.value;
};

export const warnOfLeftover = (
  run: Run,
  { id, name }: Service,
  change: TemporaryChange,
  reason: string,
): void =>
  run.warn({
    code: 'TEMPORARY_CHANGE_LEFT',
    message: `${name} keeps a temporary ${change.kind === 'REPLICA' ? 'replica' : 'constraint'}, which Skep removes as soon as it can: ${reason}`,
    target: id,
  });

/**
 * Removes the matching changes of this operation. Those that cannot be removed become warnings and are returned.
 * @throws Failure if the services cannot be read.
 */
export const removeAllTemporary = async (
  deps: ServicesDeps,
  run: Run,
  clusterId: string,
  matches: (change: TemporaryChange, service: Service) => boolean = () => true,
): Promise<LeftoverChange[]> => {
  const services = await retryRead(run, () => deps.services.all(clusterId));
  const limit = createConcurrencyLimit(maxConcurrentServices);
  const leftovers: LeftoverChange[] = [];
  const removeFromService = async (service: Service): Promise<void> => {
    // The previous spec still has a change if the server stopped between the two writes of its removal.
    const changes = [service.previous?.labels, service.labels]
      .flatMap(listTemporaryChanges)
      .filter((change) => change.operationId === run.operation.id && matches(change, service));
    for (const change of new Map(changes.map((found) => [toTemporaryLabel(found), found])).values()) {
      const write = { clusterId, serviceId: service.id, change };
      const failure = await limit(() => removeTemporary(deps, run, write)).catch(catchFailure);
      if (!failure) continue;
      warnOfLeftover(run, service, change, failure.message);
      leftovers.push({ service, change, failure });
    }
  };
  await Promise.all(services.map(removeFromService));
  return leftovers;
};
