// Runs joinHosts for the hosts that wait for their install command, and tries again after a failure. What is left to do is
// stored with each host, so a restart loses only the delays.

import { isDeepStrictEqual } from 'node:util';
import { groupBy } from '../../../../shared/group-by.ts';
import { computeRetryDelayMs } from '../../../../shared/retry-delay.ts';
import { hasUnfinishedJoin, updateAutoJoin } from '../../../hosts/auto-join.ts';
import type { Host } from '../../../hosts/host.ts';
import { type JoinLine, type JoinLines, toLineRequester } from '../../../hosts/join-lines.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { Operations } from '../../../operations/operations.ts';
import { createLoop } from '../../../platform/loop.ts';
import type { Platform } from '../../../platform/platform.ts';
import { isInstallLine } from '../../../swarm/membership/join/join-plan.ts';
import { type DecisionDeps, decideNextStep } from './decide.ts';

type Deps = DecisionDeps & Pick<Platform, 'clock' | 'log'> & { joinLines: JoinLines };

/** Hosts that boot together share an operation, and with it the validation and the reads of the cluster. */
const maxBatchSize = 50;
const maxOperationsPerRun = 10;
const retryDelays = { firstMs: 5_000, maxMs: 300_000 };

const toInput = ({ clusterId, labels, availability }: JoinLine, hosts: readonly Host[]) => ({
  cluster: clusterId,
  hosts: hosts.map(({ id }) => ({ host: id, labels })),
  role: 'WORKER',
  availability: hosts.some(({ autoJoin }) => autoJoin?.isDrained) ? 'DRAIN' : availability,
  waitSeconds: 120,
});

/** @returns a function that stops the loop. */
export const startAutoJoin = (deps: Deps, operations: Operations): (() => Promise<unknown>) => {
  const { hosts, joinLines, clock, log } = deps;
  const loop = createLoop({
    intervalMs: 1_000,
    minIntervalMs: 100,
    onError: (error) => log.error({ err: error }, 'automatic joins could not be started'),
    clock,
  });
  const unfinishedIds = new Set(hosts.list().flatMap((host) => (hasUnfinishedJoin(host) ? [host.id] : [])));
  const attempts = new Map<string, Promise<void>>();
  /** When each host that was part of a failed attempt is tried again. It is then tried alone. */
  const retryTimes = new Map<string, number>();

  const forget = (hostId: string): void => {
    unfinishedIds.delete(hostId);
    retryTimes.delete(hostId);
  };
  hosts.onRemove(forget);
  hosts.onChange((host) => {
    if (!hasUnfinishedJoin(host)) return forget(host.id);
    unfinishedIds.add(host.id);
    loop.wake();
  });

  const scheduleRetry = (hostId: string, failures: number): void =>
    void retryTimes.set(hostId, clock.monotonicMs() + computeRetryDelayMs(retryDelays, failures));

  const recordOutcome = async (hostId: string, operation: Operation, batchSize: number): Promise<void> => {
    const host = hosts.find(hostId);
    if (!host?.autoJoin || !hasUnfinishedJoin(host)) return;
    const { state, failures } = host.autoJoin;
    // One host can be the reason for the refusal of all.
    if (operation.state === 'REFUSED' && batchSize > 1) return void retryTimes.set(hostId, 0);
    scheduleRetry(hostId, failures);
    if (state === 'HELD') return updateAutoJoin(hosts, hostId, { failures: failures + 1 });
    const target = operation.targets.find(({ id }) => id === hostId);
    const failure = target?.failure ?? operation.failure;
    if (!failure || failure.code === 'CANCELLED' || target?.state === 'SKIPPED') {
      const cause = { code: 'CANCELLED', message: 'the join was cancelled' };
      return updateAutoJoin(hosts, hostId, { state: 'FAILED', cause });
    }
    const cause = { code: failure.code, message: failure.message, operationId: operation.id };
    return updateAutoJoin(hosts, hostId, { failures: failures + 1, cause });
  };

  const attempt = async (line: JoinLine, batch: readonly Host[]): Promise<void> => {
    const requester = toLineRequester(line);
    const { operation: started } = await operations.perform(requester, 'joinHosts', toInput(line, batch));
    await operations.waitForRequest(requester.requestId);
    if (loop.signal.aborted) return;
    const operation = (await operations.find(started.id)) ?? started;
    if (!operation.endedAt) throw new Error(`the outcome of operation ${operation.id} was not stored`);
    await Promise.all(batch.map(({ id }) => recordOutcome(id, operation, batch.length)));
  };

  const startAttempt = (line: JoinLine, batch: readonly Host[]): void => {
    const running = attempt(line, batch)
      .catch((error: unknown) => {
        if (loop.signal.aborted) return;
        log.warn({ err: error, enrolment: line.id }, 'an automatic join could not be run');
        for (const { id } of batch) if (unfinishedIds.has(id)) scheduleRetry(id, 1);
      })
      .finally(() => {
        for (const { id } of batch) attempts.delete(id);
        loop.wake();
      });
    for (const { id } of batch) attempts.set(id, running);
  };

  /** Includes the operations that an earlier process left open. */
  const listBusyIds = (): Set<string | null> =>
    new Set([
      ...attempts.keys(),
      ...operations
        .listOpen()
        .flatMap(({ actor, targets }) => (isInstallLine(actor) ? targets.map(({ id }) => id) : [])),
    ]);

  loop.start(async () => {
    if (unfinishedIds.size === 0) return 60_000;
    const busyIds = listBusyIds();
    const due: { host: Host; line: JoinLine }[] = [];
    const writes: Promise<void>[] = [];
    for (const id of unfinishedIds) {
      const host = hosts.find(id);
      const line = host && joinLines.findByHost(host);
      if (!host?.autoJoin || !line || busyIds.has(id)) continue;
      const { state, cause } = host.autoJoin;
      const decision = decideNextStep(deps, line, host, host.autoJoin);
      if (decision === 'ATTEMPT') {
        if ((retryTimes.get(id) ?? 0) <= clock.monotonicMs()) due.push({ host, line });
      } else if (decision && !isDeepStrictEqual(decision, { state, cause }))
        writes.push(updateAutoJoin(hosts, id, decision));
    }
    const groups = groupBy(due, ({ host, line }) =>
      retryTimes.has(host.id) || host.autoJoin?.isDrained ? host.id : line.id,
    );
    const batches = [...groups.values()].slice(0, maxOperationsPerRun);
    for (const batch of batches) {
      const selected = batch.slice(0, maxBatchSize);
      if (selected[0])
        startAttempt(
          selected[0].line,
          selected.map(({ host }) => host),
        );
    }
    await Promise.all(writes);
    return due.length > 0 ? 0 : undefined;
  });

  return () => Promise.all([loop.stop(), ...attempts.values()]);
};
