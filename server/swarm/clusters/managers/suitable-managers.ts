// Selects the managers that can execute a command: their agents allow it and, for services, their engines
// drop no settings. In a swarm with mixed engine versions, a manager silently drops the fields that it or an
// older leader does not know. A read omits them, and a write deletes them for the whole swarm.

import { listUnmetNeeds } from '../../../../protocol/capabilities.ts';
import type { CommandName } from '../../../../protocol/commands.ts';
import { toSingleLine } from '../../../../shared/printable.ts';
import { buildAllowHint, describeUnmetNeeds } from '../../../hosts/agents/allow-hint.ts';
import type { Host } from '../../../hosts/host.ts';
import { Failure } from '../../../platform/failure.ts';
import { type Cluster, findLeader } from '../cluster.ts';
import type { Managers } from './managers.ts';

/** Parses `20.10.24+dfsg1` as [20, 10, 24]. */
const parseVersion = (version: string): number[] =>
  (version.match(/^\d+(?:\.\d+)*/)?.[0] ?? '0').split('.').map(Number);

/** Returns a negative number if `left` is older. */
export const compareVersions = (left: string, right: string): number => {
  const [a, b] = [parseVersion(left), parseVersion(right)];
  for (let index = 0; index < Math.max(a.length, b.length); index += 1) {
    const difference = (a[index] ?? 0) - (b[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
};

const dropsUnknownFields: ReadonlySet<string> = new Set<CommandName>([
  'ReadServices',
  'ReadServiceTasks',
  'CreateService',
  'UpdateService',
  'ReplaceService',
  'RollBackService',
  'RemoveService',
]);

/**
 * Returns the managers that run the leader's engine version.
 * @throws Failure NO_SUITABLE_MANAGER
 */
const filterByLeaderVersion = (cluster: Cluster, connected: readonly Host[]): readonly Host[] => {
  const leaderVersion = findLeader(cluster)?.engineVersion;
  if (leaderVersion === undefined) return connected;
  const getEngineVersion = ({ report }: Host): string =>
    cluster.nodes.get(report?.swarm?.nodeId ?? '')?.engineVersion ?? report?.engine?.version ?? '';
  const same = connected.filter((host) => compareVersions(getEngineVersion(host), leaderVersion) === 0);
  if (same.length > 0) return same;
  throw new Failure(
    'NO_SUITABLE_MANAGER',
    `the leader of ${cluster.name} has engine ${leaderVersion}, but no connected manager does: ${connected.map((host) => `${host.name} has ${getEngineVersion(host)}`).join(', ')}`,
    'connect the agent of a manager with that version, or update all managers to one version',
  );
};

/**
 * Returns the connected managers whose engines can execute the commands, whatever their agents allow.
 * @throws Failure CLUSTER_UNREACHABLE, SWARM_LOCKED, NO_SUITABLE_MANAGER
 */
export const listCandidateManagers = (
  managers: Managers,
  cluster: Cluster,
  needs: readonly string[],
): readonly Host[] => {
  managers.requireFirst(cluster);
  const connected = managers.listConnected(cluster);
  return needs.some((need) => dropsUnknownFields.has(need))
    ? filterByLeaderVersion(cluster, connected)
    : connected;
};

/**
 * Returns the connected managers that can execute a command, the leader first and avoided ones last.
 * @param needs the command, and any other allow list entries and capabilities.
 * @throws Failure CLUSTER_UNREACHABLE, SWARM_LOCKED, NO_SUITABLE_MANAGER, NOT_ALLOWED
 */
export const findSuitableManagers = (
  managers: Managers,
  cluster: Cluster,
  needs: readonly string[],
): readonly Host[] => {
  const hosts = listCandidateManagers(managers, cluster, needs);
  const allowed = hosts.filter(({ report }) => listUnmetNeeds(report, needs).length === 0);
  if (allowed.length > 0) return allowed;
  throw new Failure(
    'NOT_ALLOWED',
    toSingleLine(describeUnmetNeeds(hosts, needs)),
    buildAllowHint(hosts, needs),
    {
      isMultiline: true,
      missingAccess: { permissions: [], hostIds: hosts.map(({ id }) => id), needs },
    },
  );
};
