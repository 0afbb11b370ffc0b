// Collects the source of a followed stack from the paths that were read so far. This runs in a parser thread.
import {
  type CollectedStack,
  collectStack,
  createFileResolver,
  toSourceInput,
} from '../../../../stack-file/collect.ts';
import { decodeText } from '../../../../stack-file/decode-text.ts';
import { formatMountList } from '../../../../stack-file/mounts-as-configs.ts';
import { type Diagnostic, StackFileError } from '../../../../stack-file/value.ts';
import type { SourceFile } from '../../../../stack-file/yaml.ts';
import { listDependencies } from '../../stacks/order.ts';
import { type CommitFiles, createCommitFiles } from './commit-files.ts';
import { hashJson } from './hash.ts';
import type { DeployInput, HostMount, Obstacle } from './inputs.ts';
import { classifyLocalFiles } from './local-files.ts';
import { planMounts } from './mounts.ts';
import { findFilesObstacle, findVariablesObstacle, toInvalidFile, toRelativeMount } from './obstacles.ts';
import type { CollectRequest, CollectResponse } from './request.ts';
import { maskDiagnostic } from './stored-values.ts';
import { createStackVariables, type StackVariables } from './variables.ts';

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

type Parsed = { collected: CollectedStack; refusedMounts: Diagnostic[]; hostMounts: HostMount[] };

/**
 * Returns null if a stack file cannot be read.
 * @throws StackFileError
 */
const parseFiles = (
  { stack, options }: CollectRequest,
  files: CommitFiles,
  variables: StackVariables,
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
      getVariable: variables.getVariable,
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

/** Docker drops such a variable without a word. */
const warnOfUnsetEnvironment = ({ stack }: CollectedStack): Diagnostic[] =>
  stack.services.flatMap(({ key, place, spec }) =>
    ((Object(spec.TaskTemplate).ContainerSpec.Env ?? []) as string[])
      .filter((entry) => !entry.includes('='))
      .map((name) => ({
        ...place,
        path: `services.${key}.environment`,
        message: `${name} has no value and is not a stored variable, so tasks do not get it`,
      })),
  );

export const collectSource = (request: CollectRequest): CollectResponse => {
  const files = createCommitFiles(request);
  const variables = createStackVariables(request, files);
  let parsed: Parsed | StackFileError | null;
  try {
    parsed = parseFiles(request, files, variables);
  } catch (error) {
    if (!(error instanceof StackFileError)) throw error;
    parsed = error;
  }
  if (files.unread.size > 0) return { status: 'INCOMPLETE', paths: [...files.unread] };

  const [summary, storedValues] = [variables.summarize(), variables.listStoredValues()];
  const block = (obstacle: Obstacle): CollectResponse => ({
    ...obstacle,
    ...summary,
    hash: hashJson(obstacle),
  });
  const dotEnvError = variables.getDotEnvError();
  if (dotEnvError) return block(toInvalidFile(dotEnvError.problems, []));
  // An unreadable `.env` explains missing variables, and these explain most other errors.
  const obstacle =
    files.obstacles.get(files.locateFile('.env')) ??
    findVariablesObstacle(summary) ??
    findFilesObstacle([...files.obstacles.values()], storedValues);
  if (obstacle) return block(obstacle);
  if (parsed === null) throw new Error('a stack file was neither read nor refused');
  if (parsed instanceof StackFileError) return block(toInvalidFile(parsed.problems, storedValues));
  const { collected, refusedMounts } = parsed;
  if (refusedMounts.length > 0) return block(toRelativeMount(refusedMounts, storedValues));

  const { localFiles, secretPaths } = classifyLocalFiles(collected, files.usedLocalFiles);
  const source = toSourceInput(collected, (bytes) => Buffer.from(bytes).toString('base64'));
  const stable = { ...request.options.deploy, stack: request.stack, ...source };
  const input: DeployInput = {
    ...stable,
    reuseAttachments: [...files.usedLocalFiles.values()].some(({ content }) => content === null),
  };
  return {
    status: 'READY',
    ...summary,
    ...listDependencies(collected.stack),
    input,
    services: collected.stack.services.map(({ name }) => name),
    hostMounts: parsed.hostMounts.map(({ path, warning }) => ({
      path,
      warning: maskDiagnostic(warning, storedValues),
    })),
    hash: hashJson({
      ...stable,
      attachments: source.attachments.filter(({ path }) => !secretPaths.has(path)),
    }),
    warnings: [...collected.stack.warnings, ...warnOfUnsetEnvironment(collected)].map((warning) =>
      maskDiagnostic(warning, storedValues),
    ),
    localFiles,
    storedValues,
  };
};
