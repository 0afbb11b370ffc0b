// Fills in the swarm's defaults for unset fields of a service, as `docker service inspect` does.

import type { Json } from '../../shared/json.ts';
import {
  defaultRestartPolicy,
  defaultStopGracePeriodNs,
  defaultUpdateConfig,
} from '../../shared/service-defaults.ts';
import type { InspectedService } from '../../shared/service-spec.ts';

/** For display only: if the result were sent back, the defaults would become explicit settings. */
export const withDockerDefaults = (service: InspectedService): Json => {
  if (!service.Spec) return service;
  const { TaskTemplate: task, UpdateConfig: update, RollbackConfig: rollback } = service.Spec;
  const container = task?.ContainerSpec;
  const { Delay } = defaultRestartPolicy;
  const { Monitor } = defaultUpdateConfig;
  return {
    ...service,
    Spec: {
      ...service.Spec,
      TaskTemplate: {
        ...task,
        ...(container ? { ContainerSpec: { StopGracePeriod: defaultStopGracePeriodNs, ...container } } : {}),
        RestartPolicy: task?.RestartPolicy ? { Delay, ...task?.RestartPolicy } : defaultRestartPolicy,
      },
      UpdateConfig: update ? { Monitor, ...update } : defaultUpdateConfig,
      RollbackConfig: rollback ? { Monitor, ...rollback } : defaultUpdateConfig,
    },
  };
};
