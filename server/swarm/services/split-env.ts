// Separates the environment from a service's spec, because commands carry it as a secret.
import { getObjectAt, type Json } from '../../../shared/json.ts';

export const splitEnv = (spec: Json): { spec: Json; env: string[] | null } => {
  const task = spec.TaskTemplate as Json;
  const { Env, ...ContainerSpec } = getObjectAt(task, 'ContainerSpec');
  const env = Array.isArray(Env) ? (Env as string[]) : null;
  return { spec: { ...spec, TaskTemplate: { ...task, ContainerSpec } }, env };
};
