// The results of release checks, in a file with one JSON line for each. It is only appended to, so checkouts can share it.
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Fingerprint } from './fingerprint.ts';

export type Outcome = {
  state: 'passed' | 'failed' | 'skipped';
  durationMs: number;
  skippedTests?: number;
  error?: string;
};

export type CheckResult = Outcome & Fingerprint & { id: string; endedAt: string };

export const readResults = (path: string): CheckResult[] =>
  (existsSync(path) ? readFileSync(path, 'utf8') : '').split('\n').flatMap((line) => {
    try {
      return [JSON.parse(line) as CheckResult];
    } catch {
      // The line is empty, or a killed run did not finish it.
      return [];
    }
  });

export const appendResult = (path: string, result: CheckResult): void => {
  mkdirSync(dirname(path), { recursive: true });
  // The line break comes first, so that an unfinished line cannot damage this one.
  appendFileSync(path, `\n${JSON.stringify(result)}`);
};

/** Decides the state of a test file. A file has passed only if one of its tests has. */
export const toFileState = (moduleState: string, testStates: readonly string[]): Outcome['state'] => {
  const hasEnded = (state: string): boolean => state === 'passed' || state === 'skipped';
  if (![moduleState, ...testStates].every(hasEnded)) return 'failed';
  return testStates.includes('passed') ? 'passed' : 'skipped';
};
