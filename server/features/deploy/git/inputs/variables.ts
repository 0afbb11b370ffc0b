// Looks up the variables of a followed stack: its own, then the repository's confirmed ones, then those of `.env`. The
// server's environment is never used.
import { formatPath } from '../../../../../stack-file/value.ts';
import type { VariableLookup, VariableUse } from '../../../../../stack-file/variables.ts';
import type { CommitFiles } from './commit-files.ts';
import { createLazyDotEnv, createResolution, type Resolution, type ResolveVariable } from './dot-env.ts';
import type { CollectRequest } from './request.ts';
import { hiddenValue, type StoredValueUse, toStoredValueUse } from './stored-values.ts';

/** Whether the variable is part of a file's path: in a service's volumes or `env_file`, or a secret's or config's `file`. */
const isPathUse = ({ path }: VariableUse): boolean =>
  path[0] === 'services' ? path[2] === 'volumes' || path[2] === 'env_file' : path[2] === 'file';

export const createStackVariables = (
  { options, repositoryVariables }: CollectRequest,
  files: CommitFiles,
) => {
  const fromRepository = new Set<string>();
  const missing = new Set<string>();
  const storedValues = new Map<string, StoredValueUse>();
  const pathsWithStoredValues = new Set<string>();
  const resolutions = new Map<string, Resolution | null>();

  /** A variable of the repository has no value for this stack until a user has confirmed it. */
  const resolveStored: ResolveVariable = (name) => {
    const stackValue = Object.hasOwn(options.variables, name) ? options.variables[name] : undefined;
    if (stackValue !== undefined)
      return { ...createResolution(stackValue), stored: [{ name, value: stackValue }] };
    const value = repositoryVariables.get(name);
    if (value === undefined) return null;
    if (!options.confirmedVariables.includes(name))
      return { ...createResolution(null), fromRepository: [name] };
    return { ...createResolution(value), stored: [{ name, value }], fromRepository: [name] };
  };

  const dotEnv = createLazyDotEnv(files, resolveStored);
  const resolveDotEnv: ResolveVariable = (name) => (options.readsDotEnv ? dotEnv.resolve(name) : null);

  /** Without a host folder, `$PWD` exists only in paths, which are read from the commit or refused. */
  const resolveWorkingFolder = (use: VariableUse | undefined): Resolution => {
    if (options.hostFolder !== null || (use && isPathUse(use))) return createResolution(files.folder);
    return { ...createResolution(null), missing: ['PWD'] };
  };

  const recordMissing = (name: string, use: VariableUse): void => {
    // With `environment: ${NAME}`, a secret takes the name of its variable from another value.
    const isNameStored = use.text === '' && pathsWithStoredValues.has(formatPath(use.path));
    missing.add(isNameStored ? hiddenValue : name);
  };

  const recordDependencies = (resolution: Resolution, use: VariableUse | undefined): void => {
    for (const variable of resolution.fromRepository) fromRepository.add(variable);
    for (const variable of resolution.missing) missing.add(variable);
    for (const stored of resolution.stored) {
      const storedUse = toStoredValueUse(stored, use);
      storedValues.set(JSON.stringify({ ...storedUse, value: '' }), storedUse);
      pathsWithStoredValues.add(formatPath(use?.path ?? []));
    }
  };

  const resolve = (name: string, use: VariableUse | undefined): Resolution | null => {
    if (!resolutions.has(name)) resolutions.set(name, resolveStored(name) ?? resolveDotEnv(name));
    return resolutions.get(name) ?? (name === 'PWD' ? resolveWorkingFolder(use) : null);
  };

  const isUnconfirmed = (name: string): boolean => !options.confirmedVariables.includes(name);

  const getVariable: VariableLookup = (name, use) => {
    const resolution = resolve(name, use);
    if (resolution) recordDependencies(resolution, use);
    else if (use && !use.hasDefault) recordMissing(name, use);
    return resolution?.value ?? null;
  };

  return {
    getVariable,
    /** Whether the stack waits for this value, or for a part of it. */
    isUnknown: (name: string, use: VariableUse): boolean => {
      const resolution = resolve(name, use);
      if (!resolution) return !use.hasDefault;
      return resolution.missing.length > 0 || resolution.fromRepository.some(isUnconfirmed);
    },
    getDotEnvError: dotEnv.getError,
    listStoredValues: (): StoredValueUse[] => [...storedValues.values()],
    summarize: () => ({
      repositoryVariables: [...fromRepository].sort(),
      unconfirmedVariables: [...fromRepository].filter(isUnconfirmed).sort(),
      missingVariables: [...missing].sort(),
    }),
  };
};
