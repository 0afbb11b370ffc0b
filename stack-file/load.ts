// Loads each stack file with the same steps as Docker, then merges them.
// https://github.com/docker/cli/blob/master/cli/compose/loader/loader.go

import { convertComposeValues, removeComposeOnlyKeys } from './compose-forms.ts';
import { normalizeDeclarations } from './declarations.ts';
import { createDiagnostics } from './diagnostics.ts';
import { parseEnvFile } from './env-file.ts';
import { stackFileSchema as fileShape, type StackFile } from './file-schema.ts';
import {
  type Budget,
  createStackBudget,
  type FileSize,
  formatLargestFiles,
  LimitError,
  stackLimits,
  totalSize,
} from './limits.ts';
import { mergeStackFiles } from './merge.ts';
import { isMountList, replaceMounts } from './mounts-as-configs.ts';
import { expandHome, isAbsolute, toAbsolutePath } from './path.ts';
import { type ParseContext, parseWithSchema } from './schema.ts';
import type { Service } from './service-schema.ts';
import { isSopsEncrypted } from './sops.ts';
import { checkUnsupportedKeys } from './unsupported-keys.ts';
import { type Diagnostic, type Path, type SourceLocation, StackFileError } from './value.ts';
import { replaceVariables, type VariableLookup } from './variables.ts';
import type { ServiceVolume } from './volume.ts';
import { type ParsedFile, readYaml, type SourceFile } from './yaml.ts';

/** What a stack file needs from the machine of the user who deploys it. */
export type LoadEnvironment = {
  /** The base folder for relative paths in all files. */
  folder: string;
  /** Returns the absolute path of an env file, secret or config, if they are not relative to `folder`. */
  resolveFile?: (path: string) => string;
  getVariable: VariableLookup;
  /**
   * Reads a file by its absolute path.
   * @throws Error with the reason if it cannot be read
   */
  readFile(path: string, isEnvFile?: boolean): Uint8Array;
  /** The file of a secret or config may be unreadable. The object then has `missingFile` and no data. */
  mayOmitFile?: boolean;
  /** Edits the values of all files in place, before they are interpolated. */
  editFiles?: (values: readonly ParsedFile['value'][]) => void;
};

export type LoadedStack = {
  file: StackFile;
  version: number;
  /** False if the values still have their variables as they were written. */
  isInterpolated: boolean;
  warnings: Diagnostic[];
  /** The budget, including what loading has already spent. */
  budget: Budget;
  /** The sources, as they were written, of the bind mounts that depend on where and by whom they are deployed. */
  relativeSources: Map<ServiceVolume, string>;
  /** Locates a path in the last file that contains it, or else the longest prefix of it. */
  locate(path: Path): SourceLocation;
};

const latestMinorVersion = 13;

/**
 * Returns the minor version: 8 for "3.8".
 * @throws StackFileError
 */
const parseMinorVersion = ({ name, value, find }: ParsedFile): number => {
  const version = value.get('version') ?? '';
  if (version === '' || version === '3') return latestMinorVersion;
  const [, minor] = (typeof version === 'string' && /^3\.(\d+)$/.exec(version)) || [];
  if (minor !== undefined && String(Number(minor)) === minor && Number(minor) <= latestMinorVersion)
    return Number(minor);
  const message =
    typeof version !== 'string'
      ? 'must be a string; put it in quotes'
      : isSopsEncrypted(version)
        ? 'is encrypted with SOPS; deploy the output of sops --decrypt'
        : `unsupported Compose file version: ${version}; use "3.0" to "3.${latestMinorVersion}", or leave it out`;
  throw new StackFileError([{ file: name, line: find(['version']).line, path: 'version', message }]);
};

/**
 * In both `environment` and env files, an empty value is taken from the user's environment if it is set
 * there.
 */
const fillFromEnvironment = (
  variables: Record<string, string | null>,
  lookup: VariableLookup,
): Record<string, string | null> =>
  Object.fromEntries(Object.entries(variables).map(([key, value]) => [key, value || (lookup(key) ?? value)]));

type ReadEnvFile = (path: string) => ReturnType<typeof parseEnvFile>;

