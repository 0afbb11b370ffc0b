// Offers approvals for the running stacks of a cluster while it is adopted.
import { type ReactNode, useState } from 'react';
import { OperationProgressDocument, StackRequirementsDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Checkbox } from '../ui/field.tsx';
import { plural } from '../ui/format.ts';
import { ApproveDialog } from './approve-dialog.tsx';
import { canApprove } from './requirements.ts';

/** A cluster accepts approvals only once it is adopted. */
const AfterSuccess = ({ operationId, children }: { operationId: string; children: ReactNode }) => {
  const { data } = useLiveQuery(OperationProgressDocument, { id: operationId }, { topics: ['operation'] });
  return data?.operation?.state === 'SUCCEEDED' && children;
};

/** Render `field` in the dialog that adopts the cluster, and pass it `onStart`. */
export const useApprovalOffer = (
  cluster: string,
): { field: ReactNode; onStart: (operation: { id: string }) => void } => {
  const openDialog = useDialog();
  const [isAccepted, setAccepted] = useState(false);
  const { data } = useLiveQuery(StackRequirementsDocument, { input: { cluster } }, { topics: ['host'] });
  const requirements = data?.stackRequirements ?? [];
  const count = requirements.filter(canApprove).length;
  return {
    field: count > 0 && (
      <Checkbox
        label="Review the resources that the stacks use afterwards"
        text={`The stacks use ${plural(count, 'outside resource')}, such as host paths or shared networks. With approvals, teams and pipelines can deploy them without wider permissions.`}
        isOn={isAccepted}
        onChange={setAccepted}
      />
    ),
    onStart: ({ id }) => {
      if (!isAccepted || count === 0) return;
      openDialog((close) => (
        <AfterSuccess operationId={id}>
          <ApproveDialog cluster={cluster} requirements={requirements} onClose={close} />
        </AfterSuccess>
      ));
    },
  };
};
