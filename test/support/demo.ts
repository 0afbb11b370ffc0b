// Runs the demo as a user does, in a child process, and captures its output.
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { identifyProcess, type ProcessIdentity } from '../../lab/engines/processes.ts';
import { until } from './until.ts';

/** The content of data/demo.json. */
type DemoJson = {
  url: string;
  console: string;
  adminKey: string;
  engines: string;
  hosts: { id: string; hostname: string; dockerHost: string }[];
};

export type Demo = {
  output(): string;
  json(): DemoJson;
  /** Waits until the demo prints that it is ready. */
  ready(): Promise<void>;
  /** Returns the commands that the demo wrote to curl.txt. */
  commands(): { query: string; mutation: string; subscription: string; link: string };
  /** Returns the printed link and account of the example dashboard. */
  dashboard(): { url: string; name: string; password: string };
  /** Runs a line in a shell that has the printed PATH. @returns its standard output */
  run(line: string): Promise<string>;
  /** Returns the processes of the server and, on real engines, of the agents. */
  children(): Promise<ProcessIdentity[]>;
  /**
   * Sends a signal and waits for the exit.
   * @returns the exit code, or null if the signal killed the process.
   */
  end(signal: NodeJS.Signals): Promise<number | null>;
  exited(): Promise<number | null>;
};

const checkout = fileURLToPath(new URL('../..', import.meta.url));

const waitForExit = (child: ChildProcess): Promise<number | null> =>
  child.exitCode !== null || child.signalCode !== null
    ? Promise.resolve(child.exitCode)
    : new Promise((resolve) => child.once('exit', (code) => resolve(code)));

/** @param dataDir holds the data and demo.json, so that a developer's own demo is not disturbed. */
export const startDemo = (dataDir: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Demo => {
  const child = spawn(process.execPath, ['--import', 'tsx', 'demo/main.ts', ...args], {
    cwd: checkout,
    env: { ...process.env, SKEP_DEMO_DATA: dataDir, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  return {
    output: () => output,
    json: () => JSON.parse(readFileSync(join(dataDir, 'demo.json'), 'utf8')) as DemoJson,
    ready: async () => {
      await until(
        () => {
          if (/^Ready\.$/m.test(output)) return true;
          if (child.exitCode !== null) return 'ended';
          return null;
        },
        `the demo is ready; so far: ${output}`,
        240_000,
      );
      if (child.exitCode !== null) throw new Error(`the demo ended:\n${output}`);
    },
    commands: () => {
      const [query = '', mutation = '', subscription = '', link = ''] = readFileSync(
        join(dataDir, 'demo/curl.txt'),
        'utf8',
      )
        .split('\n')
        .filter((line) => line.startsWith('curl'));
      return { query, mutation, subscription, link };
    },
    dashboard: () => {
      const [, url = '', name = '', password = ''] =
        /^Example dashboard: (\S+) \(name: (\S+), password: (\S+)\)$/m.exec(output) ?? [];
      return { url, name, password };
    },
    run: async (line) => {
      const setPath = /^ +(export PATH=.*)$/m.exec(output)?.[1] ?? '';
      const env = { ...process.env, HOME: dataDir, XDG_CONFIG_HOME: join(dataDir, 'config') };
      return (await promisify(execFile)('sh', ['-c', `${setPath}\n${line}`], { env })).stdout;
    },
    children: async () => {
      const pids = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').split(' ');
      const skepPids = pids.filter(
        (pid) => pid && readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('/dist/'),
      );
      const identities = await Promise.all(skepPids.map((pid) => identifyProcess(Number(pid))));
      return identities.filter((identity) => identity !== null);
    },
    end: (signal) => {
      child.kill(signal);
      return waitForExit(child);
    },
    exited: () => waitForExit(child),
  };
};
