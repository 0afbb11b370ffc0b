// The dialog that moves a service with its volumes. Its dry run proposes a node and estimates the downtime.

import { useRef, useState } from 'react';
import { MoveServiceDocument } from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { moveConsentTexts } from '../actions/consents.ts';
import { useRequest } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { NodeField } from './node-field.tsx';
import { listPlannedMoves } from './planned-moves.ts';
import { useConstraintChoice } from './use-constraint-choice.tsx';
import { type DataDialogProps, useServiceData } from './use-service-data.ts';

export const MoveDialog = ({ service, onClose }: DataDialogProps) => {
  const { clusterId: cluster, id, name } = service;
  const request = useRequest();
  const sourceIds = useServiceData(service).map(({ nodeId }) => nodeId);
  const [chosen, setChosen] = useState('');
  const constraints = useConstraintChoice();
  const proposedId = useRef<string | null>(null);
  const createMove = (to: string | null): Action =>
    createAction(
      request,
      MoveServiceDocument,
      { cluster, service: id, to, ...constraints.input },
      {
        title: 'Move',
        subject: name,
        meaning: 'Skep stops it, copies its volumes, and pins it to the new node. The old volumes stay.',
        places: [wholeCluster(cluster)],
      },
    );
  const action = createMove(chosen.trim() || null);
  // The move goes to the node that the user has seen, even if another one would be proposed by now.
  const runProposed: Action['run'] = async (args) => {
    if (!args.dryRun) return createMove(proposedId.current).run(args);
    const dryRun = await action.run(args);
    proposedId.current = listPlannedMoves(dryRun)[0]?.target.nodeId ?? null;
    return dryRun;
  };
  return (
    <ActionDialog
      action={chosen.trim() ? action : { ...action, run: runProposed }}
      getAlternative={constraints.getAlternative}
      consentTexts={moveConsentTexts}
      onClose={onClose}
    >
      <NodeField
        cluster={cluster}
        label="Target node"
        placeholder="Let Skep propose one"
        excludedIds={sourceIds}
        value={chosen}
        onChange={setChosen}
      />
      {constraints.field}
    </ActionDialog>
  );
};
