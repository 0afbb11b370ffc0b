// A service's specification for a command, which takes the environment apart, for it is secret.
import type { Json } from '../../../shared/json.ts';

export const withoutEnv = (spec: Json): { spec: Json; env: string[] | null } => {
  const task = spec.TaskTemplate as Json;
  const { Env, ...ContainerSpec } = task.ContainerSpec as Json;
  const env = Array.isArray(Env) ? (Env as string[]) : null;
  return { spec: { ...spec, TaskTemplate: { ...task, ContainerSpec } }, env };
};
