// What is said of a change of a service before it is made, for it can be done and may surprise.
import type { Warning } from '../../operations/operation.ts';
import { type Cluster, findLeader } from '../clusters/cluster.ts';
import { compareVersions } from '../clusters/managers/suitable-managers.ts';

const versionsOf = (cluster: Cluster): { leader: string | null; newest: string | null } => {
  const managers = [...cluster.nodes.values()].filter(({ managerStatus }) => managerStatus !== null);
  const versions = managers.map(({ engineVersion }) => engineVersion).sort(compareVersions);
  return { leader: findLeader(cluster)?.engineVersion ?? null, newest: versions.at(-1) ?? null };
};

/** Where the leader is older than another manager: what only the newer one knows is lost, whoever writes. */
export const mixedEngines = (cluster: Cluster): Warning[] => {
  const { leader, newest } = versionsOf(cluster);
  if (leader === null || newest === null || compareVersions(leader, newest) >= 0) return [];
  return [
    {
      code: 'MIXED_ENGINES',
      message: `the leader’s engine is ${leader}, but another manager has ${newest}; settings that ${leader} does not know are silently dropped. Make a newer manager the leader`,
      target: null,
    },
  ];
};

/** More than this for each node is probably a slip of the finger. */
const manyPerNode = 100;

export const tooMany = (cluster: Cluster, service: string, replicas: number | null): Warning[] => {
  const each = Math.ceil((replicas ?? 0) / Math.max(1, cluster.nodes.size));
  if (each <= manyPerNode) return [];
  const message = `${service}: ${replicas} tasks on ${cluster.nodes.size} nodes are ${each} per node`;
  return [{ code: 'MANY_TASKS', message, target: null }];
};

/** The scheduler spreads over labels, and ignores everything else (swarmkit manager/scheduler/nodeset.go). */
export const ignoredPreferences = (preferences: readonly string[] | null): Warning[] => {
  const ignored = (preferences ?? []).filter((text) => !/^(?:node|engine)\.labels\../i.test(text));
  if (ignored.length === 0) return [];
  const message = `Docker ignores the placement preference ${ignored.join(', ')}; it spreads only over labels, and always over nodes`;
  return [{ code: 'PREFERENCE_IGNORED', message, target: null }];
};
