// The process that runs one batch of checks and sends each outcome to its parent. It leads a process group.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { type Reporter, startVitest, type Vitest } from 'vitest/node';
import { findRealEngineBlocker } from '../../lab/engines/can-run.ts';
import { getLabFolder } from '../../lab/engines/lab.ts';
import { isEngineVersion, prepareEngine } from '../../lab/engines/packages.ts';
import { createFailureReporter, printModuleFailures } from '../failure-reporter.ts';
import { createListSequencer } from '../sequencer.ts';
import type { Check } from './plan.ts';
import { type Outcome, toFileState } from './results.ts';

export type BatchMessage = { name: string; outcome: Outcome };

const root = process.cwd();
const pendingMessages: Promise<unknown>[] = [];
const send = (name: string, outcome: Outcome): void =>
  void pendingMessages.push(new Promise((resolve) => process.send?.({ name, outcome }, resolve)));

const summarizeError = (error: unknown): string | undefined => {
  const message = (error as { message?: unknown } | undefined)?.message ?? error;
  return message === undefined
    ? undefined
    : stripVTControlCharacters(String(message)).split('\n')[0]?.slice(0, 200);
};

/** The file of a worker that has crashed gets no outcome, which the parent records as a failure. */
const isWorkerError = (error: unknown): boolean =>
  summarizeError(error)?.startsWith('[vitest-pool]') ?? false;

const createOutcomeReporter = (): Reporter => {
  let vitest: Vitest;
  const outcomes = new Map<string, Outcome>();
  const reportedErrors = new Set<unknown>();
  /** An unhandled error fails the file that raised it, or else the file that ended last. */
  const listNewErrors = (): [name: string, error: unknown][] =>
    vitest.state
      .getUnhandledErrors()
      .filter((error) => !reportedErrors.has(error) && !isWorkerError(error))
      .map((error) => {
        const path = (error as { VITEST_TEST_PATH?: string } | null)?.VITEST_TEST_PATH;
        return [path ? relative(root, path) : ([...outcomes.keys()].at(-1) ?? ''), error];
      });
  const sendOutcomes = (...endedNames: string[]): void => {
    const names = new Set(endedNames);
    for (const [name, error] of listNewErrors()) {
      const outcome = outcomes.get(name);
      if (!outcome) continue;
      reportedErrors.add(error);
      if (outcome.state === 'failed') continue;
      outcomes.set(name, { ...outcome, state: 'failed', error: summarizeError(error) });
      names.add(name);
    }
    for (const [name, outcome] of outcomes) if (names.has(name)) send(name, outcome);
  };
  return {
    onInit: (instance) => {
      vitest = instance;
    },
    onTestModuleEnd: (module) => {
      // A batch can take hours, and one that is stopped prints no summary.
      printModuleFailures(module);
      const results = [...module.children.allTests()].map((test) => test.result());
      const states = results.map(({ state }) => state);
      const suiteErrors = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors());
      const { collectDuration, duration } = module.diagnostic();
      outcomes.set(module.relativeModuleId, {
        state: toFileState(module.state(), states),
        durationMs: Math.round(collectDuration + duration),
        skippedTests: states.filter((state) => state === 'skipped').length,
        error: summarizeError([...suiteErrors, ...results.flatMap(({ errors = [] }) => errors)][0]),
      });
      sendOutcomes(module.relativeModuleId);
    },
    onTestRunEnd: () => sendOutcomes(),
  };
};

const runFiles = async (files: string[], { env, maxWorkers }: Check): Promise<void> => {
  const version = env.SKEP_ENGINES ?? '';
  if (isEngineVersion(version)) {
    const reason = findRealEngineBlocker();
    if (reason !== null) throw new Error(reason);
    await prepareEngine({ dir: getLabFolder(), version });
  }
  await startVitest('test', [], {
    root,
    include: files,
    watch: false,
    sequence: { sequencer: createListSequencer(root, files) },
    reporters: ['default', createOutcomeReporter(), createFailureReporter()],
    ...(maxWorkers && { maxWorkers }),
  });
};

const runCommand = async (name: string, [program = '', ...args]: readonly string[]): Promise<void> => {
  const startedAt = performance.now();
  const [code, signal] = await once(spawn(program, args, { stdio: 'inherit' }), 'exit');
  const durationMs = Math.round(performance.now() - startedAt);
  const error = `exited with ${code ?? signal}`;
  send(name, code === 0 ? { state: 'passed', durationMs } : { state: 'failed', durationMs, error });
};

// The channel closes when the parent is killed, and no terminal's signal reaches this group.
process.once('disconnect', () => process.kill(-process.pid, 'SIGTERM'));
const [checks] = (await once(process, 'message')) as [[Check, ...Check[]]];
const [first] = checks;
const names = checks.map(({ name }) => name);
try {
  await (first.command ? runCommand(first.name, first.command) : runFiles(names, first));
} catch (error) {
  console.error(error);
  process.exitCode = 1;
}
await Promise.all(pendingMessages);
process.exit();
