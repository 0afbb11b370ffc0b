// GraphQL enums for operations and events.

import { finalStates, openStates } from '../../../shared/operation-states.ts';
import { builder } from '../../graphql/builder.ts';
import { type guardNames, targetStates } from '../operation.ts';

export const OperationStateEnum = builder.enumType('OperationState', {
  description:
    'Open: QUEUED, RUNNING, CANCELLING, UNKNOWN (an effect is not confirmed yet; Skep keeps checking). Final: SUCCEEDED, FAILED, REFUSED, CANCELLED, UNRESOLVED (the change may have happened; Skep could not find out).',
  values: [...openStates, ...finalStates] as const,
});
export const TargetStateEnum = builder.enumType('TargetState', {
  description: 'How far an operation has come with one of its targets.',
  values: targetStates,
});
export const GuardEnum = builder.enumType('Guard', {
  description: 'A safety check that refuses an operation. You can override it with a reason.',
  values: {
    NO_FAULT_TOLERANCE: {
      description: 'The cluster can lose a manager now, but could not afterwards.',
    },
    LAST_ACTIVE_NODE: { description: 'No Ready node would be ACTIVE.' },
    CONCURRENT_DRAIN: { description: 'Another operation drains nodes of this cluster.' },
    COMMAND_RUNNING: {
      description: 'The command of a maintenance was started for this node, and has not reported its end.',
    },
    HOSTS_SKEP: { description: 'The Skep server runs on this node’s host.' },
    UNREACHABLE_MANAGER: { description: 'A manager is unreachable, and you would remove a reachable one.' },
    JOIN_ADDRESS_GONE: {
      description:
        'The host joined its swarm through a former manager. Its engine (before 23.0.13, 24.0 to 25.0.5, or 26.0 to 26.1.3) cannot reach the raft group any other way, so the node would go Down when promoted.',
    },
    MANAGER_ADDRESS_TAKEN: {
      description:
        'A new manager would have the address of a listed one. Docker would then list the old one as reachable, although it cannot vote.',
    },
    ADDRESS_NOT_LOCAL: {
      description: 'The host does not have this address. Behind NAT it may still be right.',
    },
    PORT_BLOCKED: {
      description:
        'A swarm port (2377 or 7946) is closed or filtered between a manager and a host that joins or is promoted.',
    },
    CLOCK_DIFFERENCE: {
      description:
        'The clock of a joining host is more than an hour behind or 90 days ahead, so its certificate would not be valid.',
    },
    ADDRESS_FAMILY: {
      description: 'A host would join with an IPv6 address while the managers use IPv4, or the reverse.',
    },
    MEMBERS_LEFT_BEHIND: {
      description: 'Some members have no connected agent and would not leave.',
    },
    MAJORITY_RECOVERABLE: {
      description:
        'Enough managers can come back: start or unlock their engines, whose agents are connected.',
    },
    SERVICE_NOT_STORED: {
      description:
        'A rollback cannot restore a service that the deployment removed, because no version has it.',
    },
    CHANGED_SINCE: {
      description: 'After the operation that you undo, others changed the same values.',
    },
    LOCAL_DATA: {
      description: 'A service would move away from a local volume or folder, and start without its data.',
    },
    PROTECTED_DATA: {
      description:
        'The cluster protects its data, and the change may start a service without its data, drop that data, give it two writers or take it out of the swarm. An override of LOCAL_DATA overrides this check too.',
    },
    PROTECTED_SERVICE: {
      description:
        'The cluster has the protection level FULL, and a change of nodes would leave a service without a task. It also fails for the drain of one of three or more managers while the others that respond are no quorum.',
    },
    WORKLOAD_INCOMPLETE: {
      description: 'The services of a drained node have fewer running tasks than before, or would have.',
    },
    MANAGER_OUTAGE: {
      description:
        'A cluster with one or two managers has no quorum while one of them restarts. Without the override, the code is WOULD_LOSE_QUORUM.',
    },
    KERNEL_LACKS_ESP: {
      description:
        'Some hosts’ kernels lack ESP and would silently drop the packets of an encrypted network.',
    },
  } satisfies Record<(typeof guardNames)[number], { description: string }>,
});

export const EventKindEnum = builder.enumType('EventKind', {
  description: 'Whether the object was added, changed or removed.',
  values: ['ADDED', 'UPDATED', 'REMOVED'] as const,
});
