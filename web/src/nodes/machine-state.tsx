// The state of a machine in the header of its page, with who drained or paused it and why.
import type { ReactNode } from 'react';
import { describeNodeChange } from '../../../shared/node-change-verbs.ts';
import { withoutParentId } from '../../../shared/step-reason.ts';
import { NodeLastChangesDocument } from '../../generated/documents.ts';
import { ObservedState } from '../frame/staleness.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { TimeSpan } from '../ui/time.tsx';
import type { Machine } from './machine.ts';
import type { NodeDetails } from './machine-facts.tsx';
import { inactiveLabels } from './state.ts';

/** @param since when the machine went down or lost its agent. */
export const MachineState = ({
  machine: {
    id,
    state: [stateName, stateText],
  },
  availability = 'ACTIVE',
  since,
}: {
  machine: Machine;
  availability: NodeDetails['availability'] | undefined;
  since: string | false | null;
}): ReactNode => {
  const pause = availability === 'ACTIVE';
  const { data } = useLiveQuery(NodeLastChangesDocument, { id }, { topics: ['node'], onlyIds: [id], pause });
  const lastChange = data?.node?.lastAvailabilityChange;
  // The two queries reload separately, so the change can be that of the previous availability.
  const change = !pause && lastChange?.new === availability ? lastChange : null;
  const ownReason = withoutParentId(change?.reason ?? null);
  const reason = ownReason && (
    <>
      : <q className="long">{ownReason}</q>
    </>
  );
  if (change && !pause && stateText === inactiveLabels[availability])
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
      {since && (
        <>
          {' '}
          for <TimeSpan at={since} />
        </>
      )}
      .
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
