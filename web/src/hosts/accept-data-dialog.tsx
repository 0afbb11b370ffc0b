// The dialog that accepts the data on a replacement, and then activates its node.
import { AcceptDataMoveDocument, SetNodeAvailabilityDocument } from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { ConsentTexts } from '../actions/consents.ts';
import { useRequest } from '../live/live.tsx';

const consentTexts: ConsentTexts = {
  LOCAL_DATA: {
    label: 'Start with the data that is on this machine',
    text: 'Unless you have restored it, the services start empty.',
    missing: 'Confirm that the services start with this data.',
  },
};

const acceptWaitSeconds = 45;

type Props = { cluster: string; nodeId: string; serviceIds: readonly string[]; onClose: () => void };

const AcceptDataDialog = ({ cluster, nodeId, serviceIds, onClose }: Props) => {
  const request = useRequest();
  const activation = createAction(
    request,
    SetNodeAvailabilityDocument,
    { cluster, nodes: [nodeId], availability: 'ACTIVE' as const },
    {
      title: 'Accept and activate',
      subject: '',
      question: (dryRun) => {
        const node = dryRun?.targets.find(({ kind }) => kind === 'NODE')?.name ?? 'the node';
        return `Accept the data on ${node}, and activate it`;
      },
      meaning:
        'The services that wait start on this node with the data that it has now, even if that is none.',
    },
  );
  const run: Action['run'] = async (args) => {
    const { dryRun, reason, idempotencyKey } = args;
    for (const [index, service] of serviceIds.entries()) {
      const options = dryRun
        ? { dryRun }
        : { reason, waitSeconds: acceptWaitSeconds, idempotencyKey: `${idempotencyKey}-${index}` };
      const { act } = await request(AcceptDataMoveDocument, { input: { cluster, service, ...options } });
      if (act.state !== 'SUCCEEDED') return act;
    }
    return activation.run(args);
  };
  return (
    <ActionDialog
      action={{ ...activation, run, isMultiStep: true }}
      consentTexts={consentTexts}
      onClose={onClose}
    />
  );
};

export default AcceptDataDialog;
