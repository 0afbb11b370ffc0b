// What a deployment needs of this machine: the stack files, and of all other files and variables only what they ask for.
import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { type Loaded, load } from '../stack-file/load.ts';
import { readStack } from '../stack-file/stack.ts';
import { StackFileError } from '../stack-file/value.ts';
import { CliError, usageError } from './complaint.ts';
import type { DeployStackInput } from './generated/documents.ts';
import { readDocument } from './values.ts';

export type Source = Required<Pick<DeployStackInput, 'files' | 'attachments' | 'variables' | 'folder'>>;
/** What is sent, and the images that the services have. */
export type ReadHere = { source: Source; images: string[] };

const filesAt = (paths: readonly string[]): { name: string; text: string }[] => {
  if (paths.length === 0)
    throw usageError(
      'Name a stack file: --compose-file FILE.',
      'Example: skep stack deploy -c stack.yml web',
    );
  return paths.map((path) => ({ name: path === '-' ? 'standard input' : path, text: readDocument(path) }));
};

/** Relative paths begin at the first file, also those of the others. */
const folderOf = ([first = '-', ...others]: readonly string[]): string =>
  first === '-' && others.length === 0 ? process.cwd() : dirname(resolve(first));

const complained = <T>(work: () => T): T => {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof StackFileError)) throw error;
    throw new CliError('usage', 'BAD_STACK_FILE', error.message);
  }
};

const reasons: Record<string, string> = {
  ENOENT: 'no such file',
  EACCES: 'permission denied',
  EISDIR: 'is a folder',
};

const read = (path: string): Uint8Array => {
  try {
    return readFileSync(path);
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    throw new Error(reasons[code] ?? message);
  }
};

/** Checks the files here first, so that a mistake is told at once. @throws Complaint BAD_STACK_FILE with the lines */
export const readSource = (stack: string, paths: readonly string[], env: NodeJS.ProcessEnv): ReadHere => {
  const files = filesAt(paths);
  const folder = folderOf(paths);
  const variables = new Map<string, string>();
  const attachments = new Map<string, Uint8Array>();
  const { services } = complained(() =>
    readStack(stack, files, {
      folder,
      variable: (name) => {
        const value = env[name];
        if (value !== undefined) variables.set(name, value);
        return value ?? null;
      },
      read: (path) => {
        const bytes = attachments.get(path) ?? read(path);
        attachments.set(path, bytes);
        return bytes;
      },
    }),
  );
  const source = {
    files: files.map(({ name, text }) => ({ name, content: text })),
    attachments: [...attachments].map(([path, bytes]) => ({
      path,
      content: Buffer.from(bytes).toString('base64'),
      encoding: 'BASE64' as const,
    })),
    variables: [...variables].map(([name, value]) => ({ name, value })),
    folder,
  };
  return { source, images: services.map(({ image }) => image) };
};

/** For `stack config`, which needs no server. @param skipInterpolation leaves variables as they are written */
export const loadFiles = (
  paths: readonly string[],
  env: NodeJS.ProcessEnv,
  skipInterpolation: boolean,
): Loaded =>
  complained(() =>
    load(
      filesAt(paths),
      { folder: folderOf(paths), variable: (name) => env[name] ?? null, read },
      skipInterpolation,
    ),
  );
