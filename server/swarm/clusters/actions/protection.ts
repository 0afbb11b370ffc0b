// Stores the protection level of a cluster. The setting is Skep's own, and is not part of Docker's swarm spec.

import { z } from 'zod';
import type { Run } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import type { Warning } from '../../../operations/operation.ts';
import type { Cluster, ProtectionLevel } from '../cluster.ts';
import { protectionLevels, protectsData } from '../cluster.ts';
import { requireCluster } from '../find.ts';
import type { Clusters } from '../registry.ts';

export const protectionFields = {
  protectData: optional(z.boolean()),
  protection: optional(z.enum(protectionLevels)),
};

/** The plans of earlier releases lack one field or both. */
export type ProtectionRequest = { protectData?: boolean | null; protection?: ProtectionLevel | null };

export const isConsistentProtection = ({ protectData, protection }: ProtectionRequest): boolean =>
  protectData == null || protection == null || protectData === protectsData({ protection });
export const protectionIssue = { message: 'contradicts protection; leave it out', path: ['protectData'] };

/** What a protection level means for the services of a cluster. */
export type ServiceProtection = {
  /** Lists the services that get a pin at this level, and those that Swarm can still start without their data. */
  preview(cluster: Cluster, level: ProtectionLevel): Promise<Warning[]>;
  /** Adds the pins that the preview has listed. A pin that fails is a warning. */
  pinServices(run: Run, clusterId: string): Promise<void>;
};

/** Returns null if the request leaves the level as it is. `protectData: true` never lowers a level. */
const getRequestedLevel = (
  current: ProtectionLevel,
  { protectData = null, protection = null }: ProtectionRequest,
): ProtectionLevel | null => {
  if (protection !== null || protectData === null) return protection;
  if (!protectData) return 'NONE';
  return current === 'NONE' ? 'DATA' : current;
};

export const hasRequestedLevel = ({ protection }: Cluster, request: ProtectionRequest): boolean =>
  (getRequestedLevel(protection, request) ?? protection) === protection;

export const previewProtection = async (
  services: ServiceProtection,
  cluster: Cluster,
  { protectData, protection }: ProtectionRequest,
): Promise<Warning[]> => {
  const level = protection ?? (protectData ? 'DATA' : 'NONE');
  return level === 'NONE' ? [] : services.preview(cluster, level);
};

/** @returns whether the level has changed. */
export const setProtection = async (
  clusters: Clusters,
  run: Run,
  clusterId: string,
  request: ProtectionRequest,
): Promise<boolean> => {
  const before = requireCluster(clusters, clusterId);
  const protection = getRequestedLevel(before.protection, request) ?? before.protection;
  if (protection === before.protection) return false;
  await run.persist();
  await clusters.change(clusterId, () => ({ protection }), run.operation.id);
  const changes = [
    { path: 'protectData', old: protectsData(before), new: protectsData({ protection }) },
    // Released programs know only the first two levels, which `protectData` tells apart.
    ...([before.protection, protection].includes('FULL')
      ? [{ path: 'protection', old: before.protection, new: protection }]
      : []),
  ];
  run.changed(
    clusterId,
    changes.filter((change) => change.old !== change.new),
  );
  return true;
};
