// Collects the problems and warnings of a stack. Their number and length are bounded, because they are shown and stored.
import type { Budget } from './limits.ts';
import { type Path, type Place, pathText, type Remark, StackFileError, withoutRepeats } from './value.ts';

const maxProblems = 200;
/** Before repeats are grouped: each of 2,000 services may have the same ten warnings. */
const maxCollectedWarnings = 50_000;
const maxWarnings = 500;
const maxMessageLength = 1_000;
const maxPathLength = 300;

/** Keeps both ends, because a message ends with its advice. */
const shorten = (text: string, maxLength: number): string =>
  text.length <= maxLength ? text : `${text.slice(0, maxLength / 2)}…${text.slice(-maxLength / 2)}`;

const moreWarnings = 'there are more warnings than can be listed';

/** @param warnings the list to which warnings are added */
export const createRemarks = (placeOf: (path: Path) => Place, budget: Budget, warnings: Remark[]) => {
  const problems: Remark[] = [];
  let fatal: StackFileError | null = null;
  const remark = (path: Path, message: string): Remark => ({
    ...placeOf(path),
    path: shorten(pathText(path), maxPathLength),
    message: shorten(message, maxMessageLength),
  });
  return {
    problems,
    /** @throws StackFileError when a limit is exceeded, so that no more work is done */
    tell: (path: Path, message: string): void => {
      const exceeded = budget.exceeded();
      if (exceeded) fatal ??= new StackFileError([remark(path, exceeded.message)]);
      if (problems.length >= maxProblems)
        fatal ??= new StackFileError([...problems, remark(path, `stopped after ${maxProblems} problems`)]);
      if (fatal) throw fatal;
      problems.push(remark(path, message));
    },
    fail: (path: Path, message: string): never => {
      throw new StackFileError([...problems, remark(path, message)]);
    },
    warn: (path: Path, message: string): void => {
      if (warnings.length < maxCollectedWarnings) warnings.push(remark(path, message));
      else if (warnings.length === maxCollectedWarnings) warnings.push(remark(path, moreWarnings));
    },
  };
};

/** Groups repeats, and replaces what is beyond the limit by one warning that says so. */
export const summarizeWarnings = (warnings: readonly Remark[]): Remark[] => {
  const grouped = withoutRepeats(warnings);
  const firstOmitted = grouped[maxWarnings];
  return firstOmitted
    ? [...grouped.slice(0, maxWarnings), { ...firstOmitted, message: moreWarnings }]
    : grouped;
};
