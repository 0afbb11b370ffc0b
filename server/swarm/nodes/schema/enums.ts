// Enums of nodes.
import { builder } from '../../../graphql/builder.ts';

export const AvailabilityEnum = builder.enumType('Availability', {
  description:
    'ACTIVE: takes tasks. PAUSE: keeps its tasks but takes no new ones. DRAIN: takes none, and its tasks move to other nodes. Containers without a service stay.',
  values: ['ACTIVE', 'PAUSE', 'DRAIN'] as const,
});
export const NodeStateEnum = builder.enumType('NodeState', {
  description: 'The status of a node, as the managers report it.',
  values: ['UNKNOWN', 'DOWN', 'READY', 'DISCONNECTED'] as const,
});
export const ReachabilityEnum = builder.enumType('Reachability', {
  description:
    'Whether the other managers reach a manager. One whose address another manager has taken is UNREACHABLE, although Docker lists it as reachable.',
  values: ['UNKNOWN', 'UNREACHABLE', 'REACHABLE'] as const,
});
