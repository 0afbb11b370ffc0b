// Lists who wants a node drained or paused, and lets the viewer add or withdraw a request.
import { describeNodeChange } from '../../../shared/node-change-verbs.ts';
import { AvailabilityRequestsDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Section } from '../ui/page.tsx';
import { Timestamp } from '../ui/time.tsx';
import type { NodeDetails } from './machine-facts.tsx';
import { NodeActionDialog } from './node-action-dialog.tsx';

export const useAvailabilityRequests = (id: string, availability: NodeDetails['availability']) => {
  const pause = availability === 'ACTIVE';
  // A request that changes nothing causes only an event of its operation.
  const { data } = useLiveQuery(
    AvailabilityRequestsDocument,
    { id },
    { topics: ['node', 'operation'], pause },
  );
  return (!pause && data?.node?.availabilityRequests) || [];
};

export const AvailabilityRequestsSection = ({ node }: { node: NodeDetails }) => {
  const openDialog = useDialog();
  const checkPermission = usePermission(wholeCluster(node.cluster.id));
  const requests = useAvailabilityRequests(node.id, node.availability);
  if (requests.length === 0) return null;
  const keep = node.availability === 'DRAIN' ? 'drain' : 'pause';
  // A maintenance takes its own request back.
  const hasOwn = requests.some(({ isOwn, action }) => isOwn && action !== 'rollMaintenance');
  return (
    <Section title="Who keeps it out of service">
      <div className="requests">
        {requests.map(({ availability, actor, reason, requestedAt }) => (
          <p key={`${requestedAt}:${actor.name}`} className="small">
            {describeNodeChange({ new: availability, actor })}, <Timestamp at={requestedAt} />
            {reason && (
              <>
                : <q className="long">{reason}</q>
              </>
            )}
          </p>
        ))}
      </div>
      <Button
        disabledReason={checkPermission('node:availability')}
        onClick={() =>
          openDialog((close) => (
            <NodeActionDialog name={hasOwn ? 'withdraw' : keep} nodes={[node]} onClose={close} />
          ))
        }
      >
        {hasOwn ? 'Withdraw my request' : 'Add my request'}
      </Button>
    </Section>
  );
};
