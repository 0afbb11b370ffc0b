// Records how the last attempt to reach each server ended, in a file that the install script reads.
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { scrubSecrets } from '../../shared/secrets.ts';
import type { Log } from '../log.ts';

/** `connected`: the server has accepted the agent. `no-engine`: the same, but Docker does not answer the agent. */
type ConnectionStatus =
  | { readonly state: 'connected' | 'no-engine' }
  | { readonly state: 'failed'; readonly error: string };

export type RecordStatus = (serverUrl: string, status: ConnectionStatus) => void;

/**
 * Writes `connection-status` in the state folder: one line `STATE URL [ERROR]` per server, in the order of the first
 * attempts. The log cannot serve instead, because its level and destination are the operator's choice.
 */
export function createRecordStatus({ folder, log }: { folder: string; log: Log }): RecordStatus {
  const path = join(folder, 'connection-status');
  const lines = new Map<string, string>();
  return (serverUrl, status) => {
    const error =
      status.state === 'failed' ? ` ${scrubSecrets(status.error).replace(/\s+/g, ' ').trim()}` : '';
    const line = `${status.state} ${serverUrl}${error}\n`;
    if (lines.get(serverUrl) === line) return;
    lines.set(serverUrl, line);
    try {
      writeFileSync(`${path}.new`, [...lines.values()].join(''), { mode: 0o600 });
      renameSync(`${path}.new`, path);
    } catch (cause) {
      // A full disk must not keep the agent from its server.
      log.warn({ error: String(cause) }, 'the connection status could not be written');
    }
  };
}
