// Narrows the release check to the suites and files on its command line, and finds settings that would falsify it.
import { type Check, releaseSuites } from './plan.ts';

export type Selection = {
  suites: readonly string[];
  /** Parts of a path or a command. */
  patterns: readonly string[];
  affectedFiles?: readonly string[];
};

/** @throws Error if a name selects nothing, because an empty selection would pass. */
export const selectChecks = (
  checks: readonly Check[],
  { suites, patterns, affectedFiles }: Selection,
): Check[] => {
  const unknown = suites.find((suite) => !releaseSuites.includes(suite));
  if (unknown !== undefined)
    throw new Error(`No suite is named ${unknown}. Use: ${releaseSuites.join(', ')}`);
  const inSuites = checks.filter(({ suite }) => suites.length === 0 || suites.includes(suite));
  const unmatched = patterns.find((pattern) => !inSuites.some(({ name }) => name.includes(pattern)));
  if (unmatched !== undefined) throw new Error(`No check matches ${unmatched}`);
  const selected = inSuites.filter(
    ({ suite, name }) =>
      (patterns.length === 0 && !affectedFiles) ||
      patterns.some((pattern) => name.includes(pattern)) ||
      (affectedFiles && (suite === 'static' || affectedFiles.includes(name))),
  );
  if (selected.length === 0) throw new Error('No check is selected');
  return selected;
};

/** These say where things are, and do not change what a test does. */
const harmlessSettings = /^SKEP_(LAB_DIR|DEBIAN_MIRROR|CHROMIUM|KEEP_TEST_DIRS|TEST_BASE)$/;

/** A setting such as SKEP_WRITER_FAULTS=1 would record a pass for a fraction of a test. */
export const listForeignSettings = (env: NodeJS.ProcessEnv): string[] =>
  Object.keys(env).filter((name) => name.startsWith('SKEP_') && !harmlessSettings.test(name));
