// The test suites as Vitest projects: which files run on which engines, database and image store.
// One project alone: npx vitest run --config test/suites.config.ts --project real:newest
import { defineConfig } from 'vitest/config';
import { type EngineVersion, stableVersion } from '../lab/engines/packages.ts';
import { projectOptions, rootOptions } from '../vitest.config.ts';

export type SuiteProject = {
  /** `<suite>:<variant>`. The projects of a suite share one pool of workers and start in this order. */
  name: string;
  engines: 'simulated' | EngineVersion;
  include: string[];
  exclude?: string[];
  env?: Record<string, string>;
  maxWorkers?: number;
};

const allFiles = 'test/**/*.test.ts';
const slowFiles = 'test/**/*.slow.test.ts';
const longFiles = 'test/**/*.long.test.ts';
const realFiles = 'test/**/*.real.test.ts';
const longRealFiles = 'test/**/*.long.real.test.ts';
const contractFiles = 'test/lab/contract/*.test.ts';
const mainJob = 'test/e2e/main-job.real.test.ts';
const oldestVersion = '20.10';

const containerdStore = {
  engines: 'newest',
  include: [
    'test/server/features/usage/usage.real.test.ts',
    'test/server/features/usage/images.real.test.ts',
  ],
  env: { SKEP_IMAGE_STORE: 'containerd' },
} satisfies Partial<SuiteProject>;

/** See test/support/repetitions.ts. */
const fewRepetitions = { SKEP_TEST_REPETITIONS: 'few' };

/** Each file starts several engines, so this suite gets fewer workers. */
const realSuite = (
  [
    {
      name: 'real:oldest',
      engines: oldestVersion,
      include: [realFiles, contractFiles, 'test/agent/executors.test.ts'],
      exclude: [longRealFiles],
      env: fewRepetitions,
    },
    {
      name: 'real:newest',
      engines: 'newest',
      include: [contractFiles, mainJob, 'test/server/swarm/networks/networks.test.ts'],
    },
    { name: 'real:containerd', ...containerdStore },
  ] satisfies SuiteProject[]
).map((project) => ({ ...project, maxWorkers: 4 }));

/**
 * `npm test` runs the suite `quick`, and CI adds `slow` and `real`. `long` and `long-real` have the files that do not fit
 * into CI. `npm run test:all` runs `all`.
 */
export const suiteProjects: readonly SuiteProject[] = [
  { name: 'quick:stable', engines: stableVersion, include: [mainJob] },
  {
    name: 'quick:simulated',
    engines: 'simulated',
    include: [allFiles],
    exclude: [slowFiles, longFiles, realFiles, contractFiles],
  },

  { name: 'slow:simulated', engines: 'simulated', include: [slowFiles, contractFiles], env: fewRepetitions },
  {
    name: 'slow:postgres',
    engines: 'simulated',
    include: [
      'test/e2e/seed.test.ts',
      'test/promises/recorded-first.test.ts',
      'test/server/audit/history.test.ts',
      'test/server/audit/seals.slow.test.ts',
      'test/server/platform/database.test.ts',
    ],
    env: { SKEP_TEST_DATABASE: 'postgres' },
  },

  ...realSuite,

  { name: 'long:simulated', engines: 'simulated', include: [longFiles] },
  { name: 'long-real:oldest', engines: oldestVersion, include: [longRealFiles], maxWorkers: 1 },

  { name: 'all:simulated', engines: 'simulated', include: [allFiles], exclude: [realFiles] },
  { name: 'all:oldest', engines: oldestVersion, include: [allFiles] },
  { name: 'all:stable', engines: stableVersion, include: [contractFiles, mainJob] },
  {
    name: 'all:newest',
    engines: 'newest',
    include: [realFiles, contractFiles, 'test/server/swarm/networks/*.test.ts'],
  },
  { name: 'all:containerd', ...containerdStore },
];

export default defineConfig({
  test: {
    ...rootOptions,
    projects: suiteProjects.map(({ engines, env, ...options }) => ({
      test: { ...projectOptions, ...options, env: { ...projectOptions.env, ...env, SKEP_ENGINES: engines } },
    })),
  },
});
