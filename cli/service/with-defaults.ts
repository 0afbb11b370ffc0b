// Fills in the swarm's defaults for unset fields of a service, as `docker service inspect` does.

import { getAtPath, type Json } from '../../shared/json.ts';
import {
  defaultRestartPolicy,
  defaultStopGracePeriodNs,
  defaultUpdateConfig,
} from '../../shared/service-defaults.ts';

/** For display only: if the result were sent back, the defaults would become explicit settings. */
export const withDockerDefaults = (service: Json): Json => {
  const getObject = (path: string): object | undefined => Object(getAtPath(service, path) ?? undefined);
  const container = getAtPath(service, 'Spec.TaskTemplate.ContainerSpec');
  if (!service.Spec) return service;
  const resolveConfig = (path: string, defaults: object, fieldDefaults: object): object =>
    getAtPath(service, path) == null ? defaults : { ...fieldDefaults, ...getObject(path) };
  const { Delay } = defaultRestartPolicy;
  const { Monitor } = defaultUpdateConfig;
  return {
    ...service,
    Spec: {
      ...getObject('Spec'),
      TaskTemplate: {
        ...getObject('Spec.TaskTemplate'),
        ...(container ? { ContainerSpec: { StopGracePeriod: defaultStopGracePeriodNs, ...container } } : {}),
        RestartPolicy: resolveConfig('Spec.TaskTemplate.RestartPolicy', defaultRestartPolicy, { Delay }),
      },
      UpdateConfig: resolveConfig('Spec.UpdateConfig', defaultUpdateConfig, { Monitor }),
      RollbackConfig: resolveConfig('Spec.RollbackConfig', defaultUpdateConfig, { Monitor }),
    },
  };
};
