// Drops the service fields that did not exist in the API version of a request, like adjustForAPIVersion in
// moby daemon/server/router/swarm/helpers.go, and a zero value that the engine does not return.
import { getObject, type JsonObject } from './json-fields.ts';

const isOlderVersion = (version: string, other: string): boolean =>
  version.localeCompare(other, 'en', { numeric: true }) < 0;

/** Returns the spec as the engine accepts it from a client with that API version. */
export const adjustForApiVersion = (apiVersion: string, spec: JsonObject): JsonObject => {
  const task = getObject(spec, 'TaskTemplate');
  if (task.Resources == null || !isOlderVersion(apiVersion, '1.52')) return spec;
  const { SwapBytes, MemorySwappiness, ...Resources } = getObject(task, 'Resources');
  return { ...spec, TaskTemplate: { ...task, Resources } };
};

/** The engine omits a limit of 0, with which a client lifts the limit of replicas per node. */
export const omitZeroLimit = (spec: JsonObject): JsonObject => {
  const task = getObject(spec, 'TaskTemplate');
  const { MaxReplicas, ...Placement } = getObject(task, 'Placement');
  return MaxReplicas === 0 ? { ...spec, TaskTemplate: { ...task, Placement } } : spec;
};
