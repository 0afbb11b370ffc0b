// The agent replaces its own program by the server's, where the host's settings allow it.

import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ResultOf } from '../protocol/results.ts';
import { findProxy } from '../shared/proxy.ts';
import { CommandFailure } from './commands/failure.ts';
import type { ServerAddress } from './link/dial.ts';
import { loadTunnelAgent } from './link/tunnel.ts';

/** Becomes the program with this SHA-256 (hex). `isCurrent` false: it is replaced, and this process ends to start it. */
export type UpdateAgent = (sha256: string) => Promise<ResultOf<'UpdateAgent'>>;

const downloadMs = 60_000;
/** For the answer to reach the server. */
const endInMs = 300;

const refuse = (message: string): never => {
  throw new CommandFailure('FAILED', 'ENGINE_ERROR', message);
};
const hashOf = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

/** The hash says what to trust: it came from the server that this agent knows by its key. */
const download = async (serverUrl: string): Promise<Buffer> => {
  const url = new URL(`${serverUrl.replace(/^ws/, 'http').replace(/\/$/, '')}/install/agent.cjs`);
  // Not imported: a start does without it.
  const { get } = process.getBuiltinModule(url.protocol === 'https:' ? 'node:https' : 'node:http');
  const proxy = findProxy(url);
  const agent = proxy ? await loadTunnelAgent(url, proxy) : undefined;
  return new Promise((resolve, reject) => {
    const request = get(url, { agent, rejectUnauthorized: false, timeout: downloadMs }, async (response) => {
      try {
        if (response.statusCode !== 200) throw new Error(`${url.href} answered ${response.statusCode}`);
        const parts: Buffer[] = [];
        for await (const part of response) parts.push(part);
        resolve(Buffer.concat(parts));
      } catch (error) {
        reject(error);
      }
    });
    request.once('timeout', () => request.destroy(new Error(`${url.href} did not answer in time`)));
    request.once('error', reject);
  });
};

/**
 * @param program this process's own file. Only one that the install line put into the state folder is replaced.
 * @param end ends this process in good order; what supervises it starts the new program.
 */
export const createUpdateAgent = ({
  servers,
  stateFolder,
  program = process.argv[1] ?? '',
  end = () => process.kill(process.pid, 'SIGTERM'),
}: {
  servers: readonly ServerAddress[];
  stateFolder: string;
  program?: string;
  end?: () => void;
}): UpdateAgent => {
  let isEnding = false;
  return async (sha256) => {
    if (isEnding) refuse('the agent is about to start its new program');
    const installed = join(stateFolder, 'bin/agent.cjs');
    if (!existsSync(installed) || realpathSync(program) !== realpathSync(installed))
      refuse('this agent was not installed by the line of skep host add: paste that line on its host');
    if (hashOf(readFileSync(installed)) === sha256) return { isCurrent: true };
    const bytes = await servers
      .reduce(
        (before, { url }) => before.catch(() => download(url)),
        Promise.reject<Buffer>(new Error('there is no server address')),
      )
      .catch((error: Error) => refuse(error.message));
    if (hashOf(bytes) !== sha256) refuse('the program that the server sent is not the one that it named');
    const next = `${installed}.new`;
    writeFileSync(next, bytes, { mode: 0o755 });
    // One that this host's Node cannot run is not put in place.
    await promisify(execFile)(process.execPath, [next, '--version'], { timeout: 30_000 }).catch(
      (error: Error) => {
        rmSync(next, { force: true });
        refuse(`the new program does not start here: ${error.message}`);
      },
    );
    renameSync(next, installed);
    isEnding = true;
    setTimeout(end, endInMs);
    return { isCurrent: false };
  };
};
