// Collects the local inputs of a deployment: the stack files, and only the files and variables that they
// reference.

import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { stdinFileName } from '../shared/stdin-file-name.ts';
import { collectStack, createFileResolver, toSourceInput } from '../stack-file/collect.ts';
import { type LoadedStack, loadStack } from '../stack-file/load.ts';
import { toAbsolutePath } from '../stack-file/path.ts';
import { ignoredFile } from '../stack-file/stack.ts';
import { formatDiagnostic, StackFileError } from '../stack-file/value.ts';
import { parseStoredVariables, parseVariablesFile } from '../stack-file/variables-file.ts';
import type { SourceFile } from '../stack-file/yaml.ts';
import { CliError, usageError } from './cli-error.ts';
import type { DeployStackInput } from './generated/documents.ts';
import { getWorkingFolder, isAnyMounted, isSameFile, type ServiceBind } from './linked-folder.ts';
import type { Session } from './session.ts';
import { readDocument } from './values.ts';

type StackSource = Required<Pick<DeployStackInput, 'files' | 'attachments' | 'variables' | 'folder'>>;
/** The source to send to the server, and the images and relative bind mounts of its services. */
export type LocalStack = { source: StackSource; images: string[]; binds: ServiceBind[] };

const readSourceFile = (path: string): SourceFile => ({
  name: path === '-' ? stdinFileName : path,
  text: readDocument(path),
});

const readStackFiles = (paths: readonly string[]): SourceFile[] => {
  if (paths.length === 0)
    throw usageError(
      'Name a stack file: --compose-file FILE.',
      'Example: skep stack deploy -c stack.yml web',
    );
  return paths.map(readSourceFile);
};

export const assertHostFolder = (hostFolder: string): void => {
  if (!hostFolder.startsWith('/'))
    throw usageError(`The host folder '${hostFolder}' is not an absolute path.`, 'Example: /srv/shop');
};

/** Relative paths in all files resolve against the folder of the first file. */
const getBaseFolder = ([first = '-', ...others]: readonly string[], workingFolder: string): string =>
  first === '-' && others.length === 0 ? workingFolder : dirname(resolve(workingFolder, first));

/**
 * With a host folder, all paths resolve as if the stack file were there, which every server understands as `folder`.
 * The referenced files are still read next to the stack file.
 */
const createFileAccess = (paths: readonly string[], hostFolder: string | undefined) => {
  if (hostFolder !== undefined) assertHostFolder(hostFolder);
  const localFolder = getBaseFolder(paths, process.cwd());
  const folder = hostFolder ?? getBaseFolder(paths, getWorkingFolder());
  const resolver = createFileResolver({
    folder,
    locateFile: (written) => toAbsolutePath(localFolder, written),
    isSameFile,
    createError: usageError,
  });
  return { folder, ...resolver };
};

const withStackFileErrors = <T>(run: () => T, hint: string | null = null): T => {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof StackFileError)) throw error;
    throw new CliError('usage', 'BAD_STACK_FILE', error.message, hint);
  }
};

/**
 * Adds the variables of `--variables-file` to the environment. As in Compose, a later file overrides an earlier
 * one, and the environment overrides all files.
 * @throws CliError BAD_STACK_FILE with the line number
 */
export const readVariables = (
  { composeFile = [], variablesFile = [] }: { composeFile?: string[][]; variablesFile?: string[] },
  env: NodeJS.ProcessEnv,
  warn: (line: string) => void,
): NodeJS.ProcessEnv => {
  if ([...composeFile.flat(), ...variablesFile].filter((path) => path === '-').length > 1)
    throw usageError('Only one file can come from standard input.');
  const getVariable = (name: string): string | null =>
    Object.hasOwn(env, name) ? (env[name] ?? null) : null;
  let variables = new Map<string, string>();
  for (const path of variablesFile) {
    const parsed = withStackFileErrors(() =>
      parseVariablesFile(readSourceFile(path), getVariable, variables),
    );
    for (const warning of parsed.warnings) warn(`Warning: ${formatDiagnostic(warning)}`);
    variables = parsed.variables;
  }
  for (const [name, value] of variables)
    if ((getVariable(name) ?? value) !== value)
      warn(`Warning: ${name} is also set in your environment, which overrides --variables-file.`);
  // Without a prototype, a variable named like one of Object's methods is not set.
  return Object.assign(Object.create(null), Object.fromEntries(variables), env);
};

