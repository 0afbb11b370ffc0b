// Keeps a service's temporary constraints and their labels when an update replaces its constraints or labels.
import type { CommandBodyOf } from '../../../../protocol/commands.ts';
import type { Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { applySpecChange } from '../../../../shared/spec-policy/apply-change.ts';
import {
  addTemporaryChange,
  isInEffect,
  isReplicaChange,
  listTemporaryChanges,
  toTemporaryLabel,
} from '../../../../shared/temporary-changes.ts';
import { predictSpec } from '../moved-tasks.ts';

type Update = CommandBodyOf<'UpdateService'>;

const pickLabelsAndConstraints = (spec: ServiceSpec): Json => ({
  Labels: spec.Labels ?? {},
  TaskTemplate: { Placement: { Constraints: spec.TaskTemplate?.Placement?.Constraints ?? [] } },
});

/** An edit removes a temporary constraint on purpose if it removes the label too. */
export const keepTemporaryChanges = (update: Update, current: Json): Update => {
  const { before, change } = update;
  const result = predictSpec(current, update);
  const hasLabel = (spec: ServiceSpec | null | undefined, label: string): boolean =>
    label in Object(spec?.Labels ?? {});
  const dropped = listTemporaryChanges(current.Labels).filter((temporary) => {
    if (isReplicaChange(temporary) || !isInEffect(current, temporary)) return false;
    const label = toTemporaryLabel(temporary);
    if (hasLabel(result, label)) return !isInEffect(result, temporary);
    return !hasLabel(before, label) || isInEffect(result, temporary);
  });
  if (dropped.length === 0) return update;
  return {
    ...update,
    change: applySpecChange(change, pickLabelsAndConstraints(dropped.reduce(addTemporaryChange, result))),
    ...(before && { before: applySpecChange(before, pickLabelsAndConstraints(current)) }),
  };
};
