// Environment variables of a service. They may be secrets, so they go to the server apart from the specification.
import { readFileSync } from 'node:fs';
import { parseEnvFile } from '../../stack-file/env-file.ts';
import { usageError } from '../complaint.ts';
import type { EnvironmentVariableInput } from '../generated/documents.ts';
import type { Flag, Given } from './flag.ts';

const none = (): void => undefined;

export const environmentFlags: readonly Flag[] = [
  {
    name: 'env',
    short: 'e',
    value: '<key[=value]>',
    many: true,
    help: 'environment variable; KEY alone takes the value from your shell',
    change: none,
  },
  {
    name: 'env-file',
    value: '<file>',
    many: true,
    help: 'read environment variables from a file',
    change: none,
  },
  {
    name: 'env-add',
    on: 'update',
    value: '<key[=value]>',
    many: true,
    help: 'add or change: environment variable',
    change: none,
  },
  {
    name: 'env-rm',
    on: 'update',
    value: '<key>',
    many: true,
    help: 'remove: environment variable',
    change: none,
  },
];

/** @throws Complaint that names the flag */
const readEach = <Read>(flag: string, texts: readonly string[] = [], read: (text: string) => Read): Read[] =>
  texts.map((text) => {
    try {
      return read(text);
    } catch (error) {
      throw usageError(`--${flag}: ${(error as Error).message}`, 'See: skep service create --help');
    }
  });

const nameOf = (text: string): string => {
  // Docker looks for a variable that is called `NAME=value`, and says nothing.
  if (text === '' || text.includes('=')) throw new Error(`${JSON.stringify(text)}: give the name alone`);
  return text;
};

/** Without a value: as in the caller's own environment, and unset where that has none. */
const variableOf = (text: string): EnvironmentVariableInput => {
  const [, name = '', value] = /^([^=]*)(?:=(.*))?$/s.exec(text) ?? [];
  if (name === '') throw new Error(`${JSON.stringify(text)} has no name before =`);
  const found = value ?? process.env[name];
  return found === undefined ? { name, unset: true } : { name, value: found };
};

/** @param warn told of what docker reads otherwise than it looks */
const inFile = (path: string, warn: (text: string) => void): EnvironmentVariableInput[] => {
  const { variables, odd } = parseEnvFile(
    readFileSync(path === '-' ? 0 : path),
    (name) => process.env[name] ?? null,
  );
  for (const text of odd) warn(`${path}: ${text}`);
  return variables.map(([name, value]) => ({ name, value }));
};

const lastOfEach = (all: readonly EnvironmentVariableInput[]): EnvironmentVariableInput[] =>
  all.filter(({ name }, at) => !all.slice(at + 1).some((later) => later.name === name));

/** For the mutation. Undefined: nothing was given. @throws Complaint */
export const environmentOf = (
  given: Given,
  warn: (text: string) => void,
): {
  env?: EnvironmentVariableInput[];
  setEnv?: EnvironmentVariableInput[];
  removeEnv?: string[];
} => {
  const [files, single, added, removed] = ['env-file', 'env', 'env-add', 'env-rm'].map((name) =>
    given.get(name),
  );
  const whole = [
    ...readEach('env-file', files, (path) => inFile(path, warn)).flat(),
    ...readEach('env', single, variableOf),
  ];
  return {
    ...(whole.length > 0 && { env: lastOfEach(whole) }),
    ...(added && { setEnv: lastOfEach(readEach('env-add', added, variableOf)) }),
    ...(removed && { removeEnv: readEach('env-rm', removed, nameOf) }),
  };
};
