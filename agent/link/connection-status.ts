// Records how the last attempt to reach each server ended, in a file that the install script reads.

import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JoinStatus } from '../../protocol/messages.ts';
import { scrubSecrets } from '../../shared/secrets.ts';
import type { Log } from '../log.ts';

/** `connected`: the server has accepted the agent. `no-engine`: the same, but Docker does not answer the agent. */
type ConnectionStatus =
  | { readonly state: 'connected' | 'no-engine'; readonly join?: JoinStatus | undefined }
  | { readonly state: 'failed'; readonly error: string };

export type RecordStatus = (serverUrl: string, status: ConnectionStatus) => void;

const formatDetail = (text: string): string =>
  text === ''
    ? ''
    : ` ${scrubSecrets(text)
        .replace(/[\s\p{Cc}]+/gu, ' ')
        .trim()}`;

/**
 * Writes `connection-status` in the state folder: one line `STATE URL [ERROR]` per server, in the order of the first
 * attempts. The log cannot serve instead, because its level and destination are the operator's choice.
 *
 * If the host's install command joins hosts, the last line is `join waiting|joined|failed|none [MESSAGE]`. It is written
 * together with `connected` or `no-engine`, so its absence then means that the line changes only the agent.
 */
export function createRecordStatus({ folder, log }: { folder: string; log: Log }): RecordStatus {
  const path = join(folder, 'connection-status');
  const lines = new Map<string, string>();
  let joinLine = '';
  let written = '';
  return (serverUrl, status) => {
    const error = status.state === 'failed' ? formatDetail(status.error) : '';
    lines.set(serverUrl, `${status.state} ${serverUrl}${error}\n`);
    if (status.state !== 'failed')
      joinLine = status.join ? `join ${status.join.state}${formatDetail(status.join.message)}\n` : '';
    const text = [...lines.values(), joinLine].join('');
    if (text === written) return;
    written = text;
    try {
      writeFileSync(`${path}.new`, text, { mode: 0o600 });
      renameSync(`${path}.new`, path);
    } catch (cause) {
      // A full disk must not keep the agent from its server.
      log.warn({ error: String(cause) }, 'the connection status could not be written');
    }
  };
}
