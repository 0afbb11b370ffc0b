// Chooses the port of a server of the demo.
import { createServer } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { reservePort } from '../lab/processes.ts';

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const probe = createServer().once('error', () => resolve(false));
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(true)));
  });

/**
 * Returns the port. If it is in use, prints a notice and returns a free one.
 * @param name the name of the server, for the notice.
 * @param timeoutMs how long to wait for the server of a killed demo to release the port.
 */
export const choosePort = async (
  name: string,
  port: number,
  timeoutMs: number,
  print: (line: string) => void,
): Promise<number> => {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    if (await isFree(port)) return port;
    if (performance.now() >= deadline) break;
    await delay(100);
  }
  const fallbackPort = await reservePort();
  print(`${name}: port ${port} is in use; using ${fallbackPort}`);
  return fallbackPort;
};
