// Tells a shutdown of the host from a stop of the agent, and starts the leave of an ephemeral host.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

/** Two signals that are sent right after each other can reach different threads, and be handled in either order. */
const lateSignalMs = 1_000;

/**
 * At a shutdown, the systemd unit creates the file `shutdown` and sends SIGUSR2, and then systemd sends SIGTERM. The
 * unit of 0.4.0 only sends the signal, and stays installed when the server updates the agent.
 *
 * @param runtimeFolder - the unit's RuntimeDirectory, if it has one
 * @returns a function to await before the agent stops. At a shutdown, it resolves when the leave has ended.
 */
export function watchForShutdown(
  agent: { isEphemeral(): boolean; prepareForShutdown(): Promise<void> },
  runtimeFolder: string | undefined,
): () => Promise<void> {
  let leaving: Promise<void> | undefined;
  const startLeave = (): void => {
    leaving ??= agent.prepareForShutdown().finally(() => {
      leaving = undefined;
    });
  };
  process.on('SIGUSR2', startLeave);
  return async () => {
    if (leaving === undefined && agent.isEphemeral()) {
      if (runtimeFolder !== undefined && existsSync(join(runtimeFolder, 'shutdown'))) startLeave();
      else await delay(lateSignalMs);
    }
    await leaving;
  };
}
