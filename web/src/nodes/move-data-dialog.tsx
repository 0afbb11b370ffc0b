// Opens a decommission that moves data from a next step, which has only the ids of the nodes.
import { NodeListDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { ErrorList } from '../ui/notice.tsx';
import { NodeActionDialog } from './node-action-dialog.tsx';

type Props = { cluster: string; nodeIds: string[]; onClose: () => void };

const MoveDataDialog = ({ cluster, nodeIds, onClose }: Props) => {
  const { data, errors, loading } = useLiveQuery(NodeListDocument, { cluster, ids: nodeIds }, { topics: [] });
  const nodes = data?.nodes.edges.map(({ node }) => node) ?? [];
  if (nodes.length > 0) return <NodeActionDialog name="decommission" nodes={nodes} onClose={onClose} />;
  return (
    !loading && (
      <Dialog title="Node not found" onClose={onClose}>
        <ErrorList errors={errors} />
      </Dialog>
    )
  );
};

export default MoveDataDialog;
