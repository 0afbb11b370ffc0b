// The test suites as Vitest projects: which files run on which engines, database and image store.
// One project alone: npx vitest run --config test/suites.config.ts --project real:newest
import { defineConfig } from 'vitest/config';
import { type EngineVersion, isEngineVersion, stableVersion } from '../lab/engines/packages.ts';
import { projectOptions, resolveOptions, rootOptions } from '../vitest.config.ts';
import { corePromises, furtherPromises } from './promises/list.ts';
import { listUnitFiles } from './unit-files.ts';

export type SuiteProject = {
  /** `<suite>:<variant>`. The projects of a suite share one pool of workers and start in this order. */
  name: string;
  engines: 'simulated' | EngineVersion;
  include: string[];
  exclude?: string[];
  env?: Record<string, string>;
  maxWorkers?: number;
  runner?: string;
  /** Vitest applies it to a whole run, so the project must be the only one of its suite. */
  testNamePattern?: string;
};

const allFiles = 'test/**/*.test.ts';
const slowFiles = 'test/**/*.slow.test.ts';
const longFiles = 'test/**/*.long.test.ts';
const realFiles = 'test/**/*.real.test.ts';
const longRealFiles = 'test/**/*.long.real.test.ts';
const contractFiles = 'test/lab/contract/*.test.ts';
const mainJob = 'test/e2e/main-job.real.test.ts';
/** It needs qemu, HAProxy and a free core, so no other suite includes it. */
const meshFile = 'test/e2e/mesh/load-balancer.long.real.test.ts';
/** Each takes an hour or more, so no other suite includes them. */
const faultsFile = 'test/e2e/node-faults/game.long.real.test.ts';
const falseAlarmsFile = 'test/e2e/node-faults/false-alarms.long.real.test.ts';
/** It runs four swarms at once, so no other suite includes it. */
const oneWriterFile = 'test/e2e/one-writer/one-writer.long.real.test.ts';
const separateFiles = [meshFile, faultsFile, falseAlarmsFile, oneWriterFile];
const oldestVersion = '20.10';

/** Returns the engines that SKEP_ENGINES selects, for the suites that can run on any. */
const selectEngines = (fallback: SuiteProject['engines']): SuiteProject['engines'] => {
  const selected = process.env.SKEP_ENGINES ?? '';
  return selected === 'simulated' || isEngineVersion(selected) ? selected : fallback;
};

const containerdStore = {
  engines: 'newest',
  include: [
    'test/server/features/inspect/usage/usage.real.test.ts',
    'test/server/features/inspect/usage/images.real.test.ts',
  ],
  env: { SKEP_IMAGE_STORE: 'containerd' },
} satisfies Partial<SuiteProject>;

/** CI runs the first test of every promise, also if its file is long. */
const longPromiseTests = [...corePromises, ...furtherPromises]
  .flatMap(({ tests }) => tests.slice(0, 1))
  .filter(({ test }) => test.endsWith('.long.test.ts'));

/** See test/support/repetitions.ts. */
const fewRepetitions = { SKEP_TEST_REPETITIONS: process.env.SKEP_TEST_REPETITIONS ?? 'few' };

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

/** Three workers keep two cores busy with these files. Each further one compiles the server again, and polls. */
const quickWorkers = 3;

/** `npm test -- --help` prints this list. */
export const suiteDescriptions: Readonly<Record<string, string>> = {
  quick: 'the default: the tests to run before each change (minutes)',
  unit: 'only the files that start nothing (seconds)',
  slow: 'the .slow files and the contract tests, on simulated engines; part of CI',
  real: 'the .real files, on the oldest and newest engine; part of CI',
  promises: 'the first test of each promise whose file is long; part of CI',
  long: 'the .long files, on simulated engines',
  affected: 'the .long files that concern your change; part of CI, as far as its time allows',
  'long-real': 'the .long.real files, on the oldest engine; weekly',
  mesh: 'reboots three managers behind HAProxy, in qemu; weekly',
  faults: 'breaks the ports, disks, engines and more of the reference swarm, one at a time; weekly',
  'false-alarms': 'an hour of updates, load and maintenance that must impair no node; weekly',
  'one-writer': '40 cuts, stalls, reboots and updates that must give no database a second writer; weekly',
  patching: 'restarts five real engines under HTTP load, with graceful maintenance',
  impact: 'compares the predicted impact with 98 changes on real engines',
  takeovers: 'kills the active one of two servers 20 times, with its database, and freezes it once',
  machines: 'plays 200 random steps in the life of machines, on real engines',
  all: 'all tests on all engines, except --mesh, --faults, --false-alarms and --one-writer (several hours)',
};

