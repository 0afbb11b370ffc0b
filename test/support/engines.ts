// Which engines the tests of a run use: simulated ones, or the real version that SKEP_ENGINES names.
import { labFolder } from '../../lab/engines/lab.ts';
import { engineVersions, isEngineVersion, prepareEngine, versionOfRoot } from '../../lab/engines/packages.ts';
import { type EngineKind, whyNoRealEngines } from '../../lab/machines.ts';

const wanted = process.env.SKEP_ENGINES ?? 'simulated';
/** test/run.ts sets it when it loads files only to count their tests as skipped. */
const isSkipped = process.env.SKEP_TESTS_SKIPPED === 'yes';
if (isEngineVersion(wanted)) {
  const why = isSkipped ? null : whyNoRealEngines();
  if (why !== null) throw new Error(`SKEP_ENGINES=${wanted}: ${why}`);
} else if (wanted !== 'simulated')
  throw new Error(`SKEP_ENGINES is simulated or one of ${engineVersions.join(', ')}, not ${wanted}`);

const simulated = (version: '20.10' | '28.5'): EngineKind => ({ kind: 'simulated', version, speed: 10 });

/** Tests compare the version with what the engine reports, so `newest` is resolved to its number. */
const realVersion =
  wanted === 'newest' && !isSkipped
    ? versionOfRoot(await prepareEngine({ dir: labFolder(), version: wanted }))
    : wanted;

/** For most tests. */
export const engines: EngineKind = isEngineVersion(realVersion)
  ? { kind: 'real', version: realVersion }
  : simulated('20.10');

/**
 * At the pace of real ones: for tests that freeze an engine and then ask for something. At ten times the speed a frozen one
 * is Down after 1.5 seconds, which is too soon on a busy machine.
 */
export const enginesInRealTime: EngineKind =
  engines.kind === 'simulated' ? { ...engines, speed: 1 } : engines;

/** For titles. */
export const enginesNote: string =
  engines.kind === 'real' ? `real engines ${engines.version}` : 'simulated engines';

/** Simulated engines of the oldest and the newest version; of real ones, the one that was asked for. */
export const everyEngine: readonly EngineKind[] =
  engines.kind === 'real' ? [engines] : [simulated('20.10'), simulated('28.5')];
