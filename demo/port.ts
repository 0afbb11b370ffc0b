// Chooses the port of the demo's server.
import { createServer } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { reservePort } from '../lab/processes.ts';

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const probe = createServer().once('error', () => resolve(false));
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(true)));
  });

/**
 * Returns the requested port, or 4000 by default. If that port is in use, prints a notice and returns a free
 * one.
 * @param timeoutMs how long to wait for the server of a killed demo to release the port.
 */
export const choosePort = async (
  requestedPort: number | null,
  timeoutMs: number,
  print: (line: string) => void,
): Promise<number> => {
  const port = requestedPort ?? 4_000;
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    if (await isFree(port)) return port;
    if (performance.now() >= deadline) break;
    await delay(100);
  }
  const fallbackPort = await reservePort();
  print(`server: port ${port} is in use; using ${fallbackPort}`);
  return fallbackPort;
};