export const suiteProjects: readonly SuiteProject[] = [
  {
    name: 'unit:simulated',
    engines: 'simulated',
    include: listUnitFiles(),
    exclude: [slowFiles, longFiles, realFiles],
    maxWorkers: 2,
  },

  { name: 'quick:stable', engines: stableVersion, include: [mainJob], maxWorkers: quickWorkers },
  {
    name: 'quick:simulated',
    engines: 'simulated',
    include: [allFiles],
    exclude: [slowFiles, longFiles, realFiles, contractFiles],
    maxWorkers: quickWorkers,
  },

  // When both suites run together, the long files must start first.
  { name: 'long:simulated', engines: 'simulated', include: [longFiles] },
  { name: 'slow:simulated', engines: 'simulated', include: [slowFiles, contractFiles], env: fewRepetitions },
  {
    name: 'slow:postgres',
    engines: 'simulated',
    include: [
      'test/e2e/seed.test.ts',
      'test/promises/recorded-first.test.ts',
      'test/server/audit/history.test.ts',
      'test/server/platform/database.test.ts',
    ],
    env: { SKEP_TEST_DATABASE: 'postgres' },
  },

  {
    name: 'affected:simulated',
    engines: 'simulated',
    include: [longFiles],
    env: fewRepetitions,
    runner: 'test/affected/deadline-runner.ts',
  },

  {
    name: 'promises:simulated',
    engines: 'simulated',
    include: longPromiseTests.map(({ test }) => test),
    testNamePattern: longPromiseTests
      .map(({ name }) => name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'))
      .join('|'),
    env: fewRepetitions,
  },

  ...realSuite,

  {
    name: 'long-real:oldest',
    engines: oldestVersion,
    include: [longRealFiles],
    exclude: separateFiles,
    maxWorkers: 1,
  },
  { name: 'mesh:newest', engines: 'newest', include: [meshFile] },
  { name: 'faults:selected', engines: selectEngines(stableVersion), include: [faultsFile] },
  { name: 'false-alarms:selected', engines: selectEngines(stableVersion), include: [falseAlarmsFile] },
  { name: 'one-writer:selected', engines: selectEngines(stableVersion), include: [oneWriterFile] },

  {
    name: 'patching:selected',
    engines: selectEngines(oldestVersion),
    include: ['test/e2e/patching.long.real.test.ts'],
  },
  {
    name: 'impact:selected',
    engines: selectEngines(stableVersion),
    include: ['test/server/swarm/nodes/impact.long.real.test.ts'],
  },
  {
    name: 'takeovers:selected',
    engines: selectEngines('simulated'),
    include: ['test/e2e/restart/takeover.slow.test.ts'],
    env: { SKEP_TAKEOVERS: '20' },
  },
  {
    name: 'machines:selected',
    engines: selectEngines(oldestVersion),
    include: ['test/e2e/machines/machines.slow.test.ts'],
    env: { SKEP_MACHINE_STEPS: process.env.SKEP_MACHINE_STEPS ?? '200' },
  },

  { name: 'all:simulated', engines: 'simulated', include: [allFiles], exclude: [realFiles] },
  { name: 'all:oldest', engines: oldestVersion, include: [allFiles], exclude: separateFiles },
  { name: 'all:stable', engines: stableVersion, include: [contractFiles, mainJob] },
  {
    name: 'all:newest',
    engines: 'newest',
    include: [realFiles, contractFiles, 'test/server/swarm/networks/*.test.ts'],
    exclude: separateFiles,
  },
  { name: 'all:containerd', ...containerdStore },
];

export default defineConfig({
  test: {
    ...rootOptions,
    projects: suiteProjects.map(({ engines, env, testNamePattern: _, ...options }) => ({
      ...resolveOptions,
      test: { ...projectOptions, ...options, env: { ...projectOptions.env, ...env, SKEP_ENGINES: engines } },
    })),
  },
});
