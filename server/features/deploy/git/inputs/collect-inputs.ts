// Turns a commit and the options of a followed stack into the input of a deployment.
import { stackLimits } from '../../../../../stack-file/limits.ts';
import { catchFailure, Failure } from '../../../../platform/failure.ts';
import type { CommitReader } from '../repository/commit.ts';
import { withCommittedMounts } from './committed-mounts.ts';
import { hashJson } from './hash.ts';
import type { BlockedInputs, CollectedInputs, Fingerprint } from './inputs.ts';
import type { CollectSource, CommitEntry } from './request.ts';
import { normalizeRepositoryPath, type SourceOptions } from './source-options.ts';

export type InputsQuery = {
  reader: CommitReader;
  stack: string;
  options: SourceOptions;
  /** All variables of the repository. Only the confirmed ones are interpolated. */
  repositoryVariables: Readonly<Record<string, string>>;
  /** Parses a blocked stack again, to report also the obstacles behind the first one. Missing variables then come last. */
  listsAllObstacles?: boolean;
};

/** `deployStack` takes 50 stack files and 1,000 attachments. The rest is for mounted folders. */
const maxPaths = 1_200;
const maxBytes = stackLimits.referencedBytes + 2 * stackLimits.totalFileCharacters;
const filesPerBatch = 8;

const hashOptions = ({ stack, options, repositoryVariables }: InputsQuery): string =>
  hashJson([stack, options, repositoryVariables]);

const toUnsupported = (error: unknown): CommitEntry & { kind: 'unsupported' } => {
  if (!(error instanceof Failure) || error.code !== 'FILE_UNSUPPORTED') throw error;
  return { kind: 'unsupported', message: error.message };
};

/** The reason for which a path cannot be read takes the place of its id. */
const readObjectId = (reader: CommitReader, path: string): Promise<string | null> =>
  reader.getObjectId(path).catch((error: unknown) => toUnsupported(error).message);

const readEntry = async (reader: CommitReader, path: string): Promise<CommitEntry> => {
  if ((await reader.getObjectId(path)) === null) return { kind: 'missing' };
  const bytes = await reader.readFile(path);
  // A Buffer can be a view of a much larger one, all of which would be copied to the thread.
  return bytes
    ? { kind: 'file', bytes: new Uint8Array(bytes) }
    : { kind: 'folder', files: await reader.listFiles(path) };
};

const toLimitObstacle = (message: string): BlockedInputs => ({
  status: 'INVALID_FILE',
  message,
  hint: 'split the stack, or put large files into an image',
  hash: hashJson(message),
  repositoryVariables: [],
  unconfirmedVariables: [],
  missingVariables: [],
});

/**
 * Reads only from the commit and the options, and asks neither the cluster nor a registry.
 * @throws Failure only for passing faults: FETCH_FAILED, RATE_LIMITED, INTERRUPTED.
 */
export const collectInputs = async (
  { collectSource }: { collectSource: CollectSource },
  query: InputsQuery,
): Promise<CollectedInputs> => {
  const { reader, stack, listsAllObstacles = false } = query;
  const repositoryVariables = new Map(Object.entries(query.repositoryVariables));
  const options = { ...query.options, paths: query.options.paths.map(normalizeRepositoryPath) };
  const entries = new Map<string, CommitEntry>();
  const fingerprint: Fingerprint = { objectIds: [], optionsHash: hashOptions(query) };
  const refuse = (message: string): CollectedInputs => ({ ...toLimitObstacle(message), fingerprint });
  let size = options.localFiles.reduce((sum, { content }) => sum + (content?.length ?? 0), 0);
  const read = async (path: string): Promise<void> => {
    const entry = await readEntry(reader, path).catch(toUnsupported);
    entries.set(path, entry);
    const id = await readObjectId(reader, path);
    fingerprint.objectIds.push([path, id]);
    if (entry.kind === 'file') size += entry.bytes.length;
  };

  for (let paths = options.paths; ;) {
    if (entries.size + paths.length > maxPaths)
      return refuse(`the stack references more than ${maxPaths} files`);
    for (let start = 0; start < paths.length; start += filesPerBatch) {
      await Promise.all(paths.slice(start, start + filesPerBatch).map(read));
      if (size > maxBytes) return refuse(`the files of the stack have more than ${maxBytes} bytes together`);
    }
    const response = await collectSource(
      { stack, options, repositoryVariables, entries, listsAllObstacles },
      size,
    ).catch(catchFailure);
    if (response instanceof Failure) {
      if (response.code !== 'BAD_USER_INPUT') throw response;
      return refuse(response.message);
    }
    if (response.status === 'READY') return withCommittedMounts(reader, response, fingerprint);
    if (response.status !== 'INCOMPLETE') return { ...response, fingerprint };
    ({ paths } = response);
  }
};

export const hasSameFiles = async ({ objectIds }: Fingerprint, reader: CommitReader): Promise<boolean> => {
  for (const [path, id] of objectIds) if ((await readObjectId(reader, path)) !== id) return false;
  return true;
};

/**
 * True if `collectInputs` would return what it returned with this fingerprint. It reads no file and starts no process.
 * After false, the hash may still be the same.
 */
export const isUnchanged = async (fingerprint: Fingerprint, query: InputsQuery): Promise<boolean> =>
  fingerprint.optionsHash === hashOptions(query) && hasSameFiles(fingerprint, query.reader);
