// Runs generated inputs through a parser in a worker thread, under a cap on memory and time.
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { build } from 'esbuild';
import * as fc from 'fast-check';
import { createWorkerQueue } from '../../server/platform/worker-queue.ts';
import type { ParseOutcome } from './checks.ts';
import { createInputs, type FuzzTarget } from './inputs.ts';

export const targets = Object.keys(createInputs(1)) as FuzzTarget[];

/** This is less than a parser thread of the server has. */
const memoryMb = 512;

/**
 * @param timeoutMs the limit for one input.
 * @param maxTimes the maximum number of repetitions of a fragment.
 */
export const startFuzzer = async ({ timeoutMs, maxTimes }: { timeoutMs: number; maxTimes: number }) => {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL('checks.ts', import.meta.url))],
    bundle: true,
    platform: 'node',
    write: false,
  });
  const queue = createWorkerQueue<{ target: FuzzTarget; input: unknown }, ParseOutcome>(
    (options) => new Worker(outputFiles[0]?.text ?? '', { ...options, eval: true, execArgv: [] }),
    { timeoutMs, memoryMb, maxQueued: 1, maxQueuedSize: 1, idleMs: 60_000 },
  );
  const inputs = createInputs(maxTimes);
  return {
    /** @throws Error with the seed and the input, for a crash, a failed check or an exceeded cap */
    fuzz: async (
      target: FuzzTarget,
      options: { seed: number; numRuns: number },
    ): Promise<Record<ParseOutcome, number>> => {
      const counts = { accepted: 0, refused: 0 };
      const property = fc.asyncProperty(inputs[target] as fc.Arbitrary<unknown>, async (input) => {
        counts[await queue.run({ target, input }, 1)] += 1;
      });
      // Shrinking is off: each step could take the whole time cap, and the inputs are short lists already.
      await fc.assert(property, {
        ...options,
        endOnFailure: true,
        noDefaultPlugins: true,
        plugins: [fc.defaultReporter({ includeErrorInReport: true })],
      });
      return counts;
    },
    stop: queue.stop,
  };
};
