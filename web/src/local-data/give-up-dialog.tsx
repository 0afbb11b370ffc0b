// The dialog that gives up the data which a service has left behind on another node.
import { AcceptDataMoveDocument, ServiceDataDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { formatNames } from '../ui/format.ts';
import { ErrorList } from '../ui/notice.tsx';
import { State } from '../ui/state.tsx';

type Props = { cluster: string; service: string; onClose: () => void };

const GiveUpDialog = ({ cluster, service, onClose }: Props) => {
  const request = useRequest();
  const { data, errors, loading } = useLiveQuery(
    ServiceDataDocument,
    { cluster, id: service },
    { topics: [] },
  );
  if (loading) return null;
  const leftBehind = data?.service?.data.filter(({ movedTo }) => movedTo !== null) ?? [];
  const hostnames = [...new Set(leftBehind.map(({ hostname }) => hostname))];
  const action = createAction(
    request,
    AcceptDataMoveDocument,
    { cluster, service },
    {
      title: 'Give up the data',
      // Data that was lost with a replaced host is on no node.
      subject: hostnames.length > 0 ? `on ${formatNames(hostnames, 'node')}` : `that ${service} left behind`,
      meaning: `${service} keeps only the data on its current node, which may be empty. Skep deletes nothing, but stops reporting the old data as a problem.`,
      confirm: service,
    },
  );
  return (
    <ActionDialog action={action} onClose={onClose}>
      <ErrorList errors={errors} />
      {leftBehind.map(({ nodeId, source, hostname, movedTo }) => (
        <p key={`${nodeId} ${source}`}>
          <State is="bad">
            {source} on {hostname} is not copied to {movedTo}
          </State>
        </p>
      ))}
    </ActionDialog>
  );
};

export default GiveUpDialog;
