// Reads and compares the configurable settings in Docker's swarm spec (GET /swarm, `Spec`).
import { getAtPath, type Json } from '../../../shared/json.ts';

/** Durations are in seconds, where Docker uses nanoseconds. In `DesiredSettings`, null means unchanged. */
export type SwarmSettings = {
  /** Whether managers wait for the unlock key after a restart. */
  autolock: boolean;
  /** `CAConfig.NodeCertExpiry`. */
  certificateExpirySeconds: number;
  /** `Dispatcher.HeartbeatPeriod`. 0 means Docker's default of 5 seconds. */
  heartbeatPeriodSeconds: number;
  /** `Orchestration.TaskHistoryRetentionLimit`. A negative value retains all tasks. */
  taskHistoryLimit: number;
  /** `Raft.SnapshotInterval`, in log entries. */
  snapshotInterval: number;
  /** `Raft.KeepOldSnapshots`. */
  keepOldSnapshots: number;
};
export type DesiredSettings = { [Name in keyof SwarmSettings]: SwarmSettings[Name] | null };

const secondNs = 1_000_000_000;

const specFields: Record<keyof SwarmSettings, { path: string; unit: number }> = {
  autolock: { path: 'EncryptionConfig.AutoLockManagers', unit: 1 },
  certificateExpirySeconds: { path: 'CAConfig.NodeCertExpiry', unit: secondNs },
  heartbeatPeriodSeconds: { path: 'Dispatcher.HeartbeatPeriod', unit: secondNs },
  taskHistoryLimit: { path: 'Orchestration.TaskHistoryRetentionLimit', unit: 1 },
  snapshotInterval: { path: 'Raft.SnapshotInterval', unit: 1 },
  keepOldSnapshots: { path: 'Raft.KeepOldSnapshots', unit: 1 },
};
const settingNames = Object.keys(specFields) as (keyof SwarmSettings)[];

export const isAutolocked = (spec: Json | undefined): boolean =>
  getAtPath(spec, specFields.autolock.path) === true;

/** Docker omits zero values. */
export const parseSwarmSettings = (spec: Json): SwarmSettings => {
  const numbers = settingNames.map((name) => [
    name,
    Number(getAtPath(spec, specFields[name].path) ?? 0) / specFields[name].unit,
  ]);
  return { ...Object.fromEntries(numbers), autolock: isAutolocked(spec) };
};

/**
 * Converts the desired settings to spec values, with paths without the `spec.` prefix and in Docker's units.
 */
export const toSpecValues = (desired: DesiredSettings): { path: string; value: number | boolean }[] =>
  settingNames.flatMap((name) => {
    const value = desired[name];
    if (value === null) return [];
    const { path, unit } = specFields[name];
    return [{ path, value: typeof value === 'boolean' ? value : value * unit }];
  });

/** Whether the spec has all the desired settings. */
export const hasSettings = (spec: Json, desired: DesiredSettings): boolean => {
  const current = parseSwarmSettings(spec);
  return settingNames.every((name) => desired[name] === null || desired[name] === current[name]);
};
