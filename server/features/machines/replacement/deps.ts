// What the replacement of a host depends on.

import type { StepValidationDeps } from '../../../swarm/child-operations/validate-steps.ts';
import type { MembershipDeps } from '../../../swarm/membership/deps.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import type { EmptyStartDeps } from '../../../swarm/services/data/warnings/empty-starts.ts';

export type ReplacementDeps = EmptyStartDeps & MembershipDeps & StepValidationDeps & { pins: PinStore };
