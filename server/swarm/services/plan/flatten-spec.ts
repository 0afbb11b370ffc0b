// Gives the fields of a service's spec the short paths that plans and comparisons of versions show.
import { isObject, type Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';

/** `Env` has each `NAME=value` under its name, so that each variable is a separate change. */
type FlatSpec = Json & { Env: Record<string, string> };

/** Moves the fields of the task and the container to the top level. The container's labels become `ContainerLabels`. */
export const flattenSpec = (spec: ServiceSpec): FlatSpec => {
  const { TaskTemplate, ...service } = spec;
  const { ContainerSpec, ...task } = (isObject(TaskTemplate) ? TaskTemplate : {}) as Json;
  const { Env, Labels, ...container } = (isObject(ContainerSpec) ? ContainerSpec : {}) as Json;
  const variables = (Array.isArray(Env) ? Env : []).map((variable: string) => [
    variable.split('=')[0],
    variable,
  ]);
  return { ...service, ...task, ...container, ContainerLabels: Labels, Env: Object.fromEntries(variables) };
};
