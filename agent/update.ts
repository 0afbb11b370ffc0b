// Lets the agent replace its own program with the server's version, if the host's settings allow it.

import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, realpathSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { ResultOf } from '../protocol/results.ts';
import { findProxy } from '../shared/proxy.ts';
import { syncPath } from '../shared/sync-path.ts';
import { CommandFailure } from './commands/failure.ts';
import { writeSyncedFile } from './durable-file.ts';
import type { ServerAddress } from './link/dial.ts';
import { loadTunnelAgent } from './link/tunnel.ts';

/**
 * Updates to the program with this SHA-256 (hex). If `isCurrent` is false, the program was replaced and this
 * process exits so that the new one starts.
 */
export type UpdateAgent = (sha256: string) => Promise<ResultOf<'UpdateAgent'>>;

const downloadTimeoutMs = 60_000;
/** Leaves time for the result to reach the server. */
const exitDelayMs = 300;

const fail = (message: string): never => {
  throw new CommandFailure('FAILED', 'ENGINE_ERROR', message);
};
const sha256Hex = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

/**
 * The certificate is not verified, because the download is checked against a hash from the server, which the
 * agent authenticated by its key.
 */
const download = async (serverUrl: string): Promise<Buffer> => {
  const url = new URL(`${serverUrl.replace(/^ws/, 'http').replace(/\/$/, '')}/install/agent.cjs`);
  // Loaded lazily, because startup does not need it.
  const { get } = process.getBuiltinModule(url.protocol === 'https:' ? 'node:https' : 'node:http');
  const proxy = findProxy(url);
  const agent = proxy ? await loadTunnelAgent(url, proxy) : undefined;
  return new Promise((resolve, reject) => {
    const request = get(
      url,
      { agent, rejectUnauthorized: false, timeout: downloadTimeoutMs },
      async (response) => {
        try {
          if (response.statusCode !== 200) throw new Error(`${url.href} answered ${response.statusCode}`);
          const chunks: Buffer[] = [];
          for await (const chunk of response) chunks.push(chunk);
          resolve(Buffer.concat(chunks));
        } catch (error) {
          reject(error);
        }
      },
    );
    request.once('timeout', () => request.destroy(new Error(`${url.href} did not answer in time`)));
    request.once('error', reject);
  });
};

/**
 * @param program this process's own file. It is replaced only if the install command put it into the state
 * folder.
 * @param end shuts this process down gracefully. Its supervisor then starts the new program.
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
  let isExiting = false;
  return async (sha256) => {
    if (isExiting) fail('the agent is about to start its new program');
    const installed = join(stateFolder, 'bin/agent.cjs');
    if (!existsSync(installed) || realpathSync(program) !== realpathSync(installed))
      fail(
        'this agent was not installed by an install command: print one with skep host add, and paste it on its host',
      );
    if (sha256Hex(readFileSync(installed)) === sha256) return { isCurrent: true };
    const bytes = await servers
      .reduce(
        (previousAttempt, { url }) => previousAttempt.catch(() => download(url)),
        Promise.reject<Buffer>(new Error('there is no server address')),
      )
      .catch((error: Error) => fail(error.message));
    if (sha256Hex(bytes) !== sha256) fail('the program that the server sent is not the one that it named');
    const newPath = `${installed}.new`;
    writeSyncedFile(newPath, bytes, 0o755);
    // Do not install a program that this host's Node cannot run.
    await promisify(execFile)(process.execPath, [newPath, '--version'], { timeout: 30_000 }).catch(
      (error: Error) => {
        rmSync(newPath, { force: true });
        fail(`the new program does not start here: ${error.message}`);
      },
    );
    renameSync(newPath, installed);
    syncPath(dirname(installed));
    isExiting = true;
    setTimeout(end, exitDelayMs);
    return { isCurrent: false };
  };
};
