// Explains a missing permission.

import type { Permission } from '../../../shared/permissions.ts';
import { formatList } from '../ui/format.ts';

/** What each permission allows. With null, the message names only the permission. */
const activities: Readonly<Record<Permission, string | null>> = {
  'audit:export': 'export the audit log',
  'audit:read': null,
  'audit:seal': null,
  'cluster:force': null,
  'cluster:init': 'create swarms',
  'cluster:read': null,
  'cluster:update': 'change clusters',
  'config:reveal': 'read configs',
  'config:write': 'change configs',
  'fleet:apply': 'apply fleet documents',
  'host:enrol': 'add hosts',
  'host:join': 'join hosts to a swarm',
  'host:leave': 'take hosts out of a swarm',
  'host:preflight': 'check hosts',
  'host:prune': 'prune hosts',
  'host:read': null,
  'host:update': 'change hosts',
  'key:admin': 'manage keys and accounts',
  'log:read': 'read logs',
  'maintenance:run': 'run maintenance',
  'metrics:read': null,
  'network:write': 'change networks',
  'node:availability': 'drain, pause or activate nodes',
  'node:demote': 'demote nodes',
  'node:label': 'change labels',
  'node:promote': 'promote nodes',
  'node:remove': 'remove nodes',
  'operation:cancel': 'stop operations',
  'operation:read': null,
  'operation:undo': 'undo changes',
  'problem:silence': 'silence problems',
  'registry:write': 'change registries',
  'repository:write': 'change repositories',
  'secret:reveal': 'read join tokens',
  'secret:rotate': 'rotate join tokens',
  'secret:write': 'change secrets',
  'service:engine': null,
  'service:privileged': null,
  'service:write': 'change services and stacks',
  'session:create': null,
  'task:exec': 'open shells',
  'volume:move': 'move services with their data',
  'webhook:read': 'see notifications and webhooks',
  'webhook:write': 'change notifications and webhooks',
};

/** Other roles are not named, because a key may have fewer permissions than its role. */
export const formatPermissionError = (permission: Permission, isViewer: boolean): string => {
  const activity = activities[permission];
  if (activity === null) return `You need the permission ${permission}`;
  return isViewer
    ? `Viewers cannot ${activity} (permission ${permission})`
    : `You need the permission ${permission} to ${activity}`;
};

/**
 * Explains that the viewer has the permission only elsewhere.
 * @param stacks those for which the viewer has it in the place's cluster.
 */
export const formatPlaceError = (
  permission: Permission,
  place: { cluster?: string | null | undefined; stack?: string | null | undefined },
  stacks: readonly string[],
): string => {
  if (stacks.length === 0)
    return `You need the permission ${permission} in ${place.cluster === null ? 'all clusters' : 'this cluster'}`;
  const needed = place.stack ?? 'the whole cluster';
  return `You need the permission ${permission} for ${needed}, but have it only for ${formatList(stacks)}`;
};
