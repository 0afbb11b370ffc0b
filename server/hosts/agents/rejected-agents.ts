// Agents that were turned away though their secret or key was good, as on copied machines: only their own logs told of it.
import type { Clock } from '../../../shared/clock.ts';
import { Failure, type FailureCode } from '../../platform/failure.ts';

export type RejectedAgent = {
  code: FailureCode;
  hostname: string;
  sourceAddress: string | null;
  engineId: string | null;
  message: string;
  /** What to do on that machine. */
  remedy: string;
  at: Date;
};

type Machine = Pick<RejectedAgent, 'hostname' | 'sourceAddress' | 'engineId'>;

export type RejectedAgents = ReturnType<typeof createRejectedAgents>;

const remedies: Partial<Record<FailureCode, string>> = {
  KEY_KNOWN: 'if this machine is a copy, stop its agent, empty its state folder and enrol it again',
};

const remedyOf = ({ code, hint }: Failure): string | null | undefined =>
  code === 'OTHER_SERVER' || code === 'ENGINE_CLAIMED' ? hint : remedies[code];

const keptMs = 24 * 3_600_000;
const most = 100;

export const createRejectedAgents = (clock: Clock) => {
  const kept = new Map<string, RejectedAgent>();
  const keyOf = ({ hostname, sourceAddress }: Machine): string => `${sourceAddress} ${hostname}`;
  const listeners: (() => void)[] = [];
  const notify = (): void => {
    for (const listener of listeners) listener();
  };
  return {
    onChange: (listener: () => void): void => void listeners.push(listener),
    /** Passes the error on; keeps it when a person has to do something about that machine. */
    note: (machine: Machine, error: unknown): never => {
      const remedy = error instanceof Failure ? remedyOf(error) : null;
      if (error instanceof Failure && remedy) {
        const key = keyOf(machine);
        kept.delete(key);
        kept.set(key, { ...machine, code: error.code, message: error.message, remedy, at: clock.now() });
        const [oldest] = kept.keys();
        if (kept.size > most && oldest !== undefined) kept.delete(oldest);
        notify();
      }
      throw error;
    },
    /** It was let in. */
    forget: (machine: Machine): void => {
      if (kept.delete(keyOf(machine))) notify();
    },
    /** Of the last day, the newest first. */
    list: (): RejectedAgent[] =>
      [...kept.values()].filter(({ at }) => clock.now().getTime() - at.getTime() < keptMs).reverse(),
  };
};
