// Waits until all that Skep says about the past agrees with what the test did.
import { until } from '../../support/until.ts';
import { createHistoryCheck } from './check-history.ts';
import { createOutageCheck } from './check-outages.ts';
import { pollPauseMs } from './engine-state.ts';
import type { MachineLab } from './lab.ts';
import { requireNone } from './violation.ts';

/** @param refresh reads the engines again before a further attempt, because one can leave by itself. */
export type PastCheck = (refresh?: () => Promise<void>) => Promise<void>;

const timeoutMs = 60_000;

export const createPastCheck = async (lab: MachineLab): Promise<PastCheck> => {
  const [checkHistory, checkOutages] = [await createHistoryCheck(lab), createOutageCheck(lab)];
  return async (refresh) => {
    const agrees = async (): Promise<boolean> => {
      const violations = [...(await checkHistory()), ...(await checkOutages())];
      if (violations.length > 0) await refresh?.();
      requireNone(violations);
      return true;
    };
    await until(agrees, 'the history agrees with what was done', timeoutMs, pollPauseMs);
  };
};
