// Asks the server to decommission this ephemeral host, and waits for the outcome.
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { hostRemovedCloseCode } from '../../protocol/messages.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import { ConnectionLostError, ServerRefusalError } from '../link/connection.ts';
import type { Session } from '../link/connection-loop.ts';

export type LeaveOutcome = { hasLeft: boolean; message: string };
export type RequestLeave = (deadlineSeconds: number) => Promise<LeaveOutcome>;

/** How long tasks get to move. With the margin below, it must fit into TimeoutStopSec of the systemd unit. */
export const defaultDeadlineSeconds = 60;
/** The time that the server needs after the deadline to remove the node and the host. */
const removalMs = 20_000;
/** A server that is silent for this long is absent, and must not delay a shutdown further. */
const maxSilenceMs = 4_000;
const pollIntervalMs = 250;

const left: LeaveOutcome = {
  hasLeft: true,
  message: 'This host has left its cluster. It joins again after the next boot.',
};

const withTimeout = <T>(promise: Promise<T>, timeoutMs: number): Promise<T | null> =>
  Promise.race([promise, delay(timeoutMs, null, { ref: false })]);

/** The system clock is used throughout, because systemd measures the stop timeout with it. */
export function createRequestLeave(getSession: () => Session | undefined): RequestLeave {
  let hasLeft = false;

  const poll = async (deadlineSeconds: number): Promise<LeaveOutcome> => {
    const input = { requestId: randomBytes(8).toString('hex'), deadlineSeconds };
    const giveUpAtMs = performance.now() + deadlineSeconds * 1_000 + removalMs;
    let respondedAtMs = performance.now();
    let isAccepted = false;
    // A closed session is asked once more, because only its error tells that the host was removed.
    let session: Session | undefined;
    while (performance.now() < giveUpAtMs) {
      const remainingMs = respondedAtMs + maxSilenceMs - performance.now();
      if (remainingMs <= 0) break;
      session ??= getSession();
      try {
        const response = session && (await withTimeout(session.ask('leave', input), remainingMs));
        if (response?.hasLeft) return left;
        if (response) [isAccepted, respondedAtMs] = [true, performance.now()];
      } catch (error) {
        if (error instanceof ConnectionLostError && error.code === hostRemovedCloseCode) return left;
        if (error instanceof ServerRefusalError)
          return { hasLeft: false, message: `This host has not left: ${getErrorMessage(error)}.` };
        session = undefined;
      }
      await delay(pollIntervalMs);
    }
    const cause = isAccepted
      ? 'The server has accepted the request, but has not confirmed that this host has left'
      : 'The server does not answer, so this host has not left';
    return { hasLeft: false, message: `${cause}. If you switch it off, Skep removes it later.` };
  };

  return async (deadlineSeconds) => {
    // After a leave, the server refuses this agent until the next boot.
    if (hasLeft && getSession() === undefined) return left;
    const outcome = await poll(deadlineSeconds);
    hasLeft = outcome.hasLeft;
    return outcome;
  };
}
