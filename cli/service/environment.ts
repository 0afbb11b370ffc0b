// The flags for a service's environment variables. The values may be secrets, so they are sent separately
// from the spec.
import { readFileSync } from 'node:fs';
import { parseEnvFile } from '../../stack-file/env-file.ts';
import { usageError } from '../cli-error.ts';
import type { EnvironmentVariableInput } from '../generated/documents.ts';
import type { Flag, FlagValues } from './flag.ts';

const noChange = (): void => undefined;

export const environmentFlags: readonly Flag[] = [
  {
    name: 'env',
    short: 'e',
    value: '<key[=value]>',
    repeatable: true,
    help: 'environment variable; KEY alone takes the value from your shell',
    change: noChange,
  },
  {
    name: 'env-file',
    value: '<file>',
    repeatable: true,
    help: 'read environment variables from a file',
    change: noChange,
  },
  {
    name: 'env-add',
    onlyFor: 'update',
    value: '<key[=value]>',
    repeatable: true,
    help: 'add or change: environment variable',
    change: noChange,
  },
  {
    name: 'env-rm',
    onlyFor: 'update',
    value: '<key>',
    repeatable: true,
    help: 'remove: environment variable',
    change: noChange,
  },
];

/** @throws CliError that names the flag */
const parseEach = <Parsed>(
  flag: string,
  texts: readonly string[] = [],
  parse: (text: string) => Parsed,
): Parsed[] =>
  texts.map((text) => {
    try {
      return parse(text);
    } catch (error) {
      throw usageError(`--${flag}: ${(error as Error).message}`, 'See: skep service create --help');
    }
  });

const parseVariableName = (text: string): string => {
  // Docker would look for a variable named `NAME=value` and silently do nothing.
  if (text === '' || text.includes('=')) throw new Error(`${JSON.stringify(text)}: give the name alone`);
  return text;
};

/** A name without a value takes it from the caller's environment, and is unset if it is not defined there. */
const parseVariable = (text: string): EnvironmentVariableInput => {
  const [, name = '', value] = /^([^=]*)(?:=(.*))?$/s.exec(text) ?? [];
  if (name === '') throw new Error(`${JSON.stringify(text)} has no name before =`);
  const resolved = value ?? process.env[name];
  return resolved === undefined ? { name, unset: true } : { name, value: resolved };
};

/** @param warn called for each line that Docker interprets differently than it appears */
const readEnvFile = (path: string, warn: (text: string) => void): EnvironmentVariableInput[] => {
  const { variables, warnings } = parseEnvFile(
    readFileSync(path === '-' ? 0 : path),
    (name) => process.env[name] ?? null,
  );
  for (const text of warnings) warn(`${path}: ${text}`);
  return variables.map(([name, value]) => ({ name, value }));
};

const dedupeByName = (variables: readonly EnvironmentVariableInput[]): EnvironmentVariableInput[] =>
  variables.filter(({ name }, index) => !variables.slice(index + 1).some((later) => later.name === name));

/**
 * Builds the environment inputs of the mutation, omitting those whose flags were not used.
 * @throws CliError
 */
export const toEnvironmentInput = (
  flagValues: FlagValues,
  warn: (text: string) => void,
): {
  env?: EnvironmentVariableInput[];
  setEnv?: EnvironmentVariableInput[];
  removeEnv?: string[];
} => {
  const [files, single, added, removed] = ['env-file', 'env', 'env-add', 'env-rm'].map((name) =>
    flagValues.get(name),
  );
  const replacement = [
    ...parseEach('env-file', files, (path) => readEnvFile(path, warn)).flat(),
    ...parseEach('env', single, parseVariable),
  ];
  return {
    ...(replacement.length > 0 && { env: dedupeByName(replacement) }),
    ...(added && { setEnv: dedupeByName(parseEach('env-add', added, parseVariable)) }),
    ...(removed && { removeEnv: parseEach('env-rm', removed, parseVariableName) }),
  };
};
