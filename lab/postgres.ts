// Starts PostgreSQL from Debian's or conda-forge's packages for tests, in a temporary folder and as an
// unprivileged user.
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
import { reservePort } from './processes.ts';

const debianRoot = '/usr/lib/postgresql';
/**
 * Returns the folder of PostgreSQL's programs: that of the newest Debian installation, or else one on the
 * PATH.
 */
const findBinDir = (): string => {
  const onPath = (process.env.PATH ?? '')
    .split(':')
    .find((folder) => existsSync(join(folder, 'pg_basebackup')) && existsSync(join(folder, 'initdb')));
  const newest = existsSync(debianRoot)
    ? readdirSync(debianRoot)
        .sort((a, b) => Number(a) - Number(b))
        .at(-1)
    : undefined;
  if (newest !== undefined) return join(debianRoot, newest, 'bin');
  if (onPath !== undefined) return onPath;
  throw new Error('PostgreSQL is missing: apt-get install postgresql');
};

/** Returns the path of one of PostgreSQL's programs, such as `pg_dump`. */
export const getPostgresProgramPath = (name: string): string => join(findBinDir(), name);

/** PostgreSQL refuses to run as root, so root runs it as the user `nobody`. */
const processOwner = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};

export type Postgres = {
  /** The connection URL without a database name. */
  url: string;
  port: number;
  pid(): number;
  /**
   * Creates an empty database.
   * @returns its URL.
   */
  createDatabase(name: string): Promise<string>;
  /**
   * Starts a streaming replica of this server. Commits wait for it if synchronous replication is configured.
   */
  startReplica(port?: number): Promise<Postgres>;
  /** Promotes a replica, so that it accepts writes. */
  promote(): Promise<void>;
  query(text: string): Promise<Record<string, unknown>[]>;
  kill(signal: NodeJS.Signals): Promise<void>;
  stop(): Promise<void>;
};

const start = async (folder: string, port: number): Promise<Postgres> => {
  const bin = findBinDir();
  const run = (program: string, ...args: string[]): void =>
    void execFileSync(join(bin, program), args, {
      ...processOwner,
      cwd: folder,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
  const dataDir = join(folder, 'data');
  const log: string[] = [];
  const child: ChildProcess = spawn(
    join(bin, 'postgres'),
    ['-D', dataDir, '-p', String(port), '-k', folder],
    {
      ...processOwner,
      cwd: folder,
      stdio: ['ignore', 'ignore', 'pipe'],
    },
  );
  child.stderr?.on('data', (chunk) => {
    log.push(String(chunk));
    if (log.length > 50) log.shift();
  });
  const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()));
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
    await exited;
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
    startReplica: async (replicaPort) => {
      const replicaFolder = createTempFolder();
      run(
        'pg_basebackup',
        '-D',
        join(replicaFolder, 'data'),
        '-R',
        '-X',
        'stream',
        '-c',
        'fast',
        '-d',
        `${url}/postgres?application_name=copy`,
      );
      return start(replicaFolder, replicaPort ?? (await reservePort()));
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

const createTempFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-pg-'));
  chmodSync(folder, 0o700);
  if (processOwner.uid !== undefined) chownSync(folder, processOwner.uid, processOwner.gid);
  return folder;
};

/**
 * Starts a server on loopback that accepts the user `skep` without a password.
 * @param settings lines for postgresql.conf.
 */
export const startPostgres = async (settings: readonly string[] = ['fsync = off']): Promise<Postgres> => {
  const folder = createTempFolder();
  const dataDir = join(folder, 'data');
  mkdirSync(dataDir, { mode: 0o700 });
  if (processOwner.uid !== undefined) chownSync(dataDir, processOwner.uid, processOwner.gid);
  execFileSync(
    join(findBinDir(), 'initdb'),
    ['-D', dataDir, '-U', 'skep', '-A', 'trust', '-N', '--no-locale', '-E', 'UTF8'],
    {
      ...processOwner,
      cwd: folder,
      stdio: 'ignore',
    },
  );
  const baseSettings = ["listen_addresses = '127.0.0.1'", 'max_connections = 200', 'shared_buffers = 32MB'];
  writeFileSync(join(dataDir, 'postgresql.auto.conf'), `${[...baseSettings, ...settings].join('\n')}\n`);
  return start(folder, await reservePort());
};
