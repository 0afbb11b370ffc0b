// Stores named servers with their keys and tokens in $XDG_CONFIG_HOME/skep/contexts.json, which only its owner can read.
import { chmodSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { sh } from '../shared/shell-quote.ts';
import { usageError } from './cli-error.ts';

export type Context = {
  server: string;
  /** Omitted in a context that `skep login` created. */
  key?: string;
  /** The token of `skep login`. It takes the place of the key until `skep logout`, also once it has expired. */
  token?: string;
  /** Certificate pins; each server must match one of them. Omitted if there are none. */
  pins?: readonly string[];
  /** The cluster's name or id. Null selects the only cluster. */
  cluster: string | null;
  /** The host that `self` refers to. Null selects the leader. */
  on: string | null;
  /** Whether a terminal asks before a risky change. Contexts of 0.2.0 and earlier lack it, and do not ask. */
  confirm?: boolean;
};

export type Contexts = { current: string | null; contexts: Record<string, Context> };

export const getContextsPath = (env: NodeJS.ProcessEnv): string =>
  join(env.XDG_CONFIG_HOME || join(env.HOME || homedir(), '.config'), 'skep', 'contexts.json');

/** @throws CliError if other users can read the file, or if it is not valid JSON */
export const readContexts = (
  env: NodeJS.ProcessEnv,
  platform: NodeJS.Platform = process.platform,
): Contexts => {
  const path = getContextsPath(env);
  let text: string;
  try {
    // Windows protects the user's folder with access lists, and Node reports mode 666 for every writable file there.
    if (platform !== 'win32' && (statSync(path).mode & 0o077) !== 0)
      throw usageError(`${path} contains keys, and other users can read it.`, sh`Run: chmod 600 ${path}`);
    text = readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return { current: null, contexts: {} };
    throw error;
  }
  try {
    const { current = null, contexts = {} } = JSON.parse(text) as Partial<Contexts>;
    return { current, contexts };
  } catch {
    throw usageError(`${path} is not valid JSON.`, 'Fix or delete it, then run: skep context create');
  }
};

/** Replaces the file atomically. */
export const writeContexts = (env: NodeJS.ProcessEnv, contexts: Contexts): void => {
  const path = getContextsPath(env);
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const tempPath = `${path}.${process.pid}`;
  writeFileSync(tempPath, `${JSON.stringify(contexts, null, 2)}\n`, { mode: 0o600 });
  chmodSync(tempPath, 0o600);
  renameSync(tempPath, path);
};

/** @throws CliError BAD_USAGE */
export const assertContextName = (name: string): void => {
  if (!/^[\w.-]+$/.test(name))
    throw usageError(`'${name}' is not a valid name.`, 'Use letters, digits, _, - and .');
};

/** @throws CliError if no context has that name */
export const getContext = (contexts: Contexts, name: string): Context => {
  const context = Object.hasOwn(contexts.contexts, name) ? contexts.contexts[name] : undefined;
  if (!context) throw usageError(`There is no context ${name}.`, 'List contexts: skep context ls');
  return context;
};
