// Sends a change through one of a cluster's managers. This is the only place that does so, and that decides
// when a command is retried.
import type { CommandName, NamedCommand } from '../../../../protocol/commands.ts';
import { type Completion, toCommandFailure } from '../../../hosts/agents/command-result.ts';
import type { Expectation } from '../../../hosts/agents/expectations.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Run } from '../../../operations/action.ts';
import type { ConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import { Failure } from '../../../platform/failure.ts';
import { expectObjects } from '../changes/object-expectations.ts';
import { requireCluster } from '../find.ts';
import type { ManagerDeps } from './query-manager.ts';
import { findSuitableManagers } from './suitable-managers.ts';

/**
 * These errors are transient or specific to one manager, and nothing was written, so a retry may succeed. A
 * command that may have been written has the outcome UNKNOWN and is never retried.
 */
const retryableCodes: ReadonlySet<string> = new Set([
  'NOT_MANAGER',
  'NOT_IN_SWARM',
  'ENGINE_UNREACHABLE',
  'NO_LEADER',
  'OUT_OF_SEQUENCE',
  'NOT_IN_RAFT_YET',
  'EXPIRED',
  'AUDIT_UNAVAILABLE',
  'HOST_OFFLINE',
  'CLUSTER_UNREACHABLE',
  'SWARM_LOCKED',
  'NO_SUITABLE_MANAGER',
]);
const retryTimeoutMs = 40_000;
const retryIntervalMs = 500;
/** Engines normally respond in milliseconds, so a slower response is reported with its likely causes. */
const slowResponseMs = 2_000;
const slowCauses =
  'the first write after going from one manager to two can take a minute or more on Engine 20.10, and writes wait while a leader is elected';

const cutOffNotice =
  'no manager responds through an agent; check the network of the server, and the managers';

export type ManagerChange<Name extends CommandName> = {
  /** Identifies the command within its operation. It must be the same when the operation runs again. */
  step: string;
  body: NamedCommand<Name>;
  /** The changes that the watcher will observe. Not needed for services, networks, secrets and configs. */
  expectations?: readonly Expectation[];
  /** Entries that the agent must allow in addition to the command. */
  needs?: readonly string[];
};

/** Numbers the commands that were sent, so that their results can be found by name after a restart. */
const toAttemptName = (step: string, sent: number): string =>
  sent === 0 ? step : `${step.replace(/:1$/, '')}:${sent + 1}`;

const sendUntilAccepted = async <Name extends CommandName>(
  { clusters, managers, commands }: ManagerDeps,
  run: Run,
  clusterId: string,
  { step, body, needs = [], expectations = expectObjects(clusterId, body) }: ManagerChange<Name>,
  setDetail: (detail: string) => void,
): Promise<Completion<Name>> => {
  const startedMs = run.clock.monotonicMs();
  const deadlineMs = startedMs + run.clock.workTimeoutMs(retryTimeoutMs);
  let sent = 0;
  for (let attempt = 0; ; attempt += 1) {
    const hostId = (): string => {
      const suitable = findSuitableManagers(managers, requireCluster(clusters, clusterId), [
        body.kind,
        ...needs,
      ]);
      const preferred = suitable.filter((host) => !managers.isAvoided(host));
      const hosts = preferred.length > 0 ? preferred : suitable;
      return (hosts[attempt % hosts.length] as Host).id;
    };
    let failure: Failure;
    let notice = '';
    const updateSlowNotice = (): void => {
      const cluster = clusters.find(clusterId);
      const isCutOff = cluster !== null && managers.listConnected(cluster).length === 0;
      const next = isCutOff ? cutOffNotice : `the engine has not answered yet; ${slowCauses}`;
      if (next !== notice) setDetail(next);
      notice = next;
      if (!isCutOff) cancelSlowNotice = run.clock.after(slowResponseMs, updateSlowNotice);
    };
    let cancelSlowNotice = run.clock.after(slowResponseMs, updateSlowNotice);
    try {
      const result = await commands.execute({
        run,
        hostId,
        step: toAttemptName(step, sent),
        body,
        expectations,
      });
      sent += 1;
      if (result.outcome === 'DONE' || result.outcome === 'UNKNOWN') {
        run.setUnknown(result.outcome === 'UNKNOWN');
        const tookMs = run.clock.monotonicMs() - startedMs;
        if (notice === cutOffNotice) setDetail('the connection to the agent was interrupted');
        else if (tookMs > slowResponseMs)
          setDetail(`the engine took ${Math.round(tookMs / 1_000)} seconds to answer; ${slowCauses}`);
        return result;
      }
      failure = toCommandFailure(result);
    } catch (error) {
      // Nothing was sent.
      if (!(error instanceof Failure)) throw error;
      failure = error;
    } finally {
      cancelSlowNotice();
    }
    if (!retryableCodes.has(failure.code) || run.clock.monotonicMs() > deadlineMs) throw failure;
    setDetail(`sent again: ${failure.message}`);
    await run.clock.delay(retryIntervalMs, run.signal);
    run.signal.throwIfAborted();
  }
};

/** An operation with many targets sets this, so that its changes wait here instead of in the agent's queue. */
export type LimitedChanges = { limitChanges?: ConcurrencyLimit };

/**
 * Retries until a manager accepts the command or rejects it permanently.
 * @returns DONE, or UNKNOWN if only a read can determine whether it took effect.
 * @throws Failure from the engine, the agent, or the selection of a manager.
 */
export const changeThroughManager = <Name extends CommandName>(
  deps: ManagerDeps & LimitedChanges,
  run: Run,
  clusterId: string,
  change: ManagerChange<Name>,
  setDetail: (detail: string) => void = () => {},
): Promise<Completion<Name>> => {
  const send = async (): Promise<Completion<Name>> => {
    run.signal.throwIfAborted();
    return sendUntilAccepted(deps, run, clusterId, change, setDetail);
  };
  return deps.limitChanges ? deps.limitChanges(send) : send();
};
