// Runs requests one at a time in a worker thread, with limits on time, memory and the queue.
import type { Worker, WorkerOptions } from 'node:worker_threads';
import { Failure, interrupted } from './failure.ts';

export type WorkerLimits = {
  /** The limit for one request, excluding its time in the queue. */
  timeoutMs: number;
  /** The limit for the thread's heap. */
  memoryMb: number;
  maxQueued: number;
  /** The limit for all waiting requests together, in the unit of their `size`. */
  maxQueuedSize: number;
  /** The thread ends after this long without a request, which frees its memory. */
  idleMs: number;
};

/** A request needed more time or memory than it may have. The message names the limit. */
export class WorkerLimitError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'WorkerLimitError';
  }
}

/**
 * @param startWorker starts a thread that replies to each message with one message. A thread that fails is
 * replaced.
 */
export const createWorkerQueue = <Request, Response>(
  startWorker: (options: WorkerOptions) => Worker,
  limits: WorkerLimits,
) => {
  type Job = {
    request: Request;
    size: number;
    resolve(response: Response): void;
    reject(error: unknown): void;
  };
  const queue: Job[] = [];
  let current: Job | null = null;
  let worker: Worker | null = null;
  /** The timeout of the current job, or the idle timeout if there is none. */
  let timer: NodeJS.Timeout | undefined;
  let isStopped = false;

  const terminate = async (): Promise<void> => {
    const stopping = worker;
    worker = null;
    await stopping?.terminate();
  };

  const fail = (error: unknown): void => {
    void terminate();
    current?.reject(error);
    runNext();
  };

  const start = (): Worker => {
    const started = startWorker({ resourceLimits: { maxOldGenerationSizeMb: limits.memoryMb } });
    // A thread that was replaced can still emit events, which are not about the current job.
    started.on('message', (response: Response) => {
      if (worker !== started) return;
      current?.resolve(response);
      runNext();
    });
    started.on('error', (error: NodeJS.ErrnoException) => {
      if (worker !== started) return;
      const isOutOfMemory = error.code === 'ERR_WORKER_OUT_OF_MEMORY';
      fail(
        isOutOfMemory
          ? new WorkerLimitError(`reading it exceeds the limit of ${limits.memoryMb} MB of memory`)
          : error,
      );
    });
    started.on('exit', (code) => {
      if (worker === started) fail(new Error(`a worker thread ended with code ${code}`));
    });
    started.unref();
    return started;
  };

  const runNext = (): void => {
    clearTimeout(timer);
    current = queue.shift() ?? null;
    if (!current) {
      timer = setTimeout(terminate, limits.idleMs).unref();
      return;
    }
    const message = `reading it exceeds the limit of ${limits.timeoutMs / 1_000} seconds`;
    timer = setTimeout(() => fail(new WorkerLimitError(message)), limits.timeoutMs);
    try {
      worker ??= start();
      worker.postMessage(current.request);
    } catch (error) {
      fail(error);
    }
  };

  const stopping = (): Failure => interrupted('the server is stopping');

  return {
    /** @throws WorkerLimitError; Failure RATE_LIMITED if the queue is full, INTERRUPTED after `stop` */
    run: (request: Request, size: number): Promise<Response> =>
      new Promise((resolve, reject) => {
        if (isStopped) throw stopping();
        const queuedSize = queue.reduce((sum, job) => sum + job.size, size);
        if (queue.length >= limits.maxQueued || queuedSize > limits.maxQueuedSize)
          throw new Failure(
            'RATE_LIMITED',
            'too many files are waiting to be read',
            'try again in a moment',
            {
              retryAfterSeconds: 1,
            },
          );
        queue.push({ request, size, resolve, reject });
        if (!current) runNext();
      }),
    stop: async (): Promise<void> => {
      isStopped = true;
      clearTimeout(timer);
      for (const job of [current, ...queue.splice(0)]) job?.reject(stopping());
      current = null;
      await terminate();
    },
  };
};
