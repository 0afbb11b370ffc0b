// Derives the two copies of a service's data, and the mutation that returns the service to the earlier copy.
import { groupBy } from '../../../shared/group-by.ts';
import type { ServiceCopiesQuery } from '../../generated/documents.ts';
import type { ProblemStep } from '../problems/step-link.ts';

type Service = NonNullable<ServiceCopiesQuery['service']>;

/** The part of a copy on one node. `node` is the id of the node, or its hostname if the id is unknown. */
export type CopyPlace = { node: string; hostname: string; sources: string[] };

/** A copy has several places if several replicas have moved, and none if it was lost with a replaced host. */
export type Copies = { earlier: CopyPlace[]; current: CopyPlace[] };

const toPlaces = (items: readonly { node: string; hostname: string; source: string }[]): CopyPlace[] =>
  [...groupBy(items, ({ node }) => node)].map(([node, group]) => ({
    node,
    hostname: group[0]?.hostname ?? node,
    sources: [...new Set(group.map(({ source }) => source))],
  }));

export const listCopies = ({ data, tasks }: Service): Copies => {
  const leftBehind = data.flatMap(({ movedTo, ...item }) => (movedTo === null ? [] : { ...item, movedTo }));
  return {
    earlier: toPlaces(leftBehind.map(({ nodeId, hostname, source }) => ({ node: nodeId, hostname, source }))),
    current: toPlaces(
      leftBehind.map(({ nodeId, movedTo, source }) => ({
        // A new machine can have the hostname of the earlier one.
        node: tasks?.find((task) => task.hostname === movedTo && task.nodeId !== nodeId)?.nodeId ?? movedTo,
        hostname: movedTo,
        source,
      })),
    ),
  };
};

/** Returns null if the way back takes more than one mutation. */
export const findReturnMutation = (
  { mutation, command }: ProblemStep,
  service: Service,
): ProblemStep['mutation'] => {
  // Any other mutation only prepares the return.
  if (mutation) return ['pinService', 'updateService'].includes(mutation.name) ? mutation : null;
  // While the node is down or not active, the step has only a command, because the pin stops the service.
  const needsOnlyPin = command?.includes('skep service pin ') && !command.includes('skep service update ');
  const [place, other] = listCopies(service).earlier;
  if (!needsOnlyPin || !place || other || (service.replicas ?? 1) > 1) return null;
  return {
    name: 'pinService',
    input: { cluster: service.clusterId, service: service.name, hosts: [place.node] },
  };
};
