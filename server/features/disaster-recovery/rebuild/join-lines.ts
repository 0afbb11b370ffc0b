// Makes the install commands of a lost cluster follow it into the new one, with the nodes of their hosts.
import { getLineNodeId, updateAutoJoin } from '../../../hosts/auto-join.ts';
import { maxClockSkewMs } from '../../../swarm/clusters/line-attempts.ts';
import type { RebuildContext } from './context.ts';
import type { RebuildDeps } from './deps.ts';

/** A line removes only its own node. It gets none that is older than the rebuild, or that another host had first. */
export const moveJoinLines = async (
  { hosts, joinLines, rebuilds }: RebuildDeps,
  { from, into, nodes }: RebuildContext,
): Promise<void> => {
  const startedMs = Date.parse(rebuilds.find(from.id)?.startedAt ?? '') - maxClockSkewMs;
  await Promise.all(
    nodes.map(async ({ host, current }) => {
      if (!host || !current || !(Date.parse(current.joinedAt) >= startedMs)) return;
      const lineNode = host.memberships.find(({ nodeId }) => nodeId === getLineNodeId(host));
      if (lineNode?.clusterId === from.id && (into.nodes.get(current.id)?.hostId ?? host.id) === host.id)
        await updateAutoJoin(hosts, host.id, { nodeId: current.id, removal: undefined });
    }),
  );
  await joinLines.moveToCluster(from.id, into.id);
};
