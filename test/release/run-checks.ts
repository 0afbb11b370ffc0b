// Runs batches of checks, and records the result of each check as soon as it ends.
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { BatchMessage } from './batch-process.ts';
import { type Checkout, createFingerprinter, listProductChanges } from './fingerprint.ts';
import { type Check, getCheckId } from './plan.ts';
import { appendResult, type Outcome } from './results.ts';
import { isSameCode } from './status.ts';

/** How long the processes of an interrupted batch get to exit. */
const stopTimeoutMs = 10_000;

type RunOptions = {
  root: string;
  resultsPath: string;
  readCheckout: () => Checkout;
  /** Stops the run. The checks that are running then get no result. */
  signal: AbortSignal;
  log: (line: string) => void;
  output?: 'inherit' | 'ignore';
};

const signalGroup = ({ pid }: ChildProcess, signal: NodeJS.Signals): void => {
  try {
    if (pid !== undefined) process.kill(-pid, signal);
  } catch {
    // All processes of the group have exited.
  }
};

const runBatch = async (
  checks: readonly Check[],
  { root, signal, output = 'inherit' }: RunOptions,
  record: (check: Check, outcome: Outcome) => void,
): Promise<void> => {
  const child = fork(join(import.meta.dirname, 'batch-process.ts'), {
    cwd: root,
    // With CI set, Vitest refuses `.only` and writes no snapshots, and tests fail instead of skipping real engines.
    env: { ...process.env, ...checks[0]?.env, CI: 'true' },
    execArgv: [],
    detached: true,
    stdio: ['ignore', output, output, 'ipc'],
  });
  const unreported = new Set(checks);
  child.on('message', ({ name, outcome }: BatchMessage) => {
    const check = checks.find((candidate) => candidate.name === name);
    if (!check) return;
    unreported.delete(check);
    record(check, outcome);
  });
  child.send(checks);
  let killTimer: NodeJS.Timeout | undefined;
  const stop = (): void => {
    signalGroup(child, 'SIGTERM');
    killTimer = setTimeout(() => signalGroup(child, 'SIGKILL'), stopTimeoutMs);
  };
  signal.addEventListener('abort', stop);
  await once(child, 'close');
  signal.removeEventListener('abort', stop);
  clearTimeout(killTimer);
  signalGroup(child, 'SIGTERM');
  for (const check of unreported)
    record(check, { state: 'failed', durationMs: 0, error: 'its test run ended without a result' });
};

export const runChecks = async (batches: readonly Check[][], options: RunOptions): Promise<void> => {
  const { resultsPath, readCheckout, log } = options;
  const initialCheckout = readCheckout();
  const getInitialFingerprint = createFingerprinter(initialCheckout);
  const fingerprints = new Map(batches.flat().map((check) => [check, getInitialFingerprint(check)]));
  const productChange = new AbortController();
  const signal = AbortSignal.any([options.signal, productChange.signal]);
  const ended = new Set<Check>();

  const record = (check: Check, outcome: Outcome): void => {
    const initial = fingerprints.get(check);
    if (signal.aborted || !initial) return;
    const id = getCheckId(check);
    const checkout = readCheckout();
    const current = createFingerprinter(checkout)(check);
    ended.add(check);
    if (current.product !== initial.product) {
      const [path] = listProductChanges(initialCheckout, checkout);
      log(`stopped, because the product code has changed (${path}). Run the command again to rebuild it.`);
      productChange.abort();
    } else if (!isSameCode(current, initial)) log(`not recorded, because it changed during the run: ${id}`);
    else {
      appendResult(resultsPath, { id, ...current, ...outcome, endedAt: new Date().toISOString() });
      const seconds = Math.round(outcome.durationMs / 1_000);
      log(`[${ended.size}/${fingerprints.size}] ${outcome.state} in ${seconds} s: ${id}`);
    }
  };
  for (const batch of batches) if (!signal.aborted) await runBatch(batch, { ...options, signal }, record);
};
