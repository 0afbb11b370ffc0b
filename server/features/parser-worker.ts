// Entry point of a parser worker thread. Each message parses a stack or fleet document, collects the inputs of a
// followed stack, or writes a stack file.
import { parentPort } from 'node:worker_threads';
import type { Stack } from '../../stack-file/stack.ts';
import { Failure, type FailureCode, type FailureDetails } from '../platform/failure.ts';
import { collectSource } from './deploy/git/inputs/collect-source.ts';
import type { CollectRequest, CollectResponse } from './deploy/git/inputs/request.ts';
import { type ExportedStackFile, toStackFile } from './deploy/stacks/export/to-stack-file.ts';
import { parseSource } from './deploy/stacks/parse-source.ts';
import type { SourceTexts } from './deploy/stacks/source.ts';
import type { FleetDocument } from './machines/fleet/document.ts';

export type ParserRequest =
  | { kind: 'stack'; name: string; source: SourceTexts }
  | { kind: 'git'; request: CollectRequest }
  | { kind: 'export'; specs: string }
  | { kind: 'fleet'; text: string };

/**
 * Each service is a JSON string, so that the main thread can decode them in batches instead of all at once.
 */
export type EncodedStack = Omit<Stack, 'services'> & { services: string[] };

type ParserResult = EncodedStack | CollectResponse | FleetDocument | ExportedStackFile;

export type ParserResponse =
  | { result: ParserResult }
  | { failure: { code: FailureCode; message: string; hint: string | null; details: FailureDetails } };

const parse = async (request: ParserRequest): Promise<ParserResult> => {
  // The schemas of fleet documents take time to load, and most servers never need them.
  if (request.kind === 'fleet')
    return (await import('./machines/fleet/parse.ts')).parseDocument(request.text);
  if (request.kind === 'git') return collectSource(request.request);
  if (request.kind === 'export') return toStackFile(JSON.parse(request.specs));
  const stack = parseSource(request.name, request.source);
  return { ...stack, services: stack.services.map((service) => JSON.stringify(service)) };
};

const respond = (response: ParserResponse): void => parentPort?.postMessage(response);

parentPort?.on('message', async (request: ParserRequest) => {
  try {
    respond({ result: await parse(request) });
  } catch (error) {
    // An unexpected error terminates the thread, and the main thread reports it for this request.
    if (!(error instanceof Failure)) throw error;
    respond({
      failure: { code: error.code, message: error.message, hint: error.hint, details: error.details },
    });
  }
});
