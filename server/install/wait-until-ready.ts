// Waits for the server that systemd has just started.
import { get as getHttp } from 'node:http';
import { get as getHttps } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import type { Config } from '../config/config.ts';
import { readJournal, readUnitState } from './systemd.ts';

const pollIntervalMs = 250;
const requestTimeoutMs = 5_000;
/** The migration of a large database takes minutes. */
const timeoutMinutes = 10;

const loopbackAddresses: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' };

/** Returns the body of `/readyz`, or nothing if no server answers. The request has no secret, so any certificate will do. */
const readReadiness = ({ host, port, tls }: Config): Promise<string> =>
  new Promise<string>((resolve, reject) => {
    const options = {
      host: loopbackAddresses[host] ?? host,
      port,
      path: '/readyz',
      agent: false,
      rejectUnauthorized: false,
      signal: AbortSignal.timeout(requestTimeoutMs),
    };
    (tls ? getHttps : getHttp)(options, (response) => resolve(text(response))).once('error', reject);
  }).then(
    (body) => body.trim(),
    () => '',
  );

/**
 * @returns `ready`, followed by a problem if there is one, or the line of a standby that names the active server.
 * @throws Error with the end of the server's log, if it exits or does not become ready.
 */
export const waitUntilReady = async (config: Config, startedAt: Date): Promise<string> => {
  const { pid } = await readUnitState();
  let readiness = '';
  while (Date.now() - startedAt.getTime() < timeoutMinutes * 60_000) {
    readiness = await readReadiness(config);
    if (pid === 0 || (await readUnitState()).pid !== pid)
      throw new Error(
        `the server exited while it started. Fix the cause in its log, and run this command again:\n${await readJournal(startedAt)}`,
      );
    if (/^(ready|standby: the active server is)/.test(readiness)) return readiness;
    await delay(pollIntervalMs);
  }
  throw new Error(
    `the server runs, but is not ready after ${timeoutMinutes} minutes${readiness && ` (${readiness})`}. Follow its log with journalctl --follow --unit skep-server:\n${await readJournal(startedAt)}`,
  );
};
