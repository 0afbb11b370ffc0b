// Removes the names of conflicting objects from messages, most of which quote Docker. A caller that is limited to
// stacks must not learn those names.
import { isInStackScope } from '../../shared/grants.ts';
import { getServicePlace } from '../swarm/clusters/object-rules/stack-scope.ts';
import { hiddenServiceName } from '../swarm/clusters/object-rules/visible-names.ts';
import type { Context } from './context.ts';

type Reader = Pick<Context, 'principals' | 'requester' | 'clusters' | 'state'>;

/** The patterns come from SwarmKit's manager/controlapi and from libnetwork's error for active endpoints. */
const redactions: readonly [pattern: RegExp, replacement: string][] = [
  [/in use by service '[^']*' \(\w+\)/g, 'in use by another service'],
  [/in use by the following services?: [\w-]+(?:, [\w-]+)*/g, 'in use by a service'],
  [/in use by (service|task) [a-z0-9]{25}\b/g, 'in use by a $1'],
  [/has active endpoints \([^)]*\)/g, 'has active endpoints'],
];

/** Matches the service in Skep's own explanation of a taken host port (swarm/tasks/placement.ts). */
const portUserPattern = /(?<=port \S+ in use by )(?!another service)[\w-]+/g;

/** A service that no longer exists is judged by the prefix of its name. */
const isServiceVisible = (
  { principals, requester: { actor }, clusters, state }: Reader,
  name: string,
): boolean => {
  const places = clusters
    .list()
    .flatMap(({ id }) =>
      state.services(id).flatMap((service) => (service.name === name ? getServicePlace(id, service) : [])),
    );
  if (places.length > 0) return places.some((place) => principals.authorize(actor, 'cluster:read', place));
  const prefix = name.slice(0, Math.max(0, name.lastIndexOf('_')));
  return principals.getGrants(actor).some(({ stacks }) => isInStackScope(stacks ?? [], prefix));
};

/** Redacts a message that may quote the engine or explain a placement, if the caller is limited to stacks. */
export const filterEngineMessage = (reader: Reader, message: string): string =>
  !reader.principals.isLimitedToStacks(reader.requester.actor)
    ? message
    : redactions
        .reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), message)
        .replace(portUserPattern, (name) => (isServiceVisible(reader, name) ? name : hiddenServiceName));
