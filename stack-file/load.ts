// Stack files, one after the other through docker's steps, and then as one.
// https://github.com/docker/cli/blob/master/cli/compose/loader/loader.go
import { settleDeclared } from './declared.ts';
import { parseEnvFile } from './env-file.ts';
import { file as fileShape, type StackFile } from './file-shape.ts';
import { checkIgnored } from './ignored.ts';
import {
  type Budget,
  createStackBudget,
  type FileSize,
  LimitError,
  listLargest,
  stackLimits,
  totalSize,
} from './limits.ts';
import { merge } from './merge.ts';
import { absolutePath, expandHome } from './path.ts';
import { createRemarks } from './remarks.ts';
import type { Service } from './service-shape.ts';
import { type Reading, readAs } from './shape.ts';
import { type Path, type Place, type Remark, StackFileError } from './value.ts';
import { type Lookup, replaceVariables } from './variables.ts';
import { readYaml, type Source, type SourceFile } from './yaml.ts';

/** What a stack file needs of the machine of the person who deploys. */
export type Surroundings = {
  /** Where relative paths of all files begin. */
  folder: string;
  variable: Lookup;
  /** By absolute path. @throws Error that says why it cannot be read */
  read(path: string): Uint8Array;
};

export type Loaded = {
  file: StackFile;
  version: number;
  warnings: Remark[];
  /** With what loading has spent of it. */
  budget: Budget;
  /** Of the last file that has it, or has most of the way to it. */
  placeOf(path: Path): Place;
};

const newest = 13;

/** The 8 of "3.8". @throws StackFileError */
const versionOf = ({ name, value, find }: Source): number => {
  const version = value.get('version') ?? '';
  if (version === '' || version === '3') return newest;
  const [, minor] = (typeof version === 'string' && /^3\.(\d+)$/.exec(version)) || [];
  if (minor !== undefined && String(Number(minor)) === minor && Number(minor) <= newest) return Number(minor);
  const message =
    typeof version === 'string'
      ? `unsupported Compose file version: ${version}; use "3.0" to "3.${newest}", or leave it out`
      : 'must be a string; put it in quotes';
  throw new StackFileError([{ file: name, line: find(['version']).line, path: 'version', message }]);
};

/** In both an empty value is taken from outside, if it is set there. */
const withOutside = (
  variables: Record<string, string | null>,
  lookup: Lookup,
): Record<string, string | null> =>
  Object.fromEntries(Object.entries(variables).map(([key, value]) => [key, value || (lookup(key) ?? value)]));

type ReadEnvFile = (path: string) => ReturnType<typeof parseEnvFile>;

/** Parses each file once, and charges the budget for each service that uses it. */
const createReadEnvFile = ({ variable, read }: Surroundings, budget: Budget): ReadEnvFile => {
  const cache = new Map<string, ReturnType<ReadEnvFile> | Error>();
  const parse = (path: string): ReturnType<ReadEnvFile> | Error => {
    try {
      const bytes = read(path);
      if (bytes.length > stackLimits.fileCharacters)
        return new Error(`has ${bytes.length} bytes; the limit is ${stackLimits.fileCharacters}`);
      budget.spend('values', bytes.filter((byte) => byte === 0x0a).length);
      return parseEnvFile(bytes, variable);
    } catch (error) {
      return error as Error;
    }
  };
  return (path) => {
    const parsed = cache.get(path) ?? parse(path);
    cache.set(path, parsed);
    if (parsed instanceof Error) throw parsed;
    budget.spend('values', parsed.variables.length + parsed.odd.length);
    for (const [name, value] of parsed.variables) budget.spend('characters', name.length + value.length);
    return parsed;
  };
};

const resolveEnvironment = (
  service: Service,
  at: Path,
  { folder, variable }: Surroundings,
  { tell, warn }: Reading,
  readEnvFile: ReadEnvFile,
): void => {
  const ofFiles: [string, string][] = [];
  for (const [index, name] of (service.env_file ?? []).entries()) {
    const place = [...at, 'env_file', index];
    try {
      const { variables, odd } = readEnvFile(absolutePath(folder, name));
      for (const entry of variables) ofFiles.push(entry);
      for (const message of odd) warn(place, `${name}: ${message}`);
    } catch (error) {
      tell(place, `${name}: ${(error as Error).message}`);
    }
  }
  const environment = {
    ...withOutside(Object.fromEntries(ofFiles), variable),
    ...withOutside(service.environment ?? {}, variable),
  };
  if (Object.keys(environment).length > 0) service.environment = environment;
};

