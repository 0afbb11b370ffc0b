// Returns the parts of a spec that a temporary change affects, for a three-way merge of that change alone.

import type { Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import type { TemporaryChange, TemporaryConfinement } from '../../../../shared/temporary-changes.ts';
import {
  addTemporaryChange,
  getTemporaryReplicas,
  isReplicaChange,
  listConfinementConstraints,
  removeTemporaryChange,
  toConstraint,
  toTemporaryLabel,
  toTemporaryLabelValue,
} from '../../../../shared/temporary-changes.ts';

type SpecParts = { without: Json; within: Json };

/** @param spec has the confinement, or is about to get it. */
export const toConfinementParts = (confinement: TemporaryConfinement, spec: ServiceSpec): SpecParts => {
  const isConfined = toTemporaryLabel(confinement) in (spec.Labels ?? {});
  const toPart = (of: ServiceSpec, isPresent: boolean): Json => {
    const MaxReplicas = of.TaskTemplate?.Placement?.MaxReplicas;
    const Constraints = isPresent ? listConfinementConstraints(confinement) : [];
    return {
      Labels: isPresent ? { [toTemporaryLabel(confinement)]: toTemporaryLabelValue(confinement) } : {},
      TaskTemplate: { Placement: { Constraints, ...(MaxReplicas ? { MaxReplicas } : {}) } },
    };
  };
  return {
    without: toPart(isConfined ? removeTemporaryChange(spec, confinement) : spec, false),
    within: toPart(isConfined ? spec : addTemporaryChange(spec, confinement), true),
  };
};

/** Returns the parts of a spec that the change affects, with and without it. */
export const toSpecParts = (change: TemporaryChange, spec: ServiceSpec, hasEffect: boolean): SpecParts => {
  if (change.kind === 'CONFINEMENT') return toConfinementParts(change, spec);
  const toPart = (isPresent: boolean): Json => ({
    Labels: isPresent ? { [toTemporaryLabel(change)]: change.operationId } : {},
    ...(hasEffect &&
      (isReplicaChange(change)
        ? { Mode: { Replicated: { Replicas: isPresent ? getTemporaryReplicas(change) : change.replicas } } }
        : { TaskTemplate: { Placement: { Constraints: isPresent ? [toConstraint(change)] : [] } } })),
  });
  return { without: toPart(false), within: toPart(true) };
};
