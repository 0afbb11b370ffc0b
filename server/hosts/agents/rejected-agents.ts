// Tracks agents that were rejected despite a valid secret or key, such as on copied machines. Otherwise only
// their own logs would show it.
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

const getRemedy = ({ code, hint }: Failure): string | null | undefined =>
  code === 'OTHER_SERVER' || code === 'ENGINE_CLAIMED' ? hint : remedies[code];

const retentionMs = 24 * 3_600_000;
const maxEntries = 100;

export const createRejectedAgents = (clock: Clock) => {
  const entries = new Map<string, RejectedAgent>();
  const toKey = ({ hostname, sourceAddress }: Machine): string => `${sourceAddress} ${hostname}`;
  const listeners: (() => void)[] = [];
  const notify = (): void => {
    for (const listener of listeners) listener();
  };
  return {
    onChange: (listener: () => void): void => void listeners.push(listener),
    /** Rethrows the error, and records it if an operator must fix something on that machine. */
    recordAndRethrow: (machine: Machine, error: unknown): never => {
      const remedy = error instanceof Failure ? getRemedy(error) : null;
      if (error instanceof Failure && remedy) {
        const key = toKey(machine);
        entries.delete(key);
        entries.set(key, { ...machine, code: error.code, message: error.message, remedy, at: clock.now() });
        const [oldest] = entries.keys();
        if (entries.size > maxEntries && oldest !== undefined) entries.delete(oldest);
        notify();
      }
      throw error;
    },
    /** Removes a machine after it was admitted. */
    forget: (machine: Machine): void => {
      if (entries.delete(toKey(machine))) notify();
    },
    /** Lists the rejections of the last 24 hours, newest first. */
    list: (): RejectedAgent[] =>
      [...entries.values()].filter(({ at }) => clock.now().getTime() - at.getTime() < retentionMs).reverse(),
  };
};
