// Returns the parts of a spec that a temporary change affects, for a three-way merge of that change alone.

import type { Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import type { TemporaryChange, TemporaryHold } from '../../../../shared/temporary-changes.ts';
import {
  addTemporaryChange,
  getTemporaryReplicas,
  isReplicaChange,
  listHoldConstraints,
  removeTemporaryChange,
  toConstraint,
  toTemporaryLabel,
  toTemporaryLabelValue,
} from '../../../../shared/temporary-changes.ts';

type SpecParts = { without: Json; within: Json };

/** @param spec has the hold, or is about to get it. */
export const toHoldParts = (hold: TemporaryHold, spec: ServiceSpec): SpecParts => {
  const isHeld = toTemporaryLabel(hold) in (spec.Labels ?? {});
  const toPart = (of: ServiceSpec, isPresent: boolean): Json => {
    const MaxReplicas = of.TaskTemplate?.Placement?.MaxReplicas;
    const Constraints = isPresent ? listHoldConstraints(hold) : [];
    return {
      Labels: isPresent ? { [toTemporaryLabel(hold)]: toTemporaryLabelValue(hold) } : {},
      TaskTemplate: { Placement: { Constraints, ...(MaxReplicas ? { MaxReplicas } : {}) } },
    };
  };
  return {
    without: toPart(isHeld ? removeTemporaryChange(spec, hold) : spec, false),
    within: toPart(isHeld ? spec : addTemporaryChange(spec, hold), true),
  };
};

/** Returns the parts of a spec that the change affects, with and without it. */
export const toSpecParts = (change: TemporaryChange, spec: ServiceSpec, hasEffect: boolean): SpecParts => {
  if (change.kind === 'HOLD') return toHoldParts(change, spec);
  const toPart = (isPresent: boolean): Json => ({
    Labels: isPresent ? { [toTemporaryLabel(change)]: change.operationId } : {},
    ...(hasEffect &&
      (isReplicaChange(change)
        ? { Mode: { Replicated: { Replicas: isPresent ? getTemporaryReplicas(change) : change.replicas } } }
        : { TaskTemplate: { Placement: { Constraints: isPresent ? [toConstraint(change)] : [] } } })),
  });
  return { without: toPart(false), within: toPart(true) };
};
