// Parses stack files and fleet documents in worker threads, so that a large file does not delay other
// callers.
import { Worker, type WorkerOptions } from 'node:worker_threads';
import type { Stack } from '../../stack-file/stack.ts';
import { Failure } from '../platform/failure.ts';
import { mapInSlices, yieldToEventLoop } from '../platform/time-slices.ts';
import { createWorkerQueue, WorkerLimitError } from '../platform/worker-queue.ts';
import type { CollectResponse, CollectSource } from './deploy/git/inputs/request.ts';
import type { WriteStackFile } from './deploy/stacks/export/export-stack.ts';
import type { ExportedStackFile } from './deploy/stacks/export/to-stack-file.ts';
import type { ParseStack, StackFileInput } from './deploy/stacks/source.ts';
import type { FleetDocument } from './machines/fleet/document.ts';
import type { EncodedStack, ParserRequest, ParserResponse } from './parser-worker.ts';

/** The bundled program of parser-worker.ts; scripts/build-server.mjs defines it. */
declare const SKEP_PARSER_WORKER: string | undefined;

/** A server that runs from its sources has no bundle, and a thread does not inherit the TypeScript loader. */
const loadFromSource = (): string =>
  `import('tsx/esm/api').then(({ register }) => { register(); return import(${JSON.stringify(new URL('./parser-worker.ts', import.meta.url).href)}); });`;

const startWorker = (options: WorkerOptions): Worker =>
  new Worker(typeof SKEP_PARSER_WORKER === 'string' ? SKEP_PARSER_WORKER : loadFromSource(), {
    ...options,
    eval: true,
  });

/** Time and memory are a backstop: the largest input that stack-file/limits.ts allows needs a fraction of them. */
const limits = {
  timeoutMs: 30_000,
  memoryMb: 768,
  // A fleet document can have 100 stacks, which are parsed concurrently.
  maxQueued: 500,
  maxQueuedSize: 128 * 1_048_576,
  idleMs: 300_000,
};
/** Smaller inputs have a thread of their own, so that they never wait behind a large one. */
const maxSmallInputSize = 65_536;

export const createParsers = () => {
  const createQueue = () => createWorkerQueue<ParserRequest, ParserResponse>(startWorker, limits);
  const [small, large] = [createQueue(), createQueue()];

  /** @param describe names the input in an error message. */
  const parse = async (request: ParserRequest, size: number, describe: () => string) => {
    // Validating a large input took tens of milliseconds, and so does copying it to the thread.
    if (size > maxSmallInputSize) await yieldToEventLoop();
    const response = await (size <= maxSmallInputSize ? small : large)
      .run(request, size)
      .catch((error: unknown) => {
        if (!(error instanceof WorkerLimitError)) throw error;
        throw new Failure(
          'BAD_USER_INPUT',
          `${describe()}: ${error.message}`,
          'split it; nothing was changed',
        );
      });
    if ('result' in response) return response.result;
    const { code, message, hint, details } = response.failure;
    throw new Failure(code, message, hint, details);
  };

  const parseStack: ParseStack = async (
    name,
    { files, attachments, variables, folder, reuseAttachments = false, ignoreAttachments = false },
  ) => {
    const stack = (await parse(
      {
        kind: 'stack',
        name,
        source: { files, attachments, variables, folder, reuseAttachments, ignoreAttachments },
      },
      files.length + attachments.length + variables.length,
      () => (JSON.parse(files) as StackFileInput[]).map((file) => file.name).join(', '),
    )) as EncodedStack;
    const services = await mapInSlices(stack.services, (text): Stack['services'][number] => JSON.parse(text));
    return { ...stack, services };
  };

  const writeStackFile: WriteStackFile = async (stack) => {
    const specs = JSON.stringify(stack);
    return (await parse({ kind: 'export', specs }, specs.length, () => stack.name)) as ExportedStackFile;
  };

  const collectSource: CollectSource = async (request, size) =>
    (await parse({ kind: 'git', request }, size, () => request.options.paths.join(', '))) as CollectResponse;

  return {
    parseStack,
    collectSource,
    writeStackFile,
    parseFleet: async (text: string): Promise<FleetDocument> =>
      (await parse({ kind: 'fleet', text }, text.length, () => 'document')) as FleetDocument,
    stop: async (): Promise<void> => void (await Promise.all([small.stop(), large.stop()])),
  };
};