/** Parses each file once, and charges the budget for each service that uses it. */
const createReadEnvFile = ({ getVariable, readFile }: LoadEnvironment, budget: Budget): ReadEnvFile => {
  const cache = new Map<string, ReturnType<ReadEnvFile> | Error>();
  const parse = (path: string): ReturnType<ReadEnvFile> | Error => {
    try {
      const bytes = readFile(path, true);
      if (bytes.length > stackLimits.fileCharacters)
        return new Error(`has ${bytes.length} bytes; the limit is ${stackLimits.fileCharacters}`);
      budget.spend('values', bytes.filter((byte) => byte === 0x0a).length);
      return parseEnvFile(bytes, getVariable);
    } catch (error) {
      return error as Error;
    }
  };
  return (path) => {
    const parsed = cache.get(path) ?? parse(path);
    cache.set(path, parsed);
    if (parsed instanceof Error) throw parsed;
    budget.spend('values', parsed.variables.length + parsed.warnings.length);
    for (const [name, value] of parsed.variables) budget.spend('characters', name.length + value.length);
    return parsed;
  };
};

const resolveEnvironment = (
  service: Service,
  servicePath: Path,
  { getVariable }: LoadEnvironment,
  { report, warn }: ParseContext,
  readEnvFile: ReadEnvFile,
): void => {
  const fileVariables: [string, string][] = [];
  for (const [index, name] of (service.env_file ?? []).entries()) {
    const itemPath = [...servicePath, 'env_file', index];
    try {
      const { variables, warnings } = readEnvFile(name);
      for (const entry of variables) fileVariables.push(entry);
      for (const message of warnings) warn(itemPath, `${name}: ${message}`);
    } catch (error) {
      report(itemPath, `${name}: ${(error as Error).message}`);
    }
  }
  const environment = {
    ...fillFromEnvironment(Object.fromEntries(fileVariables), getVariable),
    ...fillFromEnvironment(service.environment ?? {}, getVariable),
  };
  if (Object.keys(environment).length > 0) service.environment = environment;
};

const resolvePaths = (
  service: Service,
  servicePath: Path,
  { folder, getVariable }: LoadEnvironment,
  { report, warn }: ParseContext,
  { relativeSources, workingFolder }: Pick<LoadedStack, 'relativeSources'> & { workingFolder: string | null },
): void => {
  for (const [index, volume] of (service.volumes ?? []).entries()) {
    if (volume.type !== 'bind') continue;
    const itemPath = [...servicePath, 'volumes', index];
    if (!volume.source) {
      report(itemPath, 'a bind mount needs a source');
      continue;
    }
    const home = volume.source.startsWith('~')
      ? getVariable('HOME', { path: itemPath, text: volume.source, hasDefault: false })
      : null;
    if (volume.source.startsWith('~') && home === null)
      warn(itemPath, 'HOME is not set, so ~ is taken for a folder of this name');
    if (!isAbsolute(volume.source)) relativeSources.set(volume, volume.source);
    else if (workingFolder && `${volume.source}/`.startsWith(`${workingFolder}/`))
      relativeSources.set(volume, `$PWD${volume.source.slice(workingFolder.length)}`);
    volume.source = toAbsolutePath(folder, expandHome(volume.source, home));
  }
};

const getFileResolver = ({ folder, resolveFile }: LoadEnvironment): ((path: string) => string) =>
  resolveFile ?? ((path) => toAbsolutePath(folder, path));

const loadFile = (
  source: ParsedFile,
  environment: LoadEnvironment,
  {
    version,
    warnings,
    skipInterpolation,
    budget,
    readEnvFile,
    relativeSources,
  }: Pick<LoadedStack, 'relativeSources' | 'version' | 'warnings' | 'budget'> & {
    skipInterpolation: boolean;
    readEnvFile: ReadEnvFile;
  },
): StackFile => {
  const locate = (path: Path): SourceLocation => ({ file: source.name, line: source.find(path).line });
  const { problems, report, warn } = createDiagnostics(locate, budget, warnings);
  const context: ParseContext = { version, budget, problems, report, warn };
  const throwIfProblems = (): void => {
    if (problems.length > 0) throw new StackFileError(problems);
  };
  removeComposeOnlyKeys(source.value, context.warn);
  checkUnsupportedKeys(source.value, context.report, context.warn);
  // PWD is not looked up unless the file uses it, because every variable that is looked up is sent and stored.
  let workingFolder: string | null = null;
  const getVariable: VariableLookup = (name, use) => {
    const value = environment.getVariable(name, use);
    if (name === 'PWD') workingFolder = value;
    return value;
  };
  if (!skipInterpolation) replaceVariables(source.value, [], getVariable, context.report, context.warn);
  throwIfProblems();
  convertComposeValues(source.value);
  const file = parseWithSchema(fileShape, source.value, [], context);
  throwIfProblems();
  const resolveFile = getFileResolver(environment);
  normalizeDeclarations(file, resolveFile, context);
  for (const [name, service] of Object.entries(file.services ?? {})) {
    try {
      resolveEnvironment(service, ['services', name], environment, context, (path) =>
        readEnvFile(resolveFile(path)),
      );
      resolvePaths(service, ['services', name], environment, context, { relativeSources, workingFolder });
    } catch (error) {
      if (!(error instanceof LimitError)) throw error;
      report(['services', name], error.message);
    }
  }
  throwIfProblems();
  return file;
};

