// Installs Skep beside the reference swarm by typing the commands of the README on its workstation.
import { execFile, spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import {
  type ReferenceSwarm,
  type ReferenceSwarmOptions,
  startReferenceSwarm,
} from '../../../lab/reference/swarm.ts';
import { at } from '../../support/at.ts';
import { findCommands, readShellBlocks } from '../../support/doc-commands.ts';
import { engines } from '../../support/engines.ts';
import { findFirstAdminKey } from '../../support/lab-server-client.ts';
import type { CliRunResult } from '../../support/skep.ts';
import { until } from '../../support/until.ts';

/** What the server has printed so far, and a way to end it with SIGKILL. */
type RunningServer = { stdout: string; stderr: string; kill(): void };

export type Installation = {
  /** Its `down` also ends the server. */
  swarm: ReferenceSwarm;
  server: RunningServer;
  /** Types a line on the workstation. It rejects with the output if the line fails. */
  run(line: string, input?: string): Promise<{ out: string; err: string }>;
  pasteOnHosts(line: string): Promise<unknown>;
};

/** The first start in a checkout downloads the packages of the images. */
export const startTimeoutMs = 600_000;

/** Types a line on the workstation, and returns its exit code instead of rejecting. */
export const runOnWorkstation = (
  { workstation }: ReferenceSwarm,
  line: string,
  input = '',
): Promise<CliRunResult> =>
  new Promise((resolve) => {
    const child = execFile(workstation.program, ['sh', '-ec', line], (error, out, err) =>
      resolve({ code: error ? (typeof error.code === 'number' ? error.code : -1) : 0, out, err }),
    );
    child.stdin?.on('error', () => undefined).end(input);
  });

const createRunner =
  (swarm: ReferenceSwarm): Installation['run'] =>
  async (line, input) => {
    const { code, out, err } = await runOnWorkstation(swarm, line, input);
    if (code !== 0) throw new Error(`${line}: exit code ${code}\n${out}${err}`);
    return { out, err };
  };

/** The server gets only `settings`, and none of those of the test run. */
export const startServer = async (
  { workstation }: ReferenceSwarm,
  settings: NodeJS.ProcessEnv = {},
): Promise<RunningServer> => {
  const line = at(findCommands(readShellBlocks('README.md', '## Install it').join(''), 'SKEP_'), 0);
  const variables = Object.entries(settings).map(([name, value]) => `${name}=${value} `);
  const server = spawn(workstation.program, ['sh', '-c', `exec env ${variables.join('')}${line}`], {
    env: { PATH: process.env.PATH },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const output = { stdout: '', stderr: '', kill: () => void server.kill('SIGKILL') };
  for (const stream of ['stdout', 'stderr'] as const)
    server[stream].setEncoding('utf8').on('data', (text: string) => {
      output[stream] += text;
    });
  await until(
    () => output.stdout.includes('"msg":"listening"') || expect.fail(output.stderr),
    'the server listens',
    120_000,
  );
  return output;
};

/** Starts the reference swarm, and a new server that knows no host yet. */
export const startInstallation = async (
  options: ReferenceSwarmOptions = {},
  settings: NodeJS.ProcessEnv = {},
): Promise<Installation> => {
  const swarm = await startReferenceSwarm({
    ...(engines.kind === 'real' && { version: engines.version }),
    ...options,
  });
  try {
    return {
      swarm,
      server: await startServer(swarm, settings),
      run: createRunner(swarm),
      pasteOnHosts: (line) => Promise.all(swarm.hosts.map((host) => host.exec(['sh', '-c', line]))),
    };
  } catch (error) {
    await swarm.down();
    throw error;
  }
};

export const connectCli = async ({ server, run }: Installation): Promise<void> => {
  const connect = /skep context create .*/.exec(server.stdout)?.[0] ?? expect.fail(server.stdout);
  await run(connect, findFirstAdminKey(server.stdout));
};

/**
 * Connects `skep` and the hosts, and adopts the swarm.
 * @param protection replaces the README's flag `--protect`, which alone pins services.
 * @returns what the adoption printed.
 */
export const adoptWithCli = async (
  installation: Installation,
  { protection = '' }: { protection?: '' | '--protect-data' | '--protect' } = {},
): Promise<string> => {
  const { run, pasteOnHosts } = installation;
  await connectCli(installation);
  const blocks = readShellBlocks('README.md', '## Connect your swarm');
  await pasteOnHosts((await run(at(blocks, 0))).out);
  const adopt = at(findCommands(at(blocks, 1), 'skep cluster adopt'), 0);
  const { out, err } = await run(adopt.replace('--protect', protection));
  return out + err;
};

/** Gives the images of a stack file another tag. The database keeps its image, as in most releases. */
export const setImageTags = (text: string, tag: number): string =>
  text.replaceAll(/(\/(?:nginx|shop|busybox)):\d/g, `$1:${tag}`);

/** Matches the risks that a change adds, and not the reminder that a service still has no pin. */
export const dataWarning = /(?<!can still start \S+ )without its data|anonymous volume|two tasks/;

export const deployWithCli = async (
  { swarm, run }: Installation,
  stack: string,
  tag: number,
): Promise<void> => {
  const file = join(swarm.workstation.stacksFolder, stack, 'stack.yml');
  writeFileSync(file, setImageTags(readFileSync(file, 'utf8'), tag));
  const { out, err } = await run(`skep stack deploy -c stacks/${stack}/stack.yml ${stack}`);
  expect(out + err).not.toMatch(dataWarning);
};