const resolvePaths = (
  service: Service,
  at: Path,
  { folder, variable }: Surroundings,
  { tell, warn }: Reading,
): void => {
  for (const [index, volume] of (service.volumes ?? []).entries()) {
    if (volume.type !== 'bind') continue;
    const place = [...at, 'volumes', index];
    if (!volume.source) {
      tell(place, 'a bind mount needs a source');
      continue;
    }
    const home = variable('HOME');
    if (volume.source.startsWith('~') && home === null)
      warn(place, 'HOME is not set, so ~ is taken for a folder of this name');
    volume.source = absolutePath(folder, expandHome(volume.source, home));
  }
};

const loadOne = (
  source: Source,
  surroundings: Surroundings,
  {
    version,
    warnings,
    skipInterpolation,
    budget,
    readEnvFile,
  }: Pick<Loaded, 'version' | 'warnings' | 'budget'> & {
    skipInterpolation: boolean;
    readEnvFile: ReadEnvFile;
  },
): StackFile => {
  const placeOf = (path: Path): Place => ({ file: source.name, line: source.find(path).line });
  const { problems, tell, warn } = createRemarks(placeOf, budget, warnings);
  const reading: Reading = { version, budget, problems, tell, warn };
  const check = (): void => {
    if (problems.length > 0) throw new StackFileError(problems);
  };
  checkIgnored(source.value, reading.tell, reading.warn);
  if (!skipInterpolation)
    replaceVariables(source.value, [], surroundings.variable, reading.tell, reading.warn);
  check();
  const file = readAs(fileShape, source.value, [], reading);
  check();
  settleDeclared(file, surroundings.folder, reading);
  for (const [name, service] of Object.entries(file.services ?? {})) {
    try {
      resolveEnvironment(service, ['services', name], surroundings, reading, readEnvFile);
      resolvePaths(service, ['services', name], surroundings, reading);
    } catch (error) {
      if (!(error instanceof LimitError)) throw error;
      tell(['services', name], error.message);
    }
  }
  check();
  return file;
};

/** @throws StackFileError */
const checkFileSizes = (files: readonly SourceFile[]): void => {
  const { fileCharacters, totalFileCharacters } = stackLimits;
  const refuse = (file: string, message: string): StackFileError =>
    new StackFileError([{ file, line: 1, path: '', message }]);
  const sizes = files.map(({ name, text }): FileSize => [name, text.length]);
  for (const [name, size] of sizes)
    if (size > fileCharacters) throw refuse(name, `has ${size} characters; the limit is ${fileCharacters}`);
  const total = totalSize(sizes);
  if (total > totalFileCharacters)
    throw refuse(
      files[0]?.name ?? '',
      `the stack files have ${total} characters together; the limit is ${totalFileCharacters}. The largest are ${listLargest(sizes, 'characters')}`,
    );
};

/** Each use of a variable copies its value. */
const chargeLookup =
  (lookup: Lookup, budget: Budget): Lookup =>
  (name) => {
    const value = lookup(name);
    budget.spend('values', 1);
    budget.spend('characters', value?.length ?? 0);
    return value;
  };

/**
 * @param skipInterpolation leaves variables as they are written
 * @throws StackFileError with all that is wrong in the first file that is refused
 */
export const load = (
  files: readonly SourceFile[],
  surroundings: Surroundings,
  skipInterpolation = false,
): Loaded => {
  const warnings: Remark[] = [];
  const budget = createStackBudget();
  checkFileSizes(files);
  const sources = files.map((file) => readYaml(file, budget));
  const [version = newest, ...others] = sources.map(versionOf);
  const odd = others.findIndex((each) => each !== version);
  if (odd !== -1) {
    const { name, find } = sources[odd + 1] as Source;
    const message = `is 3.${others[odd]} here, but 3.${version} in ${sources[0]?.name}; without a version it is 3.${newest}`;
    throw new StackFileError([{ file: name, line: find(['version']).line, path: 'version', message }]);
  }
  const placeOf = (path: Path): Place => {
    const found = sources.map(({ name, find }) => ({ file: name, ...find(path) }));
    const depth = Math.max(...found.map((each) => each.depth));
    const { file = '', line = 1 } = found.findLast((each) => each.depth === depth) ?? {};
    return { file, line };
  };
  const { warn } = createRemarks(placeOf, budget, warnings);
  const charged = { ...surroundings, variable: chargeLookup(surroundings.variable, budget) };
  const readEnvFile = createReadEnvFile(charged, budget);
  const file = sources
    .map((source) => loadOne(source, charged, { version, warnings, skipInterpolation, budget, readEnvFile }))
    .reduce((base, later) => merge(base, later, warn));
  return { file, version, warnings, budget, placeOf };
};
