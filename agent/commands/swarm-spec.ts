// Executes changes to the swarm's own spec: its settings, and the rotation of the unlock key and the CA.

import { isDeepStrictEqual } from 'node:util';
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine } from '../engine/engine.ts';
import { getSpecSection, type SwarmWrite, writeSwarm } from '../engine/write-swarm.ts';
import { readUnlockKeyDigest } from './cluster.ts';
import { afterWrite } from './failure.ts';

const nsPerSecond = 1_000_000_000;

/** The desired value of one field of the spec. */
type SpecSetting = readonly [section: string, name: string, value: number | boolean | readonly unknown[]];

/** Changes only the requested settings. Returns their old values, and the digest of a rotated unlock key. */
export async function updateSwarm(
  engine: Engine,
  body: CommandBodyOf<'UpdateSwarm'>,
): Promise<ResultOf<'UpdateSwarm'>> {
  let changes: ResultOf<'UpdateSwarm'>['changes'] = [];
  const attempts = await writeSwarm(engine, ({ Spec }): SwarmWrite | null => {
    const changedSettings = listDesiredSettings(body).filter(([section, name, value]) => {
      const old = getSpecSection(Spec, section)[name];
      return name === 'ForceRotate' ? Number(old ?? 0) < Number(value) : !isDeepStrictEqual(old, value);
    });
    changes = changedSettings.map(([section, name, value]) => ({
      path: `${section}.${name}`,
      old: getSpecSection(Spec, section)[name] ?? null,
      new: value,
    }));
    if (changedSettings.length === 0 && !body.rotateUnlockKey) return null;
    return {
      spec: changedSettings.reduce(applySetting, Spec),
      rotate: body.rotateUnlockKey ? { rotateManagerUnlockKey: 'true' } : {},
    };
  });
  if (!body.rotateUnlockKey) return { changed: attempts > 0, attempts, changes };
  return await afterWrite(
    async (): Promise<ResultOf<'UpdateSwarm'>> => ({
      changed: attempts > 0,
      attempts,
      changes,
      unlockKeyDigest: await readUnlockKeyDigest(engine),
    }),
  );
}

function listDesiredSettings(body: CommandBodyOf<'UpdateSwarm'>): SpecSetting[] {
  const toNanoseconds = (value: number | null | undefined): number | null =>
    value == null ? null : value * nsPerSecond;
  const settings: readonly (readonly [string, string, SpecSetting[2] | null | undefined])[] = [
    ['EncryptionConfig', 'AutoLockManagers', body.autolock],
    ['CAConfig', 'NodeCertExpiry', toNanoseconds(body.certificateExpirySeconds)],
    ['CAConfig', 'ForceRotate', body.forceRotate],
    ['CAConfig', 'ExternalCAs', body.externalCas],
    ['Dispatcher', 'HeartbeatPeriod', toNanoseconds(body.heartbeatPeriodSeconds)],
    ['Orchestration', 'TaskHistoryRetentionLimit', body.taskHistoryLimit],
    ['Raft', 'SnapshotInterval', body.snapshotInterval],
    ['Raft', 'KeepOldSnapshots', body.keepOldSnapshots],
  ];
  return settings.flatMap(([section, name, value]) =>
    value == null ? [] : [[section, name, value] as const],
  );
}

function applySetting(spec: object, [section, name, value]: SpecSetting): object {
  const sectionValues: Record<string, unknown> = { ...getSpecSection(spec, section), [name]: value };
  // As with `docker swarm ca --rotate`, the engine generates the new root itself, even if one was supplied
  // earlier.
  if (name === 'ForceRotate') {
    delete sectionValues.SigningCACert;
    delete sectionValues.SigningCAKey;
  }
  return { ...spec, [section]: sectionValues };
}
