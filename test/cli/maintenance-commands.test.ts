// The race between a failed command of `--exec` and the next node, with scripted responses of the server.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { MaintenanceCommandsDocument, type ProceedMaintenanceInput } from '../../cli/generated/documents.ts';
import { runMaintenanceCommands } from '../../cli/maintenance/run-commands.ts';
import type { Session } from '../../cli/session.ts';

it('runs no command for a node that the server grants after a failure', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const failureReported = Promise.withResolvers<void>();
  const failedNodes: unknown[] = [];
  let starts = 0;
  const proceed = async ({ command, nodes }: ProceedMaintenanceInput) => {
    if (command !== 'START') {
      failedNodes.push([command, nodes]);
      failureReported.resolve();
      return { state: 'SUCCEEDED' };
    }
    const name = starts++ === 0 ? 'first' : 'second';
    if (name === 'second') await failureReported.promise;
    return { state: 'SUCCEEDED', startedNode: { nodeId: name, hostname: name, role: 'WORKER' } };
  };
  const maintenance = { hasCommands: true, proceed: 'NONE', maxUnavailable: 2, nodes: [] };
  const session = {
    signal: new AbortController().signal,
    quiet: true,
    err: () => undefined,
    request: async (document: unknown, { input }: { input?: ProceedMaintenanceInput }) => {
      if (input) return { proceedMaintenance: await proceed(input) };
      return { operation: document === MaintenanceCommandsDocument ? { maintenance } : null };
    },
  } as unknown as Session;

  const log = join(dir, 'log');
  const job = { id: 'op', command: 'echo "$SKEP_NODE" >> "$LOG"; exit 1', env: { LOG: log } };
  expect(await runMaintenanceCommands(session, job)).toBe('failed');
  expect(readFileSync(log, 'utf8')).toBe('first\n');
  expect(failedNodes).toEqual([
    ['FAILED', ['first']],
    ['FAILED', ['second']],
  ]);
});
