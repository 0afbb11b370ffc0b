// Decides which changes of a listed problem are worth an event, and when. Queries always return the current problem.
import type { NextStep } from '../../../platform/next-step.ts';
import type { Explanation, Problem } from './problem.ts';

/** A text that lasts less than this describes a moment of a task's start. */
const minSettleMs = 1_000;
const maxSettleMs = 300_000;
/** The step of a note follows the state of nodes, which a maintenance changes for about this long each. */
const noteStepSettleMs = 60_000;
/** After this long without a change of its text, the earlier changes of a problem no longer count. */
const forgetAfterMs = 600_000;
const maxKnownActions = 8;

/** What a step does. Only a step without a command or a mutation has that in its text. */
const toAction = (step: NextStep | undefined): unknown =>
  step && [step.command ?? step.mutation ?? step.text, step.view];

/** A change of `facts` cannot wait. `text` consists of `cause` and `actions`. */
type Keys = { facts: string; actions: string; cause: string; text: string };

const toKeys = (problem: Problem): Keys => {
  const { summary, cause, briefCause, next, alternative, precaution, stackExplanation, ...rest } = problem;
  const { symptomCount: _, ...facts } = rest;
  const ofStack: Partial<Explanation> = stackExplanation ?? {};
  const steps = [next, alternative, precaution, ofStack.next, ofStack.alternative];
  const actions = JSON.stringify(steps.map(toAction));
  const causes = JSON.stringify([summary, cause, briefCause, ofStack.summary, ofStack.cause]);
  const sortedFacts = Object.entries(facts)
    .filter(([, value]) => value !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return { facts: JSON.stringify(sortedFacts), actions, cause: causes, text: causes + actions };
};

type Churn = {
  /** The latest keys, and since when they have had their value. */
  actions: string;
  actionsSinceMs: number;
  text: string;
  textSinceMs: number;
  /** How long a text must last. It doubles with each event, so a text that keeps changing soon gives none. */
  settleMs: number;
  /** The steps that events have had. Any other is news, however often the cause changes beside it. */
  knownActions: Set<string>;
};

export const createUpdateSelector = () => {
  const churns = new Map<string, Churn>();

  const recordChurn = (id: string, published: Keys, { actions, text }: Keys, nowMs: number): Churn => {
    const earlier = churns.get(id);
    const churn =
      earlier && nowMs - earlier.textSinceMs < forgetAfterMs
        ? earlier
        : {
            actions,
            actionsSinceMs: nowMs,
            text,
            textSinceMs: nowMs,
            settleMs: minSettleMs,
            knownActions: new Set<string>(),
          };
    churns.set(id, churn);
    if (churn.actions !== actions) Object.assign(churn, { actions, actionsSinceMs: nowMs });
    if (churn.text !== text) Object.assign(churn, { text, textSinceMs: nowMs });
    if (churn.knownActions.size < maxKnownActions) churn.knownActions.add(published.actions);
    return churn;
  };

  return {
    /**
     * Call it after each refresh, and publish the problem if it returns 0.
     * @returns the milliseconds until an event is due, which are infinite if nothing worth an event has changed.
     */
    getDelayMs: (published: Problem, current: Problem, nowMs: number): number => {
      const [before, after] = [toKeys(published), toKeys(current)];
      if (before.facts !== after.facts) return 0;
      if (before.text === after.text && !churns.has(current.id)) return Number.POSITIVE_INFINITY;
      const churn = recordChurn(current.id, before, after, nowMs);
      if (before.text === after.text) return Number.POSITIVE_INFINITY;
      const { actionsSinceMs, textSinceMs, settleMs, knownActions } = churn;
      const isNewAction = knownActions.size < maxKnownActions && !knownActions.has(after.actions);
      const dueMs =
        current.severity === 'NOTE' && before.cause === after.cause
          ? textSinceMs + Math.max(noteStepSettleMs, settleMs)
          : isNewAction
            ? actionsSinceMs + minSettleMs
            : textSinceMs + settleMs;
      if (dueMs > nowMs) return dueMs - nowMs;
      churn.settleMs = Math.min(maxSettleMs, 2 * settleMs);
      return 0;
    },
    forget: (id: string): void => void churns.delete(id),
  };
};
