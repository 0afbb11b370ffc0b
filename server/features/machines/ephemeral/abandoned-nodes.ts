// Finds the node of an ephemeral host that died in its join, before it could report the node's id.
import { updateAutoJoin } from '../../../hosts/auto-join.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Operations } from '../../../operations/operations.ts';
import { isUnfinishedJoin } from '../../../swarm/clusters/cluster.ts';
import { isFromAttempts, isUntouched, listTokenAttempts } from '../../../swarm/clusters/line-attempts.ts';
import { findHostOfNode } from '../../../swarm/nodes/node-host.ts';
import type { EphemeralHost } from './absence.ts';

/**
 * The hostname only narrows the choice. The node must also come from the time of the host's join, be Down, drained and
 * without labels, and belong to no host. A node that has never connected has no hostname.
 */
const findAbandonedNodeId = async (
  hosts: Hosts,
  operations: Operations,
  { host, cluster }: EphemeralHost,
): Promise<string | undefined> => {
  if (host.report?.swarm?.nodeId) return undefined;
  const candidates = [...(cluster?.nodes.values() ?? [])].filter(
    (node) =>
      (isUnfinishedJoin(node)
        ? host.status !== 'CONNECTED'
        : node.status.state === 'DOWN' && node.hostname === host.report?.hostname) &&
      isUntouched(node) &&
      !findHostOfNode(hosts, node),
  );
  if (candidates.length === 0) return undefined;
  const attempts = await listTokenAttempts(host, operations.find);
  const matches = candidates.filter((node) => isFromAttempts(attempts, node));
  const named = matches.filter((node) => !isUnfinishedJoin(node));
  const [node, other] = named.length > 0 ? named : matches;
  return other ? undefined : node?.id;
};

/** Also releases a node that no longer fits. One that was removed stays with its host, whose engine still runs it. */
export const updateAbandonedNodes = async (
  hosts: Hosts,
  operations: Operations,
  entries: readonly EphemeralHost[],
): Promise<void> => {
  for (const entry of entries) {
    const { state, operationId, nodeId, abandonedNodeId, removal } = entry.host.autoJoin ?? {};
    if (state !== 'WAITING' || !operationId || nodeId || removal || (abandonedNodeId && !entry.node))
      continue;
    const found = await findAbandonedNodeId(hosts, operations, entry);
    if (found !== abandonedNodeId) await updateAutoJoin(hosts, entry.host.id, { abandonedNodeId: found });
  }
};
