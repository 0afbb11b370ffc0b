// Continues a maintenance with one click. It opens the dialog only if the dry run finds something to confirm.
import { type ComponentProps, useState } from 'react';
import type { Action } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { OperationMessage } from '../actions/operation-message.tsx';
import { toApiErrors } from '../live/transport.ts';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { showMessage } from '../ui/message.tsx';

type Props = Omit<ComponentProps<typeof Button>, 'onClick'> & { action: Action };

export const ContinueButton = ({ action, children = action.title, ...button }: Props) => {
  const openDialog = useDialog();
  const [isBusy, setBusy] = useState(false);
  const proceed = async (): Promise<void> => {
    setBusy(true);
    try {
      const { state, warnings } = await action.run({ dryRun: true });
      if (state !== 'SUCCEEDED' || warnings.length > 0)
        return openDialog((close) => <ActionDialog action={action} onClose={close} />);
      const operation = await action.run({ waitSeconds: 0 });
      showMessage(<OperationMessage key={operation.id} operation={operation} />, null);
    } catch (error) {
      showMessage(`Could not continue: ${toApiErrors(error)[0]?.message}`, null);
    } finally {
      setBusy(false);
    }
  };
  return (
    <Button {...button} isBusy={isBusy} onClick={() => void proceed()}>
      {children}
    </Button>
  );
};
