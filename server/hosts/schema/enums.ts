// The GraphQL enums for hosts.

import { localStates } from '../../../protocol/report.ts';
import { builder } from '../../graphql/builder.ts';
import { enrolmentStates } from '../enrolments.ts';
import { hostStatuses, quarantineReasons } from '../host.ts';
import type { kernelFeatureStates } from '../kernel.ts';

export const HostStatusEnum = builder.enumType('HostStatus', {
  description:
    'ENROLLED: its agent has never connected. QUARANTINED: its key may be copied, so Skep ignores its agent.',
  values: hostStatuses,
});
export const EnrolmentStateEnum = builder.enumType('EnrolmentState', {
  description:
    'Only an OPEN enrolment adds hosts. USED: all allowed hosts have used it. EXPIRED: its time is over, or the server’s key was rotated. SUSPENDED: the server was restored, and it waits for `confirmEnrolments`.',
  values: enrolmentStates,
});
export const LocalStateEnum = builder.enumType('SwarmLocalState', {
  description:
    'The engine’s own swarm state: INACTIVE, PENDING (still trying an earlier join), ACTIVE, ERROR, LOCKED.',
  values: localStates,
});

export const QuarantineReasonEnum = builder.enumType('QuarantineReason', {
  description:
    'ENGINE_CHANGED: the key came from another engine. KEY_USED_TWICE: two agents used it at the same time.',
  values: quarantineReasons,
});

export const FeatureStateEnum = builder.enumType('FeatureState', {
  description: 'Whether the kernel has a feature.',
  values: {
    AVAILABLE: { description: 'Loaded, or loaded when needed.' },
    MISSING: { description: 'The kernel does not have it.' },
    UNKNOWN: {
      description: 'The agent is too old or cannot find out, or the engine runs on another kernel.',
    },
  } satisfies Record<(typeof kernelFeatureStates)[number], { description: string }>,
});

export const HostRenameFieldEnum = builder.enumType('HostRenameField', {
  description: 'ADDRESS: the address that the swarm uses, or the only one.',
  values: ['HOSTNAME', 'ADDRESS'] as const,
});
