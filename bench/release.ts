// Provides the server and the agent of an earlier release, for measures that compare with it.
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startServer } from '../lab/processes.ts';
import { buildRelease } from '../test/support/releases.ts';
import { cacheFolder } from './large-installation.ts';
import type { MeasureContext } from './measure.ts';

/** Options for `startSystem`. */
export type ReleasePrograms = { launch: typeof startServer; agentEntry: string };

/** The fixtures have no server, so the release is built from the git history and cached. */
export const getReleasePrograms = ({ log }: MeasureContext, release: string): ReleasePrograms => {
  const tree = join(cacheFolder, `release-${release}`);
  if (!existsSync(join(tree, 'built'))) {
    log(`building release ${release} in ${tree}, once`);
    rmSync(tree, { recursive: true, force: true });
    mkdirSync(tree, { recursive: true });
    const source = mkdtempSync(join(tmpdir(), 'skep-release-'));
    try {
      buildRelease(release, source);
      cpSync(join(source, 'dist'), join(tree, 'dist'), { recursive: true });
    } finally {
      rmSync(source, { recursive: true, force: true });
    }
    writeFileSync(join(tree, 'built'), '');
  }
  return {
    launch: (options) => startServer({ ...options, entry: join(tree, 'dist/server.cjs') }),
    agentEntry: join(tree, 'dist/agent.cjs'),
  };
};
