// Warnings for service changes that are valid but may have unexpected effects.
import type { Warning } from '../../../operations/operation.ts';
import { type Cluster, findLeader } from '../../clusters/cluster.ts';
import { compareVersions } from '../../clusters/managers/suitable-managers.ts';

const getManagerVersions = (cluster: Cluster): { leader: string | null; newest: string | null } => {
  const managers = [...cluster.nodes.values()].filter(({ managerStatus }) => managerStatus !== null);
  const versions = managers.map(({ engineVersion }) => engineVersion).sort(compareVersions);
  return { leader: findLeader(cluster)?.engineVersion ?? null, newest: versions.at(-1) ?? null };
};

/**
 * Warns if the leader's engine is older than another manager's. Settings that only the newer engine supports
 * are then lost, whichever manager receives the write.
 */
export const warnOfMixedEngines = (cluster: Cluster): Warning[] => {
  const { leader, newest } = getManagerVersions(cluster);
  if (leader === null || newest === null || compareVersions(leader, newest) >= 0) return [];
  return [
    {
      code: 'MIXED_ENGINES',
      message: `the leader’s engine is ${leader}, but another manager has ${newest}; settings that ${leader} does not know are silently dropped. Make a newer manager the leader`,
      target: null,
    },
  ];
};

/** More tasks per node than this is probably a typo. */
const maxTasksPerNode = 100;

export const warnOfManyTasks = (cluster: Cluster, service: string, replicas: number | null): Warning[] => {
  const tasksPerNode = Math.ceil((replicas ?? 0) / Math.max(1, cluster.nodes.size));
  if (tasksPerNode <= maxTasksPerNode) return [];
  const message = `${service}: ${replicas} tasks on ${cluster.nodes.size} nodes are ${tasksPerNode} per node`;
  return [{ code: 'MANY_TASKS', message, target: null }];
};

/**
 * The scheduler spreads only over labels and ignores other preferences (swarmkit
 * manager/scheduler/nodeset.go).
 */
export const warnOfIgnoredPreferences = (preferences: readonly string[] | null): Warning[] => {
  const ignored = (preferences ?? []).filter((text) => !/^(?:node|engine)\.labels\../i.test(text));
  if (ignored.length === 0) return [];
  const message = `Docker ignores the placement preference ${ignored.join(', ')}; it spreads only over labels, and always over nodes`;
  return [{ code: 'PREFERENCE_IGNORED', message, target: null }];
};
