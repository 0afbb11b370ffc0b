// What the replacement of a host depends on.
import type { MembershipDeps } from '../../swarm/membership/deps.ts';
import type { EmptyStartDeps } from '../../swarm/services/inventory/empty-starts.ts';
import type { PinStore } from '../../swarm/services/pins/store.ts';
import type { StepValidationDeps } from '../child-operations/validate-steps.ts';

export type ReplacementDeps = EmptyStartDeps & MembershipDeps & StepValidationDeps & { pins: PinStore };
