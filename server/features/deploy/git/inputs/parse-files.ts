// Parses the stack files of a commit, and turns its relative bind mounts into configs.
import { type CollectedStack, collectStack, createFileResolver } from '../../../../../stack-file/collect.ts';
import { decodeText } from '../../../../../stack-file/decode-text.ts';
import type { LoadEnvironment } from '../../../../../stack-file/load.ts';
import { formatMountList } from '../../../../../stack-file/mounts-as-configs.ts';
import { type Diagnostic, StackFileError } from '../../../../../stack-file/value.ts';
import type { SourceFile } from '../../../../../stack-file/yaml.ts';
import type { CommitFiles } from './commit-files.ts';
import type { HostMount } from './inputs.ts';
import { planMounts } from './mounts.ts';
import type { CollectRequest } from './request.ts';

const createFileError = (file: string, message: string): StackFileError =>
  new StackFileError([{ file, line: 1, path: '', message }]);

/** @throws StackFileError */
const readStackFiles = (paths: readonly string[], files: CommitFiles): SourceFile[] =>
  paths.flatMap((name) => {
    const bytes = files.readCommitted(name, { isStackFile: true });
    const text = bytes && decodeText(bytes);
    if (bytes && text === null) throw createFileError(name, 'is not UTF-8 text');
    return text === null ? [] : [{ name, text }];
  });

type Environment = Pick<LoadEnvironment, 'getVariable' | 'editFiles'>;
type Parsed = { collected: CollectedStack; refusedMounts: Diagnostic[]; hostMounts: HostMount[] };

/**
 * Returns null if a stack file cannot be read.
 * @throws StackFileError
 */
const parseFiles = (
  { stack, options }: CollectRequest,
  files: CommitFiles,
  environment: Environment,
): Parsed | null => {
  const [firstPath = ''] = options.paths;
  const stackFiles = readStackFiles(options.paths, files);
  if (stackFiles.length < options.paths.length) return null;
  const collect = (sources: readonly SourceFile[]): CollectedStack =>
    collectStack(stack, sources, {
      ...createFileResolver({
        ...files,
        isSameFile: (left, right) => left === right,
        createError: (message) => createFileError(firstPath, message),
      }),
      folder: files.folder,
      ...environment,
      readFile: files.readFile,
      mayOmitFile: true,
    });
  const collected = collect(stackFiles);
  // With `prune`, an empty file would remove the whole stack.
  if (collected.stack.services.length === 0) throw createFileError(firstPath, 'has no services');
  const { mounted, refused, hostMounts } = planMounts(collected.stack, options, files);
  const isComplete = mounted.length === 0 || files.unread.size > 0;
  return {
    collected: isComplete ? collected : collect([...stackFiles, formatMountList(mounted)]),
    refusedMounts: refused,
    hostMounts,
  };
};

/** Returns the error of an invalid file, or null if a stack file cannot be read. */
export const tryParseFiles = (
  request: CollectRequest,
  files: CommitFiles,
  environment: Environment,
): Parsed | StackFileError | null => {
  try {
    return parseFiles(request, files, environment);
  } catch (error) {
    if (!(error instanceof StackFileError)) throw error;
    return error;
  }
};
