// The types of a rebuild's plan.
import type { ChildRequest } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import type { Failure } from '../../../platform/failure.ts';
import type { ServicePin } from '../../../swarm/services/data/pins/store.ts';

/**
 * The order of execution. Whatever can be created while the old tasks run comes first, so that the downtime is short
 * and a refusal there costs nothing.
 */
export const stages = ['prepare', 'leave', 'join', 'nodes', 'services'] as const;
export type Stage = (typeof stages)[number];

/**
 * `key` is built from names, so that it is the same in every plan. `kind` and `name` are those of its target.
 * `pin` is written before the step creates its service.
 */
export type RebuildStep = ChildRequest & {
  key: string;
  stage: Stage;
  kind: string;
  name: string;
  pin?: ServicePin;
};

/** Nothing is changed while a plan has `refusals`. */
export type PlanPart = { steps: RebuildStep[]; warnings: Warning[]; refusals: Failure[] };

export const createPlanPart = (): PlanPart => ({ steps: [], warnings: [], refusals: [] });

export const notRestored = (message: string): Warning => ({ code: 'NOT_RESTORED', message, target: null });