/** @throws StackFileError */
const checkFileSizes = (files: readonly SourceFile[]): void => {
  const { fileCharacters, totalFileCharacters } = stackLimits;
  const createError = (file: string, message: string): StackFileError =>
    new StackFileError([{ file, line: 1, path: '', message }]);
  const sizes = files.map(({ name, text }): FileSize => [name, text.length]);
  for (const [name, size] of sizes)
    if (size > fileCharacters)
      throw createError(name, `has ${size} characters; the limit is ${fileCharacters}`);
  const total = totalSize(sizes);
  if (total > totalFileCharacters)
    throw createError(
      files[0]?.name ?? '',
      `the stack files have ${total} characters together; the limit is ${totalFileCharacters}. The largest are ${formatLargestFiles(sizes, 'characters')}`,
    );
};

/** Each use of a variable copies its value. */
const chargeLookup =
  (lookup: VariableLookup, budget: Budget): VariableLookup =>
  (name, use) => {
    const value = lookup(name, use);
    budget.spend('values', 1);
    budget.spend('characters', value?.length ?? 0);
    return value;
  };

/**
 * @param skipInterpolation leaves variables as they are written
 * @throws StackFileError with all problems of the first invalid file
 */
export const loadStack = (
  files: readonly SourceFile[],
  environment: LoadEnvironment,
  skipInterpolation = false,
): LoadedStack => {
  const warnings: Diagnostic[] = [];
  const budget = createStackBudget();
  checkFileSizes(files);
  const parsedFiles = files.map((file) => readYaml(file, budget));
  const sources = parsedFiles.filter((source, index) => index === 0 || !isMountList(source));
  const [version = latestMinorVersion, ...others] = sources.map(parseMinorVersion);
  const mismatchIndex = others.findIndex((item) => item !== version);
  if (mismatchIndex !== -1) {
    const { name, find } = sources[mismatchIndex + 1] as ParsedFile;
    const message = `is 3.${others[mismatchIndex]} here, but 3.${version} in ${sources[0]?.name}; without a version it is 3.${latestMinorVersion}`;
    throw new StackFileError([{ file: name, line: find(['version']).line, path: 'version', message }]);
  }
  const locate = (path: Path): SourceLocation => {
    const found = sources.map(({ name, find }) => ({ file: name, ...find(path) }));
    const depth = Math.max(...found.map((item) => item.depth));
    const { file = '', line = 1 } = found.findLast((item) => item.depth === depth) ?? {};
    return { file, line };
  };
  environment.editFiles?.(sources.map(({ value }) => value));
  const { warn, fail } = createDiagnostics(locate, budget, warnings);
  const chargedEnvironment = { ...environment, getVariable: chargeLookup(environment.getVariable, budget) };
  const readEnvFile = createReadEnvFile(chargedEnvironment, budget);
  const relativeSources: LoadedStack['relativeSources'] = new Map();
  const file = sources
    .map((source) =>
      loadFile(source, chargedEnvironment, {
        version,
        warnings,
        skipInterpolation,
        budget,
        readEnvFile,
        relativeSources,
      }),
    )
    .reduce((base, override) => mergeStackFiles(base, override, warn));
  for (const list of parsedFiles.filter((source) => !sources.includes(source)))
    replaceMounts(file, list, getFileResolver(environment), fail);
  return { file, version, isInterpolated: !skipInterpolation, warnings, budget, relativeSources, locate };
};
