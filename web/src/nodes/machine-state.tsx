// The state of a machine in the header of its page, with who drained or paused it and why.
import type { ReactNode } from 'react';
import { describeNodeChange } from '../../../shared/node-change-verbs.ts';
import { withoutParentId } from '../../../shared/step-reason.ts';
import { NodeLastChangesDocument, OngoingOutageDocument } from '../../generated/documents.ts';
import { ObservedState } from '../frame/staleness.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { formatTimeWithDay } from '../ui/time.tsx';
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
  const pause = availability === 'ACTIVE';
  const { data } = useLiveQuery(NodeLastChangesDocument, { id }, { topics: ['node'], onlyIds: [id], pause });
  const isDown = node?.health.state === 'DOWN';
  // No event reports an outage itself.
  const { data: outageData } = useLiveQuery(
    OngoingOutageDocument,
    { id },
    { topics: ['node'], onlyIds: [id], pollSeconds: 10, pause: !isDown },
  );
  const startedAt = (isDown && outageData?.outages.edges[0]?.node.startedAt) || since;
  const lastChange = data?.node?.lastAvailabilityChange;
  // The two queries reload separately, so the change can be that of the previous availability.
  const change = !pause && lastChange?.new === availability ? lastChange : null;
  const ownReason = withoutParentId(change?.reason ?? null);
  const reason = ownReason && (
    <>
      : <q className="long">{ownReason}</q>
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
