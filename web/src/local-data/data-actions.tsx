// The actions on the local data of a service, for its menu and its Volumes card.
import type { ComponentType } from 'react';
import { useActionFromUrl } from '../actions/use-action-from-url.ts';
import type { dataActions, ServiceSummary } from '../services/service-actions.ts';
import { toServicePlace, wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { AcceptCopyDialog } from './accept-copy-dialog.tsx';
import { MoveDialog } from './move-dialog.tsx';
import { PinDialog, UnpinDialog } from './pin-dialogs.tsx';
import type { DataDialogProps } from './use-service-data.ts';

type DataAction = { title: string; text: string; disabledReason: string | null; onChoose: () => void };

/** @returns a function that lists the actions: pin or unpin, move, and accept a copy. */
export const useDataActions = (): ((service: ServiceSummary) => DataAction[]) => {
  const openDialog = useDialog();
  const checkPermission = usePermission();
  return (service) => {
    const open = (Dialog: ComponentType<DataDialogProps>) => () =>
      openDialog((close) => <Dialog service={service} onClose={close} />);
    const writeError = checkPermission('service:write', toServicePlace(service));
    const moveError = checkPermission('volume:move', wholeCluster(service.clusterId));
    const blocker = service.mode === 'GLOBAL' ? 'Each of its tasks stays on its node' : null;
    return [
      service.pin
        ? {
            title: 'Unpin',
            text: 'Lets it start on any node',
            disabledReason: writeError,
            onChoose: open(UnpinDialog),
          }
        : {
            title: 'Pin',
            text: 'Keeps it on the hosts with its data',
            disabledReason: writeError ?? blocker,
            onChoose: open(PinDialog),
          },
      {
        title: 'Move',
        text: 'To another node, with its volumes',
        disabledReason: moveError ?? blocker,
        onChoose: open(MoveDialog),
      },
      {
        title: 'Accept a copy',
        text: 'Of its data, made by hand',
        disabledReason: writeError,
        onChoose: open(AcceptCopyDialog),
      },
    ];
  };
};

const dialogs: Readonly<Record<keyof typeof dataActions, ComponentType<DataDialogProps>>> = {
  pin: PinDialog,
  unpin: UnpinDialog,
  move: MoveDialog,
};

export const useDataActionFromUrl = (service: ServiceSummary): void => {
  const openDialog = useDialog();
  useActionFromUrl(dialogs, {
    isTargetLoaded: true,
    start: (name) => {
      const Dialog = dialogs[name];
      openDialog((close) => <Dialog service={service} onClose={close} />);
    },
  });
};

/** Accepting a copy is rare, so only the menu has it. */
export const DataButtons = ({ service }: { service: ServiceSummary }) => (
  <div className="acts">
    {useDataActions()(service)
      .slice(0, 2)
      .map(({ title, disabledReason, onChoose }) => (
        <Button
          key={title}
          label={`${title} ${service.name}`}
          disabledReason={disabledReason}
          onClick={onChoose}
        >
          {title}
        </Button>
      ))}
  </div>
);
