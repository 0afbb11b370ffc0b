// Adds and withdraws the requests to drain or pause a node, and gives the node the availability that they call for.
import type { AvailabilityRequest } from '../../hosts/host.ts';
import type { Run } from '../../operations/action.ts';
import { addRequest, getStrictestAvailability, toRequest } from '../clusters/availability-requests.ts';
import type { ExpectationDetails } from '../clusters/changes/attribution.ts';
import { toCause } from '../clusters/changes/history-entry.ts';
import type { Availability, NodeObservation } from '../clusters/observe/observation.ts';
import type { NodeUpdater } from './change.ts';
import type { NodeChange } from './write-node.ts';

type Deps = { change: NodeUpdater };

export const toEngineAvailability = (availability: Availability): 'active' | 'pause' | 'drain' =>
  availability === 'ACTIVE' ? 'active' : availability === 'PAUSE' ? 'pause' : 'drain';

/**
 * Stores the operation's request for a node that has this availability already.
 * @param validate can refuse by throwing. It sees the requests at the moment of the write.
 */
export const recordRequest = (
  { change: { requests } }: Deps,
  run: Run,
  clusterId: string,
  nodeId: string,
  availability: AvailabilityRequest['availability'],
  validate?: (current: readonly AvailabilityRequest[]) => void,
): Promise<void> =>
  requests.exclusively(nodeId, async () => {
    await run.recorded;
    const request = toRequest(toCause(run.operation), availability, run.clock.now());
    const isStored = requests
      .list(clusterId, nodeId)
      .some((other) => other.operationId === request.operationId && other.availability === availability);
    if (isStored) return;
    await requests.update(clusterId, nodeId, (current) => {
      validate?.(current);
      return addRequest(current, request);
    });
  });

/**
 * Writes the availability and waits until a manager shows it. ACTIVE ends the requests of all callers, so an operation
 * that only takes back its own drain or pause uses `withdrawRequests`.
 * @returns false if the node already had it.
 */
export const setAvailability = async (
  deps: Deps,
  run: Run,
  clusterId: string,
  nodeId: string,
  desired: Availability,
  options: Pick<NodeChange, 'stepKey'> = {},
): Promise<boolean> => {
  const isChanged = await deps.change.apply(
    run,
    clusterId,
    nodeId,
    { availability: toEngineAvailability(desired), ...options },
    ({ availability }) => availability === desired,
  );
  if (desired !== 'ACTIVE') await recordRequest(deps, run, clusterId, nodeId, desired);
  return isChanged;
};

export type Withdrawal = {
  hostname: string;
  availability: Availability;
  isAvailabilityChanged: boolean;
  withdrawn: readonly AvailabilityRequest[];
  remaining: readonly AvailabilityRequest[];
};

type WithdrawalOptions = {
  /** Selects the requests to withdraw. The default is those of the running operation. */
  isOwn?: (request: AvailabilityRequest) => boolean;
  details?: ExpectationDetails | undefined;
  /** Can refuse by throwing, before anything is changed. */
  validate?: (node: NodeObservation, desired: Availability) => void;
};

/**
 * Gives the node the strictest availability that other requests ask for, or activates it if there are none. The
 * withdrawn requests stand until that is observed, so it is safe to run again after a failure or a restart.
 */
export const withdrawRequests = (
  { change }: Deps,
  run: Run,
  clusterId: string,
  nodeId: string,
  {
    isOwn = ({ operationId }) => operationId === run.operation.id,
    details,
    validate,
  }: WithdrawalOptions = {},
): Promise<Withdrawal> =>
  change.requests.exclusively(nodeId, async () => {
    let result!: Omit<Withdrawal, 'isAvailabilityChanged'>;
    const isAvailabilityChanged = await change.applyToCurrent(
      run,
      clusterId,
      nodeId,
      (node) => {
        const requests = change.requests.list(clusterId, nodeId);
        const remaining = requests.filter((request) => !isOwn(request));
        const availability = getStrictestAvailability(remaining);
        validate?.(node, availability);
        result = { hostname: node.hostname, availability, withdrawn: requests.filter(isOwn), remaining };
        if (availability === node.availability) return null;
        return {
          availability: toEngineAvailability(availability),
          details: { ...details, isWithdrawal: true },
        };
      },
      ({ availability }) => availability === result.availability,
    );
    if (result.availability !== 'ACTIVE')
      await change.requests.update(clusterId, nodeId, (current) =>
        current.filter((request) => !isOwn(request)),
      );
    return { ...result, isAvailabilityChanged };
  });