/**
 * Reads the `--variables-file` of a command that stores the values. Returns undefined without the option.
 * @throws CliError BAD_STACK_FILE with the line numbers
 */
export const readStoredVariables = (
  paths: readonly string[] | undefined,
): { name: string; value: string }[] | undefined =>
  paths &&
  withStackFileErrors(
    () => parseStoredVariables(paths.map(readSourceFile)),
    'Nothing was saved. Correct the variables file, and run the command again',
  );

const messageByErrno: Record<string, string> = {
  ENOENT: 'no such file',
  EACCES: 'permission denied',
  EISDIR: 'is a folder',
};

const readAttachment = (path: string): Uint8Array => {
  try {
    return readFileSync(path);
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    throw new Error(messageByErrno[code] ?? message);
  }
};

type StackInput = {
  stack: string;
  paths: readonly string[];
  env: NodeJS.ProcessEnv;
  hostFolder: string | undefined;
  /** Does not read env files, secrets and configs, which need not exist then. */
  ignoreAttachments?: boolean;
};

const parseLocalStack = (
  { stack, paths, env, hostFolder, ignoreAttachments }: StackInput,
  files: ReturnType<typeof readStackFiles>,
): LocalStack => {
  const fileAccess = createFileAccess(paths, hostFolder);
  const collected = withStackFileErrors(() =>
    collectStack(stack, files, {
      ...fileAccess,
      getVariable: (name) => env[name] ?? null,
      readFile: ignoreAttachments ? () => ignoredFile : readAttachment,
    }),
  );
  const { services } = collected.stack;
  const source = toSourceInput(ignoreAttachments ? { ...collected, attachments: [] } : collected, (bytes) =>
    Buffer.from(bytes).toString('base64'),
  );
  const binds = services.flatMap(({ name, relativeBinds = [] }) =>
    relativeBinds.map((bind) => ({ service: name, source: bind.source })),
  );
  return { source, images: services.map(({ image }) => image), binds };
};

/**
 * Validates the files locally, so that errors are reported immediately. In a linked working folder, a stack that
 * already mounts the target of the link keeps it, because the link may not exist on the nodes.
 * @param findCluster returns null if the cluster does not exist yet.
 * @throws CliError BAD_STACK_FILE with line numbers
 */
export const readStackSource = async (
  session: Session,
  input: StackInput,
  findCluster: () => Promise<{ id: string } | null>,
): Promise<LocalStack> => {
  const files = readStackFiles(input.paths);
  const local = parseLocalStack(input, files);
  const realFolder = getBaseFolder(input.paths, process.cwd());
  if (input.hostFolder !== undefined || local.source.folder === realFolder) return local;
  const real = parseLocalStack({ ...input, hostFolder: realFolder }, files);
  const differing = real.binds.filter(({ source }, index) => source !== local.binds[index]?.source);
  if (differing.length === 0) return real;
  const cluster = await findCluster();
  if (!cluster || !(await isAnyMounted(session, cluster.id, differing))) return local;
  session.err(
    `Warning: The relative bind mounts of ${input.stack} stay in ${realFolder}, although docker would move them to ${local.source.folder}. Choose a folder with --host-folder (fleet documents: hostFolder).`,
  );
  return real;
};

/** For `stack config`, which needs no server. @param skipInterpolation leaves variables as they are written */
export const loadStackFiles = (
  paths: readonly string[],
  env: NodeJS.ProcessEnv,
  skipInterpolation: boolean,
  hostFolder?: string,
): LoadedStack =>
  withStackFileErrors(() =>
    loadStack(
      readStackFiles(paths),
      {
        ...createFileAccess(paths, hostFolder),
        getVariable: (name) => env[name] ?? null,
        readFile: readAttachment,
      },
      skipInterpolation,
    ),
  );
