// Reads a program's output without losing its end. The engine discards output that is not read within two
// seconds after the program exits (moby#45689), so a slow reader must not delay that part.
import type { Duplex } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';

/** The read-ahead limit while the program is running. */
const maxBufferSize = 1024 * 1024;
const pollIntervalMs = 300;

/**
 * @param isRunning - polled while the output is paused. If the engine does not respond then, it is closing
 * the output.
 */
export async function* readOutput(
  program: Duplex,
  isRunning: () => Promise<boolean>,
): AsyncGenerator<Buffer> {
  const buffer: Buffer[] = [];
  let size = 0;
  let limit = maxBufferSize;
  let failure: Error | null = null;
  let hasEnded = false;
  let wake = (): void => {};
  const end = (): void => {
    hasEnded = true;
    wake();
  };
  program
    .on('data', (chunk: Buffer) => {
      buffer.push(chunk);
      size += chunk.length;
      if (size >= limit) program.pause();
      wake();
    })
    .once('error', (error) => {
      failure = error;
    })
    .once('end', end)
    .once('close', end);
  let isPolling = false;
  const pollProgram = async (): Promise<void> => {
    if (!program.isPaused() || isPolling) return;
    isPolling = true;
    const stillRunning = await Promise.race([isRunning().catch(() => false), delay(pollIntervalMs, false)]);
    isPolling = false;
    if (stillRunning) return;
    limit = size + maxBufferSize;
    program.resume();
  };
  const timer = setInterval(() => void pollProgram(), pollIntervalMs);
  try {
    for (;;) {
      const chunk = buffer.shift();
      if (chunk !== undefined) {
        size -= chunk.length;
        if (program.isPaused() && size < maxBufferSize / 2) program.resume();
        yield chunk;
      } else if (failure !== null) throw failure;
      else if (hasEnded) return;
      else
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
    }
  } finally {
    clearInterval(timer);
  }
}
