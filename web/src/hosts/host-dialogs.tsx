// The dialogs of actions on hosts, other than creating and joining swarms.
import { useState } from 'react';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Checkbox, Choice, TextField } from '../ui/field.tsx';
import {
  forgetHostAction,
  isOrphaned,
  leaveSwarmAction,
  releaseHostAction,
  renameHostAction,
  revokeHostAction,
} from './host-actions.ts';
import type { HostSummary } from './state.ts';

type HostDialogProps = { host: HostSummary; onClose: () => void };

export const LeaveDialog = ({ hosts, onClose }: { hosts: readonly HostSummary[]; onClose: () => void }) => {
  const permissionError = usePermission()('cluster:force');
  const [force, setForce] = useState(isOrphaned(hosts) && permissionError === null);
  return (
    <ActionDialog action={leaveSwarmAction(useRequest(), hosts, force)} onClose={onClose}>
      {isOrphaned(hosts) && permissionError === null && (
        <Checkbox
          label="By force"
          text="No swarm lists this host any more."
          isOn={force}
          onChange={setForce}
        />
      )}
    </ActionDialog>
  );
};

export const RenameDialog = ({ host, onClose }: HostDialogProps) => {
  const [name, setName] = useState(host.name);
  const newName = name.trim();
  return (
    <ActionDialog
      action={renameHostAction(useRequest(), host, newName)}
      incompleteReason={['', host.name].includes(newName) && 'Enter a new name.'}
      onClose={onClose}
    >
      <TextField label="Name" value={name} onChange={setName} maxLength={100} required />
    </ActionDialog>
  );
};

export const ReleaseDialog = ({ host, onClose }: HostDialogProps) => {
  const engine = host.quarantine?.engine ?? null;
  const [binding, setBinding] = useState<'known' | 'new'>('known');
  return (
    <ActionDialog
      action={releaseHostAction(useRequest(), host, binding === 'new' ? engine : null)}
      onClose={onClose}
    >
      {engine && (
        <Choice
          label="Engine"
          value={binding}
          choices={[
            ['known', 'Keep the known engine'],
            ['new', 'Docker was installed again'],
          ]}
          onChange={setBinding}
        />
      )}
    </ActionDialog>
  );
};

export const RevokeDialog = ({ host, onClose }: HostDialogProps) => (
  <ActionDialog action={revokeHostAction(useRequest(), host)} onClose={onClose} />
);

export const ForgetDialog = ({ host, onClose }: HostDialogProps) => (
  <ActionDialog action={forgetHostAction(useRequest(), host)} onClose={onClose} />
);
