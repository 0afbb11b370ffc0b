// Starts the operations of install commands on their ephemeral hosts in the background, and spaces out their retries.

import type { Clock } from '../../../../shared/clock.ts';
import { computeRetryDelayMs } from '../../../../shared/retry-delay.ts';
import { toLineRequester } from '../../../hosts/join-lines.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { ActionName } from '../../../operations/mutation.ts';
import type { Operations } from '../../../operations/operations.ts';
import { Failure } from '../../../platform/failure.ts';
import type { Log } from '../../../platform/log.ts';
import type { EphemeralHost } from './absence.ts';

/** Each reads the whole cluster, so more would only delay other callers. */
const maxConcurrent = 8;
const retryDelays = { firstMs: 15_000, maxMs: 3_600_000 };

export type ActionFailures = { count: number; message: string; retryAtMs: number };

/** @param onSuccess is called when there is room for the next operation. */
export const createLineActions = (
  { hosts, clock, log }: { hosts: Hosts; clock: Clock; log: Log },
  onSuccess: () => void,
) => {
  /** Both by host id. */
  const running = new Set<string>();
  const failures = new Map<string, ActionFailures>();
  hosts.onRemove((id) => failures.delete(id));
  hosts.onChange((host, before) => host.status !== before?.status && failures.delete(host.id));

  const recordFailure = (hostId: string, message: string): void => {
    const count = (failures.get(hostId)?.count ?? 0) + 1;
    const retryAtMs = clock.monotonicMs() + computeRetryDelayMs(retryDelays, count - 1);
    if (hosts.find(hostId)) failures.set(hostId, { count, message, retryAtMs });
  };

  return {
    findFailures: (hostId: string): ActionFailures | null => failures.get(hostId) ?? null,
    /** Does nothing while the host has an operation, or waits for a retry. */
    start: (operations: Operations, { host, line }: EphemeralHost, name: ActionName, input: object): void => {
      const { id } = host;
      if (running.size >= maxConcurrent || running.has(id)) return;
      if (clock.monotonicMs() < (failures.get(id)?.retryAtMs ?? 0)) return;
      if (operations.listOpen().some(({ locks }) => locks.includes(`host:${id}`))) return;
      running.add(id);
      void operations
        .perform(toLineRequester(line), name, { ...input, waitSeconds: 120 })
        .then(({ operation: { state, failure } }) => {
          if (state === 'SUCCEEDED') onSuccess();
          else if (failure) recordFailure(id, failure.message);
        })
        .catch((err: unknown) => {
          if (!(err instanceof Failure)) log.warn({ err, host: id }, `${name} could not be started`);
          recordFailure(id, err instanceof Failure ? err.message : 'an internal error');
        })
        .finally(() => running.delete(id));
    },
  };
};
