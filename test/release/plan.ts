// Lists what a release must pass: each test file once per configuration, and the checks that are commands.
import { globSync } from 'node:fs';
import { corePromises, furtherPromises } from '../promises/list.ts';
import { type SuiteProject, suiteProjects } from '../suites.config.ts';

export type Check = {
  suite: string;
  /** The path of a test file, or a command line. */
  name: string;
  /** The engines, database and other settings. */
  env: Readonly<Record<string, string>>;
  /** It is absent for a test file. */
  command?: readonly string[];
  /** The file from which the check's inputs are found. Without it, every file is an input. */
  entry?: string;
  maxWorkers?: number;
};

/** Cheap and important suites come first. `breaks` is `npm run promises`. The suites that are absent repeat these files. */
export const releaseSuites: readonly string[] = [
  'static',
  'quick',
  'slow',
  'real',
  'long',
  'postgres',
  'chaos',
  'breaks',
  'takeovers',
  'one-writer',
  'long-real',
  'impact',
  'machines',
  'mesh',
  'faults',
  'false-alarms',
];

const formatConfiguration = (env: Check['env']): string =>
  Object.entries(env)
    .map(([name, value]) => `${name}=${value}`)
    .sort()
    .join(' ');

/** The id is also the check's line in a listing. It has no suite, because a file may belong to several. */
export const getCheckId = ({ name, env }: Check): string => `${formatConfiguration(env)} ${name}`.trim();

const toScriptCheck = (suite: string, args: string, entry?: string): Check => ({
  suite,
  name: `npm run ${args}`,
  env: {},
  command: ['npm', 'run', ...args.split(' ')],
  entry,
});

const commandChecks: readonly Check[] = [
  toScriptCheck('static', 'check'),
  toScriptCheck('static', 'migrate -- check'),
  ...['--minutes 20', '--kills server=200,agent=200'].map((args) =>
    toScriptCheck('chaos', `chaos -- ${args}`, 'test/e2e/chaos/main.ts'),
  ),
  ...[...corePromises.map(({ number }) => number), ...furtherPromises.map((_, index) => `b${index + 1}`)].map(
    (key) => toScriptCheck('breaks', `promises -- --only ${key}`, 'test/promises/break.ts'),
  ),
];

const toFileChecks = (project: SuiteProject, files: readonly string[]): Check[] => {
  const [suite = ''] = project.name.split(':');
  // A release gets all repetitions.
  const { SKEP_TEST_REPETITIONS: _, ...settings } = project.env ?? {};
  const env = { ...settings, SKEP_ENGINES: project.engines };
  const checks = files.map((name) => ({ suite, name, env, entry: name, maxWorkers: project.maxWorkers }));
  if (suite !== 'quick') return checks;
  const postgres = { suite: 'postgres', env: { ...env, SKEP_TEST_DATABASE: 'postgres' } };
  return [...checks, ...checks.map((check) => ({ ...check, ...postgres }))];
};

/** Orders the checks by suite. A file with the same configuration in two suites stays in the earlier one. */
export const listReleaseChecks = (root: string): Check[] => {
  const fileChecks = suiteProjects.flatMap((project) =>
    toFileChecks(project, globSync(project.include, { cwd: root, exclude: project.exclude ?? [] }).sort()),
  );
  const all = [...commandChecks, ...fileChecks];
  const ordered = releaseSuites.flatMap((name) => all.filter(({ suite }) => suite === name));
  return [...Map.groupBy(ordered, getCheckId).values()].flatMap((duplicates) => duplicates.slice(0, 1));
};
