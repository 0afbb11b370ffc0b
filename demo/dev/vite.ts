// Serves the console from its sources with hot reload. Vite runs in its own process, because it handles signals itself.
import { once } from 'node:events';
import { spawnWithLog } from '../../lab/processes.ts';
import { exitWithParentEnv } from '../child-process.ts';

/**
 * @param serverOrigin the server to which Vite forwards API requests.
 * @throws Error if Vite exits before it listens.
 */
export const startVite = async (
  serverOrigin: string,
  port: number,
  logPath: string,
): Promise<{ origin: string; stop(): Promise<void> }> => {
  const origin = `http://127.0.0.1:${port}`;
  const args = [
    'node_modules/vite/bin/vite.js',
    'web',
    '--host',
    '127.0.0.1',
    '--port',
    `${port}`,
    '--strictPort',
  ];
  const env = { ...exitWithParentEnv, NO_COLOR: '1', SKEP_DEV_SERVER: serverOrigin };
  let onListening = (_: boolean): void => undefined;
  const listening = new Promise<boolean>((resolve) => {
    onListening = resolve;
  });
  const child = spawnWithLog(process.execPath, args, env, logPath, (line) => {
    if (line.includes(origin)) onListening(true);
  });
  const exited = once(child, 'exit');
  if (!(await Promise.race([listening, exited.then(() => false)])))
    throw new Error(`Vite did not start; its log: ${logPath}`);
  return {
    origin,
    stop: async () => {
      child.kill();
      await exited;
    },
  };
};
