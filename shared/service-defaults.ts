// The values that Docker uses where a service spec sets none. Durations are in nanoseconds.
// https://github.com/moby/swarmkit/blob/master/api/defaults/service.go
import type { ServiceSpec } from './service-spec.ts';

/** Applies to both `UpdateConfig` and `RollbackConfig`. */
export const defaultUpdateConfig = {
  Parallelism: 1,
  FailureAction: 'pause',
  Monitor: 5e9,
  MaxFailureRatio: 0,
  Order: 'stop-first',
} as const;

export const defaultRestartPolicy = { Condition: 'any', Delay: 5e9, MaxAttempts: 0 } as const;

export const defaultStopGracePeriodNs = 10e9;
export const defaultStopGraceSeconds = defaultStopGracePeriodNs / 1e9;

export const getStopGraceSeconds = ({ TaskTemplate }: ServiceSpec): number =>
  Number(TaskTemplate?.ContainerSpec?.StopGracePeriod ?? defaultStopGracePeriodNs) / 1e9;
