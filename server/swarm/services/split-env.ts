import type { ServiceSpec } from '../../../shared/service-spec.ts';

export const splitEnv = (spec: ServiceSpec): { spec: ServiceSpec; env: string[] | null } => {
  const task = spec.TaskTemplate;
  const { Env, ...ContainerSpec } = task?.ContainerSpec ?? {};
  const env = Env ? [...Env] : null;
  return { spec: { ...spec, TaskTemplate: { ...task, ContainerSpec } }, env };
};
