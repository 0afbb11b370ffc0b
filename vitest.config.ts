import { accessSync, constants, statfsSync } from 'node:fs';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Memory instead of a disk: a database waits for the disk at each change. Null where there is too little of it. */
const memoryFolder = (): string | null => {
  try {
    accessSync('/dev/shm', constants.W_OK);
    const { bavail, bsize } = statfsSync('/dev/shm');
    return bavail * bsize > 2 ** 31 ? '/dev/shm' : null;
  } catch {
    return null;
  }
};
const folder = memoryFolder();

/** They begin first: one that is still running when all others have ended holds up the end. A run names its slowest files. */
const longest = [
  'restart/takeover.slow',
  'web/main-job.slow',
  'restart/services-killed.slow',
  'backup/refusals.slow',
  'maintenance/roll.slow',
  'swarm/external-changes-many.slow',
  'web/scenarios.real',
  'packages/installed.real',
  'packages/systemd.real',
  'packages/service.real',
  'packages/add-host.real',
  'packages/containers.real',
  'contract/services',
  'membership/decommission',
  'nodes/drain',
  'cli/commands',
  'access/matrix',
  'refusals/refusals',
  // Short files that take long. Vitest starts files by size, so these would run last.
  'audit/long-history',
  'docs/swarm',
  'docs/services',
  'docs/access',
  'docs/fleet',
  'docs/maintenance',
  'api/internal-errors',
  'platform/database-crash',
  'platform/migrate',
  'nodes/drain-own-host',
  'api/schema',
];

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const place = ({ moduleId }: TestSpecification): number => {
      const found = longest.findIndex((name) => moduleId.endsWith(`/${name}.test.ts`));
      return found === -1 ? longest.length : found;
    };
    return (await super.sort(files)).sort((a, b) => place(a) - place(b));
  }
}

/** `npm test` runs this through test/run.ts, which builds first. */
export default defineConfig({
  // One graphql for the tests, the server and graphql-ws: two would each refuse the other's schema.
  resolve: { alias: [{ find: /^graphql$/, replacement: 'graphql/index.js' }] },
  test: {
    include: ['test/**/*.test.ts'],
    // These only end what hangs. A test sets its own timeout only if it needs a longer one.
    testTimeout: 200_000,
    hookTimeout: 200_000,
    env: {
      // One key does in a minute what people do in a day. test/server/api has the limits themselves.
      SKEP_MUTATIONS_PER_MINUTE: '1000000',
      SKEP_REVEALS_PER_HOUR: '1000000',
      ...(folder && { TMPDIR: folder }),
    },
    globalSetup: ['lab/inside/build.mjs', 'test/support/postgres-setup.ts'],
    setupFiles: ['test/support/setup.ts'],
    sequence: { sequencer: LongestFirst },
    pool: 'forks',
    // A worker loads the sources once, not for each file.
    isolate: false,
    // On two cores: much of the time goes by in waiting for engines.
    maxWorkers: 5,
  },
});
