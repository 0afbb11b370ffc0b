// The dialog that accepts a copy of a service's data which a user has made by hand.
import { useState } from 'react';
import { AcceptDataMoveDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { toServicePlace } from '../session/grants.ts';
import { NodeField } from './node-field.tsx';
import { type DataDialogProps, useServiceData } from './use-service-data.ts';

export const AcceptCopyDialog = ({ service, onClose }: DataDialogProps) => {
  const { clusterId: cluster, id, name } = service;
  const [from, setFrom] = useState('');
  const [to, setTo] = useState('');
  const hasSeveralSources = new Set(useServiceData(service).map(({ nodeId }) => nodeId)).size > 1;
  const action = createAction(
    useRequest(),
    AcceptDataMoveDocument,
    { cluster, service: id, to: to.trim(), from: from.trim() || null },
    {
      title: 'Accept the copy',
      subject: `for ${name}`,
      meaning:
        'Use this after you have copied its data while it was stopped. The copy becomes its data, and the source a stale copy. Nothing is deleted.',
      places: [toServicePlace(service)],
    },
  );
  const fieldProps = { cluster, placeholder: 'Choose a node' };
  return (
    <ActionDialog
      action={action}
      incompleteReason={
        (hasSeveralSources && from.trim() === '' && 'Choose the node that you copied from.') ||
        (to.trim() === '' && 'Choose the node that you copied to.')
      }
      onClose={onClose}
    >
      {hasSeveralSources && <NodeField {...fieldProps} label="Copied from" value={from} onChange={setFrom} />}
      <NodeField {...fieldProps} label="Copied to" value={to} onChange={setTo} />
    </ActionDialog>
  );
};
