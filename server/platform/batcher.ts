// Collects individual requests and processes them in batches.
import { setTimeout as delay } from 'node:timers/promises';
import { yieldToEventLoop } from './time-slices.ts';

type PendingRequest<Input, Result> = {
  input: Input;
  resolve(result: Result): void;
  reject(error: unknown): void;
};

/**
 * @param minIntervalMs the pause between the end of one batch and the start of the next, so that batches grow
 * under load. A request that arrives after the pause does not wait.
 * @param maxBatchSize limits one batch. It does not limit how many requests may wait; callers must bound
 * that.
 * @param run calls `take` once, when it is ready, to get the requests that are waiting by then. It returns
 * one result for each, and an Error rejects that request only. If `run` rejects, all requests that it took
 * are rejected.
 */
export const createBatcher = <Input, Result>(
  maxBatchSize: number,
  run: (take: () => readonly Input[]) => Promise<readonly (Result | Error)[]>,
  minIntervalMs = 0,
): ((input: Input) => Promise<Result>) => {
  let waiting: PendingRequest<Input, Result>[] = [];
  let isScheduled = false;
  let endedMs = Number.NEGATIVE_INFINITY;

  const runBatch = async (): Promise<void> => {
    isScheduled = true;
    const waitMs = endedMs + minIntervalMs - performance.now();
    // Full batches need no pause to grow, but a long run of them must not block other callers.
    if (waiting.length >= maxBatchSize) await yieldToEventLoop();
    else if (waitMs > 0) await delay(waitMs);
    let taken: PendingRequest<Input, Result>[] | null = null;
    const take = (): readonly Input[] => {
      taken = waiting.splice(0, maxBatchSize);
      isScheduled = false;
      return taken.map(({ input }) => input);
    };
    const claimBatch = (): PendingRequest<Input, Result>[] => {
      if (taken) return taken;
      // `run` never called `take`, and no other batch would pick these requests up.
      isScheduled = false;
      const remaining = waiting;
      waiting = [];
      return remaining;
    };
    try {
      const results = await run(take);
      for (const [index, { resolve, reject }] of claimBatch().entries()) {
        const result = results[index];
        if (result instanceof Error) reject(result);
        else resolve(result as Result);
      }
    } catch (error) {
      for (const { reject } of claimBatch()) reject(error);
    }
    endedMs = performance.now();
    // The next batch starts here rather than in `take`, because it must not start inside the caller of
    // `take`, such as a write.
    if (waiting.length > 0 && !isScheduled) void runBatch();
  };

  return (input) =>
    new Promise((resolve, reject) => {
      waiting.push({ input, resolve, reject });
      if (!isScheduled) void runBatch();
    });
};
