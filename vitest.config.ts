// The configuration for `npx vitest run FILE`. The suites in test/suites.config.ts are built from the same options.
import { accessSync, constants, statfsSync } from 'node:fs';
import { defineConfig, type ViteUserConfig } from 'vitest/config';
import { startupFlags } from './server/platform/v8-flags.ts';
import { LongestFirstSequencer } from './test/sequencer.ts';

/** Databases sync to disk at each change, so temporary files go to memory if there is enough of it. */
const findMemoryFolder = (): string | null => {
  try {
    accessSync('/dev/shm', constants.W_OK);
    const { bavail, bsize } = statfsSync('/dev/shm');
    return bavail * bsize > 2 ** 31 ? '/dev/shm' : null;
  } catch {
    return null;
  }
};
/** The default of macOS leaves too little of the 103 bytes of a socket path, and /tmp is a symbolic link there. */
const temporaryFolder = process.platform === 'darwin' ? '/private/tmp' : findMemoryFolder();

/** Options that Vitest applies once per run. */
export const rootOptions = {
  globalSetup: ['lab/inside/build.mjs'],
  sequence: { sequencer: LongestFirstSequencer },
  // This is more than the two cores of CI, because tests spend much of their time waiting for engines.
  maxWorkers: 5,
} satisfies ViteUserConfig['test'];

/**
 * Vite must choose the same build of graphql for the sources as Node does for the libraries, because graphql rejects
 * schemas from another copy. Node prefers the condition `module-sync`.
 */
export const resolveOptions = {
  ssr: { resolve: { conditions: ['module-sync', 'node', 'development|production'] } },
} satisfies ViteUserConfig;

/** Options that each project needs. */
export const projectOptions = {
  include: ['test/**/*.test.ts'],
  // The timeouts only catch hung tests. A test sets its own timeout only if it needs a longer one.
  testTimeout: 200_000,
  hookTimeout: 200_000,
  env: {
    // Tests send more requests in a minute than users do in a day. test/server/api tests the limits themselves.
    SKEP_MUTATIONS_PER_MINUTE: '1000000',
    SKEP_REVEALS_PER_HOUR: '1000000',
    SKEP_CHECK_WRITES: 'true',
    // Node's pipes are sockets, so a top-level bash takes them for a remote login and runs the user's ~/.bashrc.
    SHLVL: '2',
    ...(temporaryFolder && { TMPDIR: temporaryFolder }),
  },
  globalSetup: ['test/support/postgres-setup.ts'],
  setupFiles: ['test/support/setup.ts'],
  pool: 'forks',
  // Most servers of the tests run inside the worker.
  execArgv: [...startupFlags],
  // Without isolation, a worker loads the sources once instead of once per file.
  isolate: false,
} satisfies ViteUserConfig['test'];

export default defineConfig({
  ...resolveOptions,
  test: {
    ...projectOptions,
    ...rootOptions,
    globalSetup: [...rootOptions.globalSetup, ...projectOptions.globalSetup],
  },
});
