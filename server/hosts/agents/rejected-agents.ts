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
  /** It is the old machine of a host that was replaced. */
  isReplaced?: true;
  at: Date;
};

type Machine = Pick<RejectedAgent, 'hostname' | 'sourceAddress' | 'engineId'>;

export type RejectedAgents = ReturnType<typeof createRejectedAgents>;

const remedies: Partial<Record<FailureCode, string>> = {
  KEY_KNOWN: 'if this machine is a clone, stop its agent, empty its state folder and enrol it again',
};

const getRemedy = ({ code, hint }: Failure): string | null | undefined =>
  code === 'OTHER_SERVER' || code === 'ENGINE_CLAIMED' ? hint : remedies[code];

const retentionMs = 24 * 3_600_000;
/** Such an agent tries every ten seconds, and nothing but its silence shows that its machine was dealt with. */
const replacedRetentionMs = 60_000;
const maxEntries = 100;

export const createRejectedAgents = (clock: Clock) => {
  const entries = new Map<string, RejectedAgent>();
  const toKey = ({ hostname, sourceAddress }: Machine): string => `${sourceAddress} ${hostname}`;
  const listeners: (() => void)[] = [];
  const notify = (): void => {
    for (const listener of listeners) listener();
  };
  const record = (
    machine: Machine,
    { code, message }: Failure,
    details: Pick<RejectedAgent, 'remedy' | 'isReplaced'>,
  ): void => {
    const key = toKey(machine);
    entries.delete(key);
    entries.set(key, { ...machine, ...details, code, message, at: clock.now() });
    const [oldest] = entries.keys();
    if (entries.size > maxEntries && oldest !== undefined) entries.delete(oldest);
    notify();
  };
  const isRecent = ({ at, isReplaced }: RejectedAgent): boolean =>
    clock.now().getTime() - at.getTime() < (isReplaced ? replacedRetentionMs : retentionMs);
  return {
    onChange: (listener: () => void): void => void listeners.push(listener),
    /** Rethrows the error, and records it if an operator must fix something on that machine. */
    recordAndRethrow: (machine: Machine, error: unknown): never => {
      const remedy = error instanceof Failure ? getRemedy(error) : null;
      if (error instanceof Failure && remedy) record(machine, error, { remedy });
      throw error;
    },
    recordReplaced: (machine: Machine, failure: Failure): void =>
      record(machine, failure, { remedy: failure.hint ?? '', isReplaced: true }),
    /** Removes a machine after it was admitted. */
    forget: (machine: Machine): void => {
      if (entries.delete(toKey(machine))) notify();
    },
    /** Lists the recent rejections, newest first. */
    list: (): RejectedAgent[] => [...entries.values()].filter(isRecent).reverse(),
  };
};
