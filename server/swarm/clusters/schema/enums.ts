// Enums of clusters.
import { builder, toEnumValues } from '../../../graphql/builder.ts';
import type { clusterStates } from '../cluster.ts';
import { reminderCodes } from '../health/reminders.ts';
import { memberships } from '../observe/host-membership.ts';

export const NodeRoleEnum = builder.enumType('NodeRole', {
  description: 'Whether a node manages the swarm or only runs tasks.',
  values: ['MANAGER', 'WORKER'] as const,
});
export const ClusterStateEnum = builder.enumType('ClusterState', {
  description: 'Whether the managers of a cluster have a quorum.',
  values: {
    DISCOVERED: { description: 'Skep found this cluster and only reads it until adoptCluster.' },
    HEALTHY: { description: 'It can lose a manager. For its services and nodes, see `isHealthy`.' },
    AT_RISK: { description: 'It cannot lose another manager, or has just lost quorum.' },
    NO_LEADER: { description: 'The managers have no leader. An election takes up to 30 seconds.' },
    QUORUM_LOST: {
      description:
        'No leader for longer than an election takes, or too many managers are locked. Tasks keep running, but nothing can be changed.',
    },
    UNREACHABLE: {
      description: 'No manager has an agent that answers, or the server cannot store the answer.',
    },
    SPLIT: { description: 'Two running swarms have the same id.' },
    DISSOLVED: { description: 'All members have left.' },
  } satisfies Record<(typeof clusterStates)[number], { description: string }>,
});
export const MembershipEnum = builder.enumType('Membership', {
  description:
    'NONE: in no swarm. MEMBER: the cluster lists its node. ORPHANED: the host thinks it is a member, but the cluster does not list it. UNKNOWN: no manager of the cluster answers.',
  values: memberships,
});

export const ReminderCodeEnum = builder.enumType('ReminderCode', {
  description: 'What a reminder is about.',
  values: toEnumValues(reminderCodes),
});

export const ProtectionLevelEnum = builder.enumType('ProtectionLevel', {
  description: 'How a cluster protects its services. Each level includes the one before it.',
  values: {
    NONE: { description: 'A change that puts data or a service at risk only gets a warning.' },
    DATA: {
      description: 'A change that puts the data of a service at risk fails the safety check PROTECTED_DATA.',
    },
    FULL: {
      description:
        'Skep also pins services to their local data by itself. A change of nodes that stops a service fails the safety check PROTECTED_SERVICE. PROTECTED_DATA also covers removing the current volume of a service, and a Down node that has one.',
    },
  } as const,
});
