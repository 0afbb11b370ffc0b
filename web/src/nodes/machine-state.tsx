// The state of a machine in the header of its page, with who drained or paused it and why.

import type { ReactNode } from 'react';
import { describeNodeChange } from '../../../shared/node-change-verbs.ts';
import { OngoingOutageDocument } from '../../generated/documents.ts';
import { ObservedState } from '../frame/staleness.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { formatTimeWithDay } from '../ui/time.tsx';
import { useAvailabilityRequests } from './availability-requests.tsx';
import { type Machine, showsAvailability } from './machine.ts';
import type { NodeDetails } from './machine-facts.tsx';

/**
 * @param since when Docker listed the node as Down, or the machine lost its agent. The start of an ongoing outage
 * takes precedence, so that the header agrees with the history.
 */
export const MachineState = ({
  machine,
  availability = 'ACTIVE',
  since,
}: {
  machine: Machine;
  availability: NodeDetails['availability'] | undefined;
  since: string | false | null;
}): ReactNode => {
  const { id, node } = machine;
  const [stateName, stateText] = machine.state;
  const requests = useAvailabilityRequests(id, availability);
  const isDown = node?.health.state === 'DOWN';
  // No event reports an outage itself.
  const { data: outageData } = useLiveQuery(
    OngoingOutageDocument,
    { id },
    { topics: ['node'], onlyIds: [id], pollSeconds: 10, pause: !isDown },
  );
  const startedAt = (isDown && outageData?.outages.edges[0]?.node.startedAt) || since;
  // The two queries reload separately, so the requests can be those of the previous availability.
  const request = requests.find((other) => other.availability === availability);
  const change = request && { new: availability, actor: request.actor };
  const reason = request?.reason && (
    <>
      : <q className="long">{request.reason}</q>
    </>
  );
  if (change && node?.availability === availability && showsAvailability(machine))
    return (
      <>
        <ObservedState of="nodes" is={stateName}>
          {describeNodeChange(change)}
        </ObservedState>
        {reason}.
      </>
    );
  return (
    <>
      <ObservedState of="nodes" is={stateName}>
        {stateText}
      </ObservedState>
      {startedAt && ` since ${formatTimeWithDay(startedAt)}`}.
      {change && (
        <>
          {' '}
          {describeNodeChange(change)}
          {reason}.
        </>
      )}
    </>
  );
};
