// Swarm counts a run that ends within the monitor time as a failure, even with exit code 0, so the failure action
// `rollback` would revert every update of a periodic service. Skep writes such an update with `continue`, and judges
// the runs itself. As for other temporary changes, a service label of the same write records that.
import type { ServiceSpec } from './service-spec.ts';

const label = 'skep.temporary.failure-action';

const withFailureAction = (spec: ServiceSpec, FailureAction: string): ServiceSpec => ({
  ...spec,
  UpdateConfig: { ...spec.UpdateConfig, FailureAction },
});

export const hasDeferredRollback = ({ Labels, UpdateConfig }: ServiceSpec): boolean =>
  Labels?.[label] !== undefined && UpdateConfig?.FailureAction === 'continue';

export const addDeferredRollback = (spec: ServiceSpec): ServiceSpec =>
  withFailureAction({ ...spec, Labels: { ...spec.Labels, [label]: 'rollback' } }, 'continue');

/** A failure action that a user has changed meanwhile stays. */
export const removeDeferredRollback = (spec: ServiceSpec): ServiceSpec => {
  if (spec.Labels?.[label] === undefined) return spec;
  const { [label]: _, ...Labels } = spec.Labels;
  return hasDeferredRollback(spec) ? withFailureAction({ ...spec, Labels }, 'rollback') : { ...spec, Labels };
};
