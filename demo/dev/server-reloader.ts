// Rebuilds the server when a source file changes, and restarts it on the same data.
import { resolve } from 'node:path';
import type { ServerProcess } from '../../lab/processes.ts';
import { buildServer } from '../../scripts/build-server.mjs';
import { writeFilesAtomically } from '../../scripts/write-files.mjs';
import { getErrorMessage } from '../../shared/error-message.ts';
import { stopProcess } from '../child-process.ts';
import { createIncrementalBuild } from './incremental-build.ts';
import { watchFolders } from './watch-folders.ts';

const sourceFolders = ['server', 'protocol', 'shared', 'stack-file'];
/** dist/server.cjs must keep matching its build stamp. Files with this prefix are not packed. */
const bundlePath = 'dist/inside-dev-server.cjs';

export type ServerReloader = {
  /** The bundle from which the server must be started. */
  entry: string;
  /** Restarts the server after each change from now on, and at once if a file has changed since the first build. */
  attach(server: ServerProcess): void;
  stop(): Promise<void>;
};

/**
 * The working directory must be the checkout.
 * @throws Error if the first build fails.
 */
export const startServerReloader = async (print: (line: string) => void): Promise<ServerReloader> => {
  const incrementalBuild = createIncrementalBuild();
  const buildBundle = async (): Promise<void> => {
    const files = await buildServer('server/main.ts', bundlePath, incrementalBuild);
    writeFilesAtomically(files.filter(({ path }) => resolve(path) === resolve(bundlePath)));
  };
  let server: ServerProcess | null = null;
  let hasChanges = false;
  let isStopped = false;
  let reloading: Promise<void> | null = null;

  const reload = async (target: ServerProcess): Promise<void> => {
    const startedAt = performance.now();
    try {
      await buildBundle();
    } catch (error) {
      if (isStopped) return;
      // esbuild has already printed its own errors, with their positions.
      if (!(error instanceof Error && 'errors' in error)) print(getErrorMessage(error));
      print('server: the build failed; waiting for the next change');
      return;
    }
    if (isStopped || hasChanges) return;
    try {
      await stopProcess(target);
      await target.start();
      print(`server: restarted in ${((performance.now() - startedAt) / 1_000).toFixed(1)} s`);
    } catch (error) {
      if (!isStopped)
        print(`${getErrorMessage(error)}\nserver: the start failed; waiting for the next change`);
    }
  };
  const reloadIfChanged = (): void => {
    if (!server || reloading || !hasChanges || isStopped) return;
    hasChanges = false;
    reloading = reload(server).then(() => {
      reloading = null;
      reloadIfChanged();
    });
  };

  const stopWatching = watchFolders(sourceFolders, () => {
    hasChanges = true;
    reloadIfChanged();
  });
  await buildBundle();
  return {
    entry: resolve(bundlePath),
    attach: (target) => {
      server = target;
      reloadIfChanged();
    },
    stop: async () => {
      isStopped = true;
      stopWatching();
      await reloading;
      // A restart that was in progress may have started the server after the demo stopped it.
      if (server) await stopProcess(server);
    },
  };
};
