// Selects the engines for a test run: simulated ones, or real ones of the version in SKEP_ENGINES.
import { getLabFolder } from '../../lab/engines/lab.ts';
import {
  engineVersions,
  getRootVersion,
  isEngineVersion,
  prepareEngine,
} from '../../lab/engines/packages.ts';
import { type EngineKind, findRealEngineBlocker } from '../../lab/machines.ts';

const requested = process.env.SKEP_ENGINES ?? 'simulated';
/** test/run.ts sets this when it loads files only to count their tests as skipped. */
const isSkipped = process.env.SKEP_TESTS_SKIPPED === 'yes';
if (isEngineVersion(requested)) {
  const reason = isSkipped ? null : findRealEngineBlocker();
  if (reason !== null) throw new Error(`SKEP_ENGINES=${requested}: ${reason}`);
} else if (requested !== 'simulated')
  throw new Error(`SKEP_ENGINES is simulated or one of ${engineVersions.join(', ')}, not ${requested}`);

const createSimulatedKind = (version: '20.10' | '28.5'): EngineKind => ({
  kind: 'simulated',
  version,
  speed: 10,
});

/** Tests compare the version with what the engine reports, so `newest` is resolved to its number. */
const realVersion =
  requested === 'newest' && !isSkipped
    ? getRootVersion(await prepareEngine({ dir: getLabFolder(), version: requested }))
    : requested;

/** The engines that most tests use. */
export const engines: EngineKind = isEngineVersion(realVersion)
  ? { kind: 'real', version: realVersion }
  : createSimulatedKind('20.10');

/**
 * Engines at real speed, for tests that freeze an engine and then send a request. At ten times the speed a
 * frozen node is Down after 1.5 seconds, which is too soon on a busy machine.
 */
export const enginesInRealTime: EngineKind =
  engines.kind === 'simulated' ? { ...engines, speed: 1 } : engines;

/**
 * For concurrent tests whose tasks exit after some seconds. They share one server, which at ten times the speed
 * can miss the whole life of such a task on a busy machine.
 */
export const enginesForConcurrentTests: EngineKind =
  engines.kind === 'simulated' ? { ...engines, speed: 3 } : engines;

/** Describes the engines in test titles. */
export const enginesLabel: string =
  engines.kind === 'real' ? `real engines ${engines.version}` : 'simulated engines';

/** The oldest and the newest simulated version, or only the requested version of real engines. */
export const everyEngine: readonly EngineKind[] =
  engines.kind === 'real' ? [engines] : [createSimulatedKind('20.10'), createSimulatedKind('28.5')];
