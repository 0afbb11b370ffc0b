// The state of the join that an install command makes for a host, and what the host's agent learns of it.

import type { JoinStatus } from '../../protocol/messages.ts';
import type { AutoJoin, Host, InterruptedJoin } from './host.ts';
import type { Hosts } from './registry.ts';

/** After this many failed attempts, the join is a problem and the pasted line stops waiting. Skep keeps trying. */
export const maxQuietFailures = 3;

/**
 * Returns the value of `Host.autoJoin` that makes the host's line join it.
 * @param options.isReturning the host still has the swarm state of an earlier node. The join waits until it has left.
 * @param options.isDrained the node stays drained, whatever the line says.
 */
export const createAutoJoin = (
  now: Date,
  options: Pick<AutoJoin, 'isReturning' | 'isDrained'> & InterruptedJoin = {},
): AutoJoin => ({ state: 'WAITING', since: now.toISOString(), failures: 0, ...options });

/** Whether the host's line still has to join it, or to activate its node. */
export const hasUnfinishedJoin = ({ autoJoin, revokedAt }: Host): boolean =>
  revokedAt === null && (autoJoin?.state === 'WAITING' || autoJoin?.state === 'HELD');

/** Only the operation that joins the host may call this, or else the loop that starts such operations. */
export const updateAutoJoin = async (
  hosts: Hosts,
  hostId: string,
  change: Partial<AutoJoin>,
  hostChange: Partial<Pick<Host, 'membership'>> = {},
  operationId: string | null = null,
): Promise<void> => {
  const autoJoin = hosts.find(hostId)?.autoJoin;
  if (autoJoin)
    await hosts.change(hostId, { ...hostChange, autoJoin: { ...autoJoin, ...change } }, operationId);
};

/** Returns the node that appeared in the host's join by its line. A line acts on no other, whatever the host reports. */
export const getLineNodeId = ({ autoJoin }: Host): string | null =>
  autoJoin?.nodeId ?? autoJoin?.abandonedNodeId ?? null;

export const isStillMember = ({ autoJoin, memberships: [newest], retiredAt }: Host): boolean =>
  retiredAt === null && newest?.nodeId === autoJoin?.nodeId && newest?.leftAt === null;

/** Returns null if the host's line does not join hosts. */
export const toJoinStatus = (host: Host): JoinStatus | null => {
  if (!host.autoJoin) return null;
  const { state, failures, cause, warnings = [] } = host.autoJoin;
  const message = cause?.message ?? '';
  if (state === 'WAITING')
    return failures < maxQuietFailures
      ? { state: 'waiting', message }
      : { state: 'failed', message: `${message}. Skep keeps trying. See: skep problems` };
  if (state === 'SKIPPED') return { state: 'none', message };
  if (state === 'FAILED') return { state: 'failed', message };
  if (!isStillMember(host))
    return { state: 'none', message: 'this host was taken out of its cluster, so it stays out' };
  return state === 'HELD'
    ? { state: 'failed', message: `the node has joined, but stays drained: ${message}. See: skep problems` }
    : { state: 'joined', message: warnings.map((warning) => warning.message).join('; ') };
};
