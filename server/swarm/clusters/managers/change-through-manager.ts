// The one way to change something through a manager of a cluster, and the one rule for when a command is sent again.
import type { CommandName, NamedCommand } from '../../../../protocol/commands.ts';
import { type Completion, type Expectation, failureOf } from '../../../hosts/agents/commands.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Run } from '../../../operations/action.ts';
import type { ConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import { Failure } from '../../../platform/failure.ts';
import { expectObjects } from '../changes/object-expectations.ts';
import { requireCluster } from '../find.ts';
import type { ManagerDeps } from './query-manager.ts';
import { suitableManagers } from './suitable-managers.ts';

/**
 * Said by one manager, or for a moment, and nothing was written: another manager, or a second later, may do it. Whatever
 * may have been written is UNKNOWN, and never sent again.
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
const retryForMs = 40_000;
const retryEveryMs = 500;
/** Engines answer in milliseconds; what is slower than this has a reason. */
const slowAnswerMs = 2_000;
const slowCauses =
  'the first write after going from one manager to two takes up to 7 seconds, and writes wait while a leader is elected';

export type ManagerChange<Name extends CommandName> = {
  /** Names the command within its operation: the same in the next run. */
  step: string;
  body: NamedCommand<Name>;
  /** What the watcher will see of it, where that is no service, network, secret or config. */
  expectations?: readonly Expectation[];
  /** What the agent has to allow beside the command. */
  needs?: readonly string[];
};

/** Counts what was sent: after a restart the same names find what became of it. */
const nameOf = (step: string, sent: number): string =>
  sent === 0 ? step : `${step.replace(/:1$/, '')}:${sent + 1}`;

const sendUntilAccepted = async <Name extends CommandName>(
  { clusters, managers, commands }: ManagerDeps,
  run: Run,
  clusterId: string,
  { step, body, needs = [], expectations = expectObjects(clusterId, body) }: ManagerChange<Name>,
  tell: (detail: string) => void,
): Promise<Completion<Name>> => {
  const began = run.clock.monotonicMs();
  const until = began + run.clock.workTimeoutMs(retryForMs);
  let sent = 0;
  for (let tried = 0; ; tried += 1) {
    const hostId = (): string => {
      const able = suitableManagers(managers, requireCluster(clusters, clusterId), [body.kind, ...needs]);
      const free = able.filter((host) => !managers.isAvoided(host));
      const hosts = free.length > 0 ? free : able;
      return (hosts[tried % hosts.length] as Host).id;
    };
    let failure: Failure;
    const answered = run.clock.after(slowAnswerMs, () =>
      tell(`the engine has not answered yet; ${slowCauses}`),
    );
    try {
      const result = await commands.carryOut({ run, hostId, step: nameOf(step, sent), body, expectations });
      sent += 1;
      if (result.outcome === 'DONE' || result.outcome === 'UNKNOWN') {
        run.setUnknown(result.outcome === 'UNKNOWN');
        const tookMs = run.clock.monotonicMs() - began;
        if (tookMs > slowAnswerMs)
          tell(`the engine took ${Math.round(tookMs / 1_000)} seconds to answer; ${slowCauses}`);
        return result;
      }
      failure = failureOf(result);
    } catch (error) {
      // Nothing was sent.
      if (!(error instanceof Failure)) throw error;
      failure = error;
    } finally {
      answered();
    }
    if (!retryableCodes.has(failure.code) || run.clock.monotonicMs() > until) throw failure;
    tell(`sent again: ${failure.message}`);
    await run.clock.delay(retryEveryMs, run.signal);
    run.signal.throwIfAborted();
  }
};

/** An operation with many targets sets this, so that its changes wait here instead of in the agent's queue. */
export type LimitedChanges = { limitChanges?: ConcurrencyLimit };

/**
 * Sends it until a manager has taken it, or has refused it for good.
 * @returns DONE, or UNKNOWN: whether it took effect is not known, so only a read can tell.
 * @throws Failure what the engine or the agent refused it with, and those of `suitableManagers`.
 */
export const changeThroughManager = <Name extends CommandName>(
  deps: ManagerDeps & LimitedChanges,
  run: Run,
  clusterId: string,
  change: ManagerChange<Name>,
  tell: (detail: string) => void = () => {},
): Promise<Completion<Name>> => {
  const send = async (): Promise<Completion<Name>> => {
    run.signal.throwIfAborted();
    return sendUntilAccepted(deps, run, clusterId, change, tell);
  };
  return deps.limitChanges ? deps.limitChanges(send) : send();
};
