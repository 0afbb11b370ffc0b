// Makes sure that the demo's child processes end with the demo.
import { setTimeout as delay } from 'node:timers/promises';

const exitWithParentUrl = new URL('../lab/end-with-parent.mjs', import.meta.url).href;
/** Makes a child process exit even if the demo is killed. */
export const exitWithParentEnv = {
  NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${exitWithParentUrl}`,
};

/** Sends SIGTERM, then SIGKILL if the process is still running after five seconds. */
export const stopProcess = async (child: {
  stop(): Promise<void>;
  kill9(): Promise<void>;
}): Promise<void> => {
  const hasStopped = await Promise.race([child.stop().then(() => true), delay(5_000, false, { ref: false })]);
  if (!hasStopped) await child.kill9();
};
