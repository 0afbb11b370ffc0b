// Fields of a service that the engine drops from a write whose path names an API version that did not have them.
// moby daemon/server/router/swarm/helpers.go, adjustForAPIVersion.
import { getObject, type JsonObject } from './json-fields.ts';

const isBefore = (version: string, other: string): boolean =>
  version.localeCompare(other, 'en', { numeric: true }) < 0;

/** The spec as the engine takes it from a client of that version. */
export const knownTo = (apiVersion: string, spec: JsonObject): JsonObject => {
  const task = getObject(spec, 'TaskTemplate');
  if (task.Resources == null || !isBefore(apiVersion, '1.52')) return spec;
  const { SwapBytes, MemorySwappiness, ...Resources } = getObject(task, 'Resources');
  return { ...spec, TaskTemplate: { ...task, Resources } };
};
