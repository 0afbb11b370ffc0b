// What can be set of a swarm, in Docker's own spec (GET /swarm, `Spec`): read, wished for, compared.
import { type Json, valueAt } from '../../../shared/json.ts';

/** Seconds where Docker has nanoseconds. Null, of what is wished for: as it is. */
export type Settings = {
  /** Managers that start again wait for the unlock key. */
  autolock: boolean;
  /** `CAConfig.NodeCertExpiry`. */
  certificateExpirySeconds: number;
  /** `Dispatcher.HeartbeatPeriod`; 0: Docker's default, 5 seconds. */
  heartbeatPeriodSeconds: number;
  /** `Orchestration.TaskHistoryRetentionLimit`; negative: all tasks are kept. */
  taskHistoryLimit: number;
  /** `Raft.SnapshotInterval`, in log entries. */
  snapshotInterval: number;
  /** `Raft.KeepOldSnapshots`. */
  keepOldSnapshots: number;
};
export type WantedSettings = { [Name in keyof Settings]: Settings[Name] | null };

const secondNs = 1_000_000_000;

const places: Record<keyof Settings, { path: string; unit: number }> = {
  autolock: { path: 'EncryptionConfig.AutoLockManagers', unit: 1 },
  certificateExpirySeconds: { path: 'CAConfig.NodeCertExpiry', unit: secondNs },
  heartbeatPeriodSeconds: { path: 'Dispatcher.HeartbeatPeriod', unit: secondNs },
  taskHistoryLimit: { path: 'Orchestration.TaskHistoryRetentionLimit', unit: 1 },
  snapshotInterval: { path: 'Raft.SnapshotInterval', unit: 1 },
  keepOldSnapshots: { path: 'Raft.KeepOldSnapshots', unit: 1 },
};
const names = Object.keys(places) as (keyof Settings)[];

export const isAutolocked = (spec: Json | undefined): boolean => valueAt(spec, places.autolock.path) === true;

/** Docker leaves out what is zero. */
export const settingsOf = (spec: Json): Settings => {
  const numbers = names.map((name) => [
    name,
    Number(valueAt(spec, places[name].path) ?? 0) / places[name].unit,
  ]);
  return { ...Object.fromEntries(numbers), autolock: isAutolocked(spec) };
};

/** What is wished for, as values of the spec: path without `spec.`, and Docker's unit. */
export const wantedInSpec = (wanted: WantedSettings): { path: string; value: number | boolean }[] =>
  names.flatMap((name) => {
    const value = wanted[name];
    if (value === null) return [];
    const { path, unit } = places[name];
    return [{ path, value: typeof value === 'boolean' ? value : value * unit }];
  });

/** Whether all that is wished for is so. */
export const hasSettings = (spec: Json, wanted: WantedSettings): boolean => {
  const now = settingsOf(spec);
  return names.every((name) => wanted[name] === null || wanted[name] === now[name]);
};
