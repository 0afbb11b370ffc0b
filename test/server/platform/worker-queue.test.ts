// The queue in front of a worker thread: a request that exceeds a limit fails alone, and the next one is served.
import { Worker } from 'node:worker_threads';
import { expect, it, onTestFinished } from 'vitest';
import { createParsers } from '../../../server/features/parsers.ts';
import { createWorkerQueue, type WorkerLimits } from '../../../server/platform/worker-queue.ts';

const program = `
  const { parentPort } = require('node:worker_threads');
  parentPort.on('message', (request) => {
    if (request === 'block') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    if (request === 'grow') for (const all = []; ; ) all.push(new Array(10000).fill(0));
    if (request === 'throw') throw new Error('a defect');
    parentPort.postMessage(request.toUpperCase());
  });`;

const createQueue = (limits: Partial<WorkerLimits> = {}) => {
  const queue = createWorkerQueue<string, string>(
    (options) => new Worker(program, { ...options, eval: true }),
    {
      timeoutMs: 60_000,
      memoryMb: 16,
      maxQueued: 2,
      maxQueuedSize: 100,
      idleMs: 60_000,
      ...limits,
    },
  );
  onTestFinished(queue.stop);
  return queue;
};

it.each([
  ['grow', 'the limit of 16 MB of memory'],
  ['throw', 'a defect'],
])('replaces the thread after the request %s', async (request, message) => {
  const queue = createQueue();
  const [failing, next] = [queue.run(request, 1), queue.run('next', 1)];
  await expect(failing).rejects.toThrow(message);
  expect(await next).toBe('NEXT');
});

it('ends a request that takes too long', async () => {
  await expect(createQueue({ timeoutMs: 50 }).run('block', 1)).rejects.toThrow('the limit of 0.05 seconds');
});

it('refuses requests when the queue is full, and fails the waiting ones when it stops', async () => {
  const queue = createQueue();
  const accepted = [queue.run('block', 1), queue.run('a', 60)];
  await expect(queue.run('too large', 60)).rejects.toMatchObject({ code: 'RATE_LIMITED' });
  accepted.push(queue.run('b', 1));
  await expect(queue.run('one too many', 1)).rejects.toMatchObject({ code: 'RATE_LIMITED' });
  const settled = Promise.allSettled(accepted);
  await queue.stop();
  expect(await settled).toMatchObject(Array(3).fill({ reason: { code: 'INTERRUPTED' } }));
});

it('starts the parser thread from the sources, without a bundle', async () => {
  const parsers = createParsers();
  onTestFinished(parsers.stop);
  await expect(parsers.parseFleet('skepFleet: 2')).rejects.toThrow('is not a supported version');
});
