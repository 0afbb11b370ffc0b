// A PostgreSQL of Debian's or conda-forge's packages, started for tests in a folder of its own, as a user without rights.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { freePort } from './processes.ts';

const debian = '/usr/lib/postgresql';
/** Where the programs are: beside `postgres` on the path, or where Debian puts them. */
const programs = (): string => {
  const onPath = (process.env.PATH ?? '')
    .split(':')
    .find((folder) => existsSync(join(folder, 'pg_basebackup')) && existsSync(join(folder, 'initdb')));
  const newest = existsSync(debian)
    ? readdirSync(debian)
        .sort((a, b) => Number(a) - Number(b))
        .at(-1)
    : undefined;
  if (newest !== undefined) return join(debian, newest, 'bin');
  if (onPath !== undefined) return onPath;
  throw new Error('PostgreSQL is missing: apt-get install postgresql');
};

/** The path of one of PostgreSQL's programs, such as `pg_dump`. */
export const postgresProgram = (name: string): string => join(programs(), name);

/** PostgreSQL refuses to run as root: `nobody` then. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};

export type Postgres = {
  /** Without the database's name. */
  url: string;
  port: number;
  pid(): number;
  /** A new, empty database. @returns its address. */
  createDatabase(name: string): Promise<string>;
  /** Another one that follows this one; `commit` waits for it when `synchronous` is set. */
  copy(port?: number): Promise<Postgres>;
  /** Makes a copy take writes. */
  promote(): Promise<void>;
  query(text: string): Promise<Record<string, unknown>[]>;
  kill(signal: NodeJS.Signals): Promise<void>;
  stop(): Promise<void>;
};

const start = async (folder: string, port: number): Promise<Postgres> => {
  const bin = programs();
  const run = (program: string, ...args: string[]): void =>
    void execFileSync(join(bin, program), args, {
      ...user,
      cwd: folder,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
  const data = join(folder, 'data');
  const log: string[] = [];
  const child: ChildProcess = spawn(join(bin, 'postgres'), ['-D', data, '-p', String(port), '-k', folder], {
    ...user,
    cwd: folder,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  child.stderr?.on('data', (part) => {
    log.push(String(part));
    if (log.length > 50) log.shift();
  });
  const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
  const url = `postgres://skep@127.0.0.1:${port}`;
  const query = async (text: string): Promise<Record<string, unknown>[]> => {
    const client = new pg.Client({ connectionString: `${url}/postgres` });
    client.on('error', () => undefined);
    await client.connect();
    try {
      return (await client.query(text)).rows;
    } finally {
      await client.end();
    }
  };
  const kill = async (signal: NodeJS.Signals): Promise<void> => {
    child.kill(signal);
    await ended;
  };
  for (;;) {
    if (child.exitCode !== null) throw new Error(`PostgreSQL ended: ${log.join('')}`);
    const isUp = await query('SELECT 1').then(
      () => true,
      () => false,
    );
    if (isUp) break;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  return {
    url,
    port,
    pid: () => child.pid ?? 0,
    createDatabase: async (name) => {
      await query(`CREATE DATABASE "${name}"`);
      return `${url}/${name}`;
    },
    copy: async (at) => {
      const beside = newFolder();
      run(
        'pg_basebackup',
        '-D',
        join(beside, 'data'),
        '-R',
        '-X',
        'stream',
        '-c',
        'fast',
        '-d',
        `${url}/postgres?application_name=copy`,
      );
      return start(beside, at ?? (await freePort()));
    },
    promote: async () => void (await query('SELECT pg_promote()')),
    query,
    kill,
    stop: async () => {
      await kill('SIGQUIT');
      rmSync(folder, { recursive: true, force: true });
    },
  };
};

const newFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-pg-'));
  chmodSync(folder, 0o700);
  if (user.uid !== undefined) chownSync(folder, user.uid, user.gid);
  return folder;
};

/** On loopback, for the user `skep` without a password. @param settings lines for postgresql.conf. */
export const startPostgres = async (settings: readonly string[] = ['fsync = off']): Promise<Postgres> => {
  const folder = newFolder();
  const data = join(folder, 'data');
  mkdirSync(data, { mode: 0o700 });
  if (user.uid !== undefined) chownSync(data, user.uid, user.gid);
  execFileSync(
    join(programs(), 'initdb'),
    ['-D', data, '-U', 'skep', '-A', 'trust', '-N', '--no-locale', '-E', 'UTF8'],
    {
      ...user,
      cwd: folder,
      stdio: 'ignore',
    },
  );
  const common = ["listen_addresses = '127.0.0.1'", 'max_connections = 200', 'shared_buffers = 32MB'];
  writeFileSync(join(data, 'postgresql.auto.conf'), `${[...common, ...settings].join('\n')}\n`);
  return start(folder, await freePort());
};
