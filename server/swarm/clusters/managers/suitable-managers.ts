// Which managers can carry out a command: their agents allow it, and for services their engines drop no settings.
// In a swarm of several engine versions a manager silently drops the fields that it, or an older leader, does not know:
// a read leaves them out, and a write deletes them for everybody.
import type { CommandName } from '../../../../protocol/commands.ts';
import { allowHint } from '../../../hosts/agents/allow-hint.ts';
import type { Host } from '../../../hosts/host.ts';
import { Failure } from '../../../platform/failure.ts';
import { type Cluster, findLeader } from '../cluster.ts';
import type { Managers } from './managers.ts';

/** The numbers of a version: `20.10.24+dfsg1` is 20, 10, 24. */
const numbersOf = (version: string): number[] =>
  (version.match(/^\d+(?:\.\d+)*/)?.[0] ?? '0').split('.').map(Number);

/** Below 0: `left` is older. */
export const compareVersions = (left: string, right: string): number => {
  const [a, b] = [numbersOf(left), numbersOf(right)];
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

/** Those of the leader's engine version. @throws Failure NO_SUITABLE_MANAGER */
const ofLeadersVersion = (cluster: Cluster, connected: readonly Host[]): readonly Host[] => {
  const leader = findLeader(cluster)?.engineVersion;
  if (leader === undefined) return connected;
  const versionOf = ({ report }: Host): string =>
    cluster.nodes.get(report?.swarm?.nodeId ?? '')?.engineVersion ?? report?.engine?.version ?? '';
  const same = connected.filter((host) => compareVersions(versionOf(host), leader) === 0);
  if (same.length > 0) return same;
  throw new Failure(
    'NO_SUITABLE_MANAGER',
    `the leader of ${cluster.name} has engine ${leader}, but no connected manager does: ${connected.map((host) => `${host.name} has ${versionOf(host)}`).join(', ')}`,
    'connect the agent of a manager with that version, or update all managers to one version',
  );
};

/**
 * Connected managers that can carry this out, the leader first, those that are avoided last.
 * @param needs entries of their allow lists: the command, and what else it takes.
 * @throws Failure CLUSTER_UNREACHABLE, SWARM_LOCKED, NO_SUITABLE_MANAGER, NOT_ALLOWED
 */
export const suitableManagers = (
  managers: Managers,
  cluster: Cluster,
  needs: readonly string[],
): readonly Host[] => {
  managers.first(cluster);
  const connected = managers.of(cluster);
  const hosts = needs.some((need) => dropsUnknownFields.has(need))
    ? ofLeadersVersion(cluster, connected)
    : connected;
  const able = hosts.filter(({ report }) => needs.every((need) => report?.allow.includes(need)));
  if (able.length > 0) return able;
  const lacking = needs.filter((need) => !hosts.every(({ report }) => report?.allow.includes(need)));
  throw new Failure(
    'NOT_ALLOWED',
    `the agents of ${hosts.map(({ name }) => name).join(', ')} do not allow ${lacking.join(', ')}`,
    `${allowHint(hosts, lacking)}; update agents that are too old for this`,
  );
};
