// Collects the problems and warnings of a stack. Their number and length are bounded, because they are shown and stored.
import type { Budget } from './limits.ts';
import {
  type Diagnostic,
  formatPath,
  groupDuplicates,
  type Path,
  type SourceLocation,
  StackFileError,
} from './value.ts';

const maxProblems = 200;
/** The limit before duplicates are grouped: each of 2,000 services may have the same ten warnings. */
const maxCollectedWarnings = 50_000;
const maxWarnings = 500;
const maxMessageLength = 1_000;
const maxPathLength = 300;

/** Keeps both ends, because a message ends with its advice. */
const shorten = (text: string, maxLength: number): string =>
  text.length <= maxLength ? text : `${text.slice(0, maxLength / 2)}…${text.slice(-maxLength / 2)}`;

const moreWarningsMessage = 'there are more warnings than can be listed';

/** @param warnings the list to which warnings are added */
export const createDiagnostics = (
  locate: (path: Path) => SourceLocation,
  budget: Budget,
  warnings: Diagnostic[],
) => {
  const problems: Diagnostic[] = [];
  let fatal: StackFileError | null = null;
  const toDiagnostic = (path: Path, message: string): Diagnostic => ({
    ...locate(path),
    path: shorten(formatPath(path), maxPathLength),
    message: shorten(message, maxMessageLength),
  });
  return {
    problems,
    /** @throws StackFileError when a limit is exceeded, so that no more work is done */
    report: (path: Path, message: string): void => {
      const exceeded = budget.exceeded();
      if (exceeded) fatal ??= new StackFileError([toDiagnostic(path, exceeded.message)]);
      if (problems.length >= maxProblems)
        fatal ??= new StackFileError([
          ...problems,
          toDiagnostic(path, `stopped after ${maxProblems} problems`),
        ]);
      if (fatal) throw fatal;
      problems.push(toDiagnostic(path, message));
    },
    fail: (path: Path, message: string): never => {
      throw new StackFileError([...problems, toDiagnostic(path, message)]);
    },
    warn: (path: Path, message: string): void => {
      if (warnings.length < maxCollectedWarnings) warnings.push(toDiagnostic(path, message));
      else if (warnings.length === maxCollectedWarnings)
        warnings.push(toDiagnostic(path, moreWarningsMessage));
    },
  };
};

/** Groups duplicates, and replaces the warnings beyond the limit with a single notice. */
export const summarizeWarnings = (warnings: readonly Diagnostic[]): Diagnostic[] => {
  const grouped = groupDuplicates(warnings);
  const firstOmitted = grouped[maxWarnings];
  return firstOmitted
    ? [...grouped.slice(0, maxWarnings), { ...firstOmitted, message: moreWarningsMessage }]
    : grouped;
};
