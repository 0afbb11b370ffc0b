// Remembers when each finding began, so that a problem is never listed as the result of a later one.
import { type DetectedProblem, getProblemId, type Problem } from './problem.ts';

export type Onsets = {
  /** Returns when a problem began, or null if it is neither listed nor found. */
  findOnsetMs(id: string): number | null;
  /**
   * Whether the finding had no explanation for more than `maxLeadMs` before a cause began.
   * @param maxLeadMs how long the effects of that cause can show before the cause itself does.
   */
  precedes(finding: DetectedProblem, causeOnsetMs: number, maxLeadMs: number): boolean;
  /** The next cause may take over from this one, as when a node that is down is removed. */
  markExplained(finding: DetectedProblem): void;
};

export type OnsetOptions = {
  /** The listed problems, which at first are those of the previous process. */
  open: ReadonlyMap<string, Problem>;
  now: Date;
  /** When this process began to watch. */
  startedAt: Date;
};

type History = { observedAtMs: number; explainedAtMs: number };

const never = Number.NEGATIVE_INFINITY;

export const createOnsetTracker = (): ((
  findings: readonly DetectedProblem[],
  options: OnsetOptions,
) => Onsets) => {
  let histories = new Map<string, History>();

  return (findings, { open, now, startedAt }) => {
    const nowMs = now.getTime();
    const previous = histories;
    histories = new Map();
    const onsetsMs = new Map<string, number>();
    const observe = (id: string, observedAtMs: number, since: Date | null): History => {
      const history = histories.get(id) ?? previous.get(id) ?? { observedAtMs, explainedAtMs: never };
      histories.set(id, history);
      onsetsMs.set(id, Math.min(onsetsMs.get(id) ?? history.observedAtMs, since?.getTime() ?? nowMs));
      return history;
    };
    for (const [id, { since, causedBy, isPlanned }] of open) {
      const history = observe(id, since.getTime(), since);
      if (causedBy || isPlanned) history.explainedAtMs = nowMs;
    }
    for (const finding of findings)
      observe(getProblemId(finding), nowMs, finding.earliestOnset ?? finding.since);

    return {
      findOnsetMs: (id) => onsetsMs.get(id) ?? null,
      precedes: (finding, causeOnsetMs, maxLeadMs) => {
        const id = getProblemId(finding);
        const { observedAtMs = nowMs, explainedAtMs = never } = histories.get(id) ?? {};
        // Most causes are dated by their first observation, and only an observation compares with that. A cause from
        // before the start has a date from Docker or from the previous process.
        const onsetMs = causeOnsetMs < startedAt.getTime() ? (onsetsMs.get(id) ?? nowMs) : observedAtMs;
        return Math.max(onsetMs, explainedAtMs) + maxLeadMs < causeOnsetMs;
      },
      markExplained: (finding) => {
        const history = histories.get(getProblemId(finding));
        if (history) history.explainedAtMs = nowMs;
      },
    };
  };
};
