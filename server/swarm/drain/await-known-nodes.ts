// Waits out the time after an election in which nodes are UNKNOWN, and therefore seem unable to take tasks.
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import type { ClusterReader } from '../clusters/observe/read.ts';

/** With the default heartbeat, Swarm marks a node that does not reconnect as Down after half a minute. */
const defaultTimeoutMs = 60_000;

/** Also returns at the timeout, and after a cancellation. */
export const waitForKnownNodes = async (
  { read }: { read: ClusterReader },
  run: Run,
  clusterId: string,
  timeoutMs = defaultTimeoutMs,
): Promise<void> => {
  const poll = async (): Promise<true | null> => {
    const state = await read.fresh(clusterId).catch(ignoreFailure);
    return run.cancel.aborted || state?.nodes.every(({ status }) => status.state !== 'UNKNOWN') || null;
  };
  await waitFor(run, poll, { timeoutMs, intervalMs: 500 });
};
