// The menu of actions on hosts, with their dialogs.
import { useState } from 'react';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { findActionRefusal } from '../actions/find-action-refusal.ts';
import { useSituation } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Checkbox, Choice, TextField } from '../ui/field.tsx';
import type { MenuItem } from '../ui/menu.tsx';
import { CreateSwarmDialog } from './create-swarm-dialog.tsx';
import {
  forgetHostAction,
  isOrphaned,
  leaveSwarmAction,
  releaseHostAction,
  renameHostAction,
  revokeHostAction,
} from './host-actions.ts';
import { JoinDialog } from './join-dialog.tsx';
import type { HostSummary } from './state.ts';

type HostDialogProps = { host: HostSummary; onClose: () => void };

const LeaveDialog = ({ hosts, onClose }: { hosts: readonly HostSummary[]; onClose: () => void }) => {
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

const RenameDialog = ({ host, onClose }: HostDialogProps) => {
  const [name, setName] = useState(host.name);
  const newName = name.trim();
  return (
    <ActionDialog
      action={renameHostAction(useRequest(), host, newName)}
      isComplete={newName !== '' && newName !== host.name}
      onClose={onClose}
    >
      <TextField label="Name" value={name} onChange={setName} maxLength={100} required data-focus />
    </ActionDialog>
  );
};

const ReleaseDialog = ({ host, onClose }: HostDialogProps) => {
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

export const useHostMenu = (hosts: readonly HostSummary[]): (MenuItem | null)[] => {
  const request = useRequest();
  const openDialog = useDialog();
  const checkPermission = usePermission();
  const { clusters } = useSituation();
  const [host, ...others] = hosts;
  if (!host) return [];
  const isSingleHost = hosts.length === 1;
  const everyHost = (predicate: (host: HostSummary) => boolean): boolean => hosts.every(predicate);
  const selectionError = isSingleHost ? null : 'Select only one host';
  return [
    {
      title: 'Join swarm',
      text: 'As a worker or a manager',
      disabledReason:
        checkPermission('host:join') ??
        (clusters.length === 0 ? 'There is no swarm yet. Create one first' : null) ??
        (everyHost(({ swarm }) => swarm?.membership === 'MEMBER') ? 'In a swarm already' : null),
      onChoose: () => openDialog((close) => <JoinDialog hosts={hosts} onClose={close} />),
    },
    {
      title: 'Create swarm',
      text: isSingleHost ? 'With this host as the first manager' : 'Of these hosts',
      disabledReason:
        checkPermission('cluster:init') ??
        (hosts.some(({ swarm }) => swarm?.membership === 'MEMBER') ? 'In a swarm already' : null),
      onChoose: () => openDialog((close) => <CreateSwarmDialog hosts={[host, ...others]} onClose={close} />),
    },
    {
      title: 'Rename',
      disabledReason: checkPermission('host:update') ?? selectionError,
      onChoose: () => openDialog((close) => <RenameDialog host={host} onClose={close} />),
    },
    ...(host.quarantine
      ? [
          {
            title: 'Release from quarantine',
            disabledReason: checkPermission('host:enrol') ?? selectionError,
            onChoose: () => openDialog((close) => <ReleaseDialog host={host} onClose={close} />),
          },
        ]
      : []),
    null,
    {
      title: 'Leave swarm',
      isRisky: true,
      disabledReason:
        checkPermission('host:leave') ??
        (everyHost(({ swarm }) => swarm?.localState === 'INACTIVE') ? 'In no swarm' : null) ??
        (() =>
          findActionRefusal(
            leaveSwarmAction(request, hosts, isOrphaned(hosts) && checkPermission('cluster:force') === null),
          )),
      onChoose: () => openDialog((close) => <LeaveDialog hosts={hosts} onClose={close} />),
    },
    {
      title: 'Revoke',
      text: 'If its key was copied or it is not yours any more',
      isRisky: true,
      disabledReason:
        checkPermission('host:update') ??
        selectionError ??
        (host.status === 'REVOKED' ? 'Revoked already' : null),
      onChoose: () =>
        openDialog((close) => <ActionDialog action={revokeHostAction(request, host)} onClose={close} />),
    },
    {
      title: 'Forget',
      isRisky: true,
      disabledReason:
        checkPermission('host:update') ??
        selectionError ??
        (() => findActionRefusal(forgetHostAction(request, host))),
      onChoose: () =>
        openDialog((close) => <ActionDialog action={forgetHostAction(request, host)} onClose={close} />),
    },
  ];
};
