// Looks up the variables of a followed stack: its own, then the repository's confirmed ones, then those of `.env`. The
// server's environment is never used.
import { formatPath, StackFileError } from '../../../../stack-file/value.ts';
import type { VariableLookup, VariableUse } from '../../../../stack-file/variables.ts';
import type { CommitFiles } from './commit-files.ts';
import { createResolution, type Resolution, type ResolveVariable, readDotEnv } from './dot-env.ts';
import type { CollectRequest } from './request.ts';
import { hiddenValue, type StoredValueUse, toStoredValueUse } from './stored-values.ts';

const isPathUse = ({ path }: VariableUse): boolean =>
  path[0] === 'services' ? path[2] === 'volumes' || path[2] === 'env_file' : path[2] === 'file';

export type StackVariables = ReturnType<typeof createStackVariables>;

export const createStackVariables = (
  { options, repositoryVariables }: CollectRequest,
  files: CommitFiles,
) => {
  const fromRepository = new Set<string>();
  const missing = new Set<string>();
  const storedValues = new Map<string, StoredValueUse>();
  const pathsWithStoredValues = new Set<string>();
  const resolutions = new Map<string, Resolution | null>();
  let dotEnv: ResolveVariable | StackFileError | null = options.readsDotEnv ? null : () => null;

  const resolveStored: ResolveVariable = (name) => {
    const own = Object.hasOwn(options.variables, name) ? options.variables[name] : undefined;
    const value = own ?? repositoryVariables.get(name);
    if (value === undefined) return null;
    const isUsable = own !== undefined || options.confirmedVariables.includes(name);
    return {
      ...createResolution(isUsable ? value : null),
      stored: isUsable ? [{ name, value }] : [],
      fromRepository: own === undefined ? [name] : [],
    };
  };

  /** The file is read only once a variable needs it, so that one which Compose alone uses blocks nothing. */
  const resolveDotEnv: ResolveVariable = (name) => {
    try {
      dotEnv ??= readDotEnv(files, resolveStored);
    } catch (error) {
      if (!(error instanceof StackFileError)) throw error;
      dotEnv = error;
    }
    return dotEnv instanceof StackFileError ? null : dotEnv(name);
  };

  /** Without a host folder, `$PWD` exists only in paths, which are read from the commit or refused. */
  const resolveWorkingFolder = (use: VariableUse | undefined): Resolution => {
    if (options.hostFolder !== null || (use && isPathUse(use))) return createResolution(files.folder);
    return { ...createResolution(null), missing: ['PWD'] };
  };

  const getVariable: VariableLookup = (name, use) => {
    if (!resolutions.has(name)) resolutions.set(name, resolveStored(name) ?? resolveDotEnv(name));
    const resolution = resolutions.get(name) ?? (name === 'PWD' ? resolveWorkingFolder(use) : null);
    const path = formatPath(use?.path ?? []);
    if (!resolution) {
      // With `environment: ${NAME}`, a secret takes the name of its variable from another value.
      const isNameStored = use?.text === '' && pathsWithStoredValues.has(path);
      if (use && !use.hasDefault) missing.add(isNameStored ? hiddenValue : name);
      return null;
    }
    for (const variable of resolution.fromRepository) fromRepository.add(variable);
    for (const variable of resolution.missing) missing.add(variable);
    for (const stored of resolution.stored) {
      const storedUse = toStoredValueUse(stored, use);
      storedValues.set(JSON.stringify({ ...storedUse, value: '' }), storedUse);
      pathsWithStoredValues.add(path);
    }
    return resolution.value;
  };

  return {
    getVariable,
    getDotEnvError: (): StackFileError | null => (dotEnv instanceof StackFileError ? dotEnv : null),
    listStoredValues: (): StoredValueUse[] => [...storedValues.values()],
    summarize: () => ({
      repositoryVariables: [...fromRepository].sort(),
      unconfirmedVariables: [...fromRepository]
        .filter((name) => !options.confirmedVariables.includes(name))
        .sort(),
      missingVariables: [...missing].sort(),
    }),
  };
};
