// What the swarm does where a service says nothing, as `docker service inspect` shows it.

import { getAtPath, type Json } from '../../shared/json.ts';
import {
  defaultRestartPolicy,
  defaultStopGracePeriodNs,
  defaultUpdateConfig,
} from '../../shared/service-defaults.ts';

/** Only to be shown: sent back, the defaults would become the service's own. */
export const withDefaults = (service: Json): Json => {
  const at = (path: string): object | undefined => Object(getAtPath(service, path) ?? undefined);
  const container = getAtPath(service, 'Spec.TaskTemplate.ContainerSpec');
  if (!service.Spec) return service;
  const given = (path: string, otherwise: object, part: object): object =>
    getAtPath(service, path) == null ? otherwise : { ...part, ...at(path) };
  const { Delay } = defaultRestartPolicy;
  const { Monitor } = defaultUpdateConfig;
  return {
    ...service,
    Spec: {
      ...at('Spec'),
      TaskTemplate: {
        ...at('Spec.TaskTemplate'),
        ...(container ? { ContainerSpec: { StopGracePeriod: defaultStopGracePeriodNs, ...container } } : {}),
        RestartPolicy: given('Spec.TaskTemplate.RestartPolicy', defaultRestartPolicy, { Delay }),
      },
      UpdateConfig: given('Spec.UpdateConfig', defaultUpdateConfig, { Monitor }),
      RollbackConfig: given('Spec.RollbackConfig', defaultUpdateConfig, { Monitor }),
    },
  };
};
