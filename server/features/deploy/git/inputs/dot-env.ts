// Reads the variables of `.env` beside the first stack file, with the stored variables that each is built from.
import { decodeText } from '../../../../../stack-file/decode-text.ts';
import { StackFileError } from '../../../../../stack-file/value.ts';
import { parseVariablesFile } from '../../../../../stack-file/variables-file.ts';
import type { CommitFiles } from './commit-files.ts';

/** A value, and what it depends on. The dependencies count only if the stack uses the value. */
export type Resolution = {
  value: string | null;
  stored: { name: string; value: string }[];
  fromRepository: string[];
  missing: string[];
};
/** Returns null if this source does not have the variable. */
export type ResolveVariable = (name: string) => Resolution | null;

export const createResolution = (value: string | null): Resolution => ({
  value,
  stored: [],
  fromRepository: [],
  missing: [],
});

/** @throws StackFileError */
const readDotEnv = (files: CommitFiles, resolveStored: ResolveVariable): ResolveVariable => {
  const location = files.locateFile('.env');
  const local = files.findLocalFile(location);
  const kind = local ? local.content && 'file' : files.getEntry(location)?.kind;
  if (kind !== 'file' && kind !== 'unsupported') return () => null;
  const text = decodeText(files.readFile(location));
  if (text === null)
    throw new StackFileError([{ file: location, line: 1, path: '', message: 'is not UTF-8 text' }]);
  const references = new Map<string, Map<string, { hasDefault: boolean }>>();
  const { variables } = parseVariablesFile({ name: location, text }, (name, use) => {
    const key = String(use?.path[0]);
    if (use) references.set(key, (references.get(key) ?? new Map()).set(name, use));
    return resolveStored(name)?.value ?? null;
  });

  return (name) => {
    const value = variables.get(name);
    if (value === undefined) return null;
    const resolution = createResolution(value);
    if (local) resolution.stored.push({ name, value });
    const visited = new Set([name]);
    for (const current of visited)
      for (const [reference, { hasDefault }] of references.get(current) ?? []) {
        const stored = resolveStored(reference);
        if (stored) {
          resolution.stored.push(...stored.stored);
          resolution.fromRepository.push(...stored.fromRepository);
        } else if (variables.has(reference) && reference !== current) visited.add(reference);
        // In a local file, what looks like a name may be part of a password.
        else if (!hasDefault) resolution.missing.push(local ? `one in the value of ${current}` : reference);
      }
    return resolution;
  };
};

/**
 * Reads the file when the first variable is looked up in it, so that a `.env` that only Compose uses cannot block a
 * stack. A file with errors has no variables.
 */
export const createLazyDotEnv = (files: CommitFiles, resolveStored: ResolveVariable) => {
  let resolveFromFile: ResolveVariable | null = null;
  let readError: StackFileError | null = null;

  const readOrRecordError = (): ResolveVariable => {
    try {
      return readDotEnv(files, resolveStored);
    } catch (error) {
      if (!(error instanceof StackFileError)) throw error;
      readError = error;
      return () => null;
    }
  };

  return {
    resolve: (name: string): Resolution | null => {
      resolveFromFile ??= readOrRecordError();
      return resolveFromFile(name);
    },
    /** Returns null if the file is valid or has not been read. */
    getError: (): StackFileError | null => readError,
  };
};
