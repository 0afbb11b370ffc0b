// Keeps the drains and pauses of other callers when a join gives its node an availability.
import type { AvailabilityRequest } from '../../../hosts/host.ts';
import type { Run } from '../../../operations/action.ts';
import { addRequest, getStrictestAvailability } from '../../clusters/availability-requests.ts';
import type { Availability } from '../../clusters/observe/observation.ts';
import type { NodeUpdater } from '../../nodes/change.ts';
import { setAvailability } from '../../nodes/requests.ts';

type Deps = { change: NodeUpdater };

/** The drain of a join can count as one from outside Skep until the host has reported its node. */
const isJoinRequest = ({ action }: AvailabilityRequest): boolean => action === null || action === 'joinHosts';

/**
 * Someone may have drained or paused the node while it was joining drained. The join's own drain then ends here.
 * @returns the availability to write.
 */
export const yieldToOtherRequests = async (
  { change }: Deps,
  clusterId: string,
  nodeId: string,
  requested: Availability,
): Promise<Availability> => {
  const others = change.requests.list(clusterId, nodeId).filter((request) => !isJoinRequest(request));
  if (others.length === 0 || requested === 'DRAIN') return requested;
  await change.requests.update(clusterId, nodeId, (requests) =>
    requests.flatMap((request) => {
      if (!isJoinRequest(request)) return [request];
      return requested === 'PAUSE' ? [{ ...request, availability: requested }] : [];
    }),
  );
  return getStrictestAvailability(others);
};

export const endJoinDrain = async (
  deps: Deps,
  run: Run,
  clusterId: string,
  nodeId: string,
  requested: Availability,
): Promise<void> => {
  if ((await yieldToOtherRequests(deps, clusterId, nodeId, requested)) === requested)
    await setAvailability(deps, run, clusterId, nodeId, requested);
};

/** Replaces the join's own request by those of the host's previous node, so that their actors can withdraw them. */
export const restoreRequests = async (
  { change }: Deps,
  clusterId: string,
  nodeId: string,
  previous: readonly AvailabilityRequest[] = [],
): Promise<void> => {
  if (previous.length === 0) return;
  await change.requests.update(clusterId, nodeId, (requests) =>
    requests.filter((request) => !isJoinRequest(request)).reduce(addRequest, [...previous]),
  );
};
