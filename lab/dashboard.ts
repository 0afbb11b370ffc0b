// Runs the example dashboard from the built client package, with the command of docs/api/frontend.md.
import { spawn } from 'node:child_process';
import { once } from 'node:events';

/** @throws Error if the program exits before it listens. */
export const startDashboard = async ({
  serverUrl,
  port,
  env = {},
}: {
  serverUrl: string;
  port: number;
  env?: NodeJS.ProcessEnv;
}): Promise<{ stop(): Promise<void> }> => {
  const child = spawn(process.execPath, ['serve.mjs', serverUrl, String(port)], {
    cwd: new URL('../dist/client/dashboard', import.meta.url),
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const exited = once(child, 'exit');
  const isListening = await Promise.race([
    once(child.stdout, 'data').then(() => true),
    exited.then(() => false),
  ]);
  if (!isListening) throw new Error('the example dashboard did not start');
  return {
    stop: async () => {
      child.kill();
      await exited;
    },
  };
};
