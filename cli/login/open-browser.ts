// Opens a URL in the user's browser, if this machine has one.
import { spawn } from 'node:child_process';

/** Returns the program and its first arguments, or null over SSH and without a desktop. */
export const findBrowserCommand = (env: NodeJS.ProcessEnv): readonly [string, ...string[]] | null => {
  // A browser on another machine, such as the one that an editor's BROWSER opens, cannot reach this loopback address.
  if (env.SSH_CONNECTION || env.SSH_TTY) return null;
  if (env.BROWSER) return [env.BROWSER];
  if (process.platform === 'darwin') return ['open'];
  if (process.platform === 'win32') return ['rundll32', 'url.dll,FileProtocolHandler'];
  return env.DISPLAY || env.WAYLAND_DISPLAY ? ['xdg-open'] : null;
};

/** @returns false if the program cannot be started. */
export const openBrowser = (
  [program, ...args]: readonly [string, ...string[]],
  url: string,
): Promise<boolean> =>
  new Promise((resolve) => {
    spawn(program, [...args, url], { stdio: 'ignore', detached: true })
      .once('spawn', () => resolve(true))
      .once('error', () => resolve(false))
      .unref();
  });
