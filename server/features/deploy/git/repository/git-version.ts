// Warns the operator of a git that ignores the addresses which Skep has checked.
import type { Log } from '../../../../platform/log.ts';
import { type ProgramOptions, runProgram } from './run-program.ts';

/**
 * Git has `http.curloptResolve` since 2.37, and an older one ignores the unknown setting. It is not refused,
 * because Ubuntu 22.04 has 2.34, and a name that changes its address gets no more than a TLS handshake.
 * @returns a function that logs the warning once.
 */
export const createGitVersionCheck = (log: Log) => {
  let isChecked = false;
  return async (options: ProgramOptions & { signal: AbortSignal }): Promise<void> => {
    if (isChecked) return;
    const { stdout } = await runProgram('git', ['--version'], options);
    const [version, major, minor] = /(\d+)\.(\d+)\S*/.exec(String(stdout)) ?? [];
    if (version === undefined || isChecked) return;
    isChecked = true;
    if (Number(major) === 2 ? Number(minor) < 37 : Number(major) < 2)
      log.warn(
        { version },
        'this git looks up the name of a git server again after Skep has checked its addresses; install git 2.37 or newer',
      );
  };
};
