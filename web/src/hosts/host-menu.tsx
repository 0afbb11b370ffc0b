// The menu of actions on hosts, with their dialogs.
import { useState } from 'react';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { findActionRefusal } from '../actions/judge.ts';
import { useSituation } from '../frame/situation.tsx';
import { useAsk } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Check, Choice, TextField } from '../ui/field.tsx';
import type { MenuItem } from '../ui/menu.tsx';
import { CreateSwarmDialog } from './create-swarm-dialog.tsx';
import {
  forgetAction,
  isOrphaned,
  leaveAction,
  releaseAction,
  renameAction,
  revokeAction,
} from './host-actions.ts';
import { JoinDialog } from './join-dialog.tsx';
import type { HostSeen } from './state.ts';

type One = { host: HostSeen; onClose: () => void };

const LeaveDialog = ({ hosts, onClose }: { hosts: readonly HostSeen[]; onClose: () => void }) => {
  const whyNot = usePermission()('cluster:force');
  const [force, setForce] = useState(isOrphaned(hosts) && whyNot === null);
  return (
    <ActionDialog action={leaveAction(useAsk(), hosts, force)} onClose={onClose}>
      {isOrphaned(hosts) && whyNot === null && (
        <Check label="By force" text="No swarm lists this host any more." isOn={force} onChange={setForce} />
      )}
    </ActionDialog>
  );
};

const RenameDialog = ({ host, onClose }: One) => {
  const [name, setName] = useState(host.name);
  const next = name.trim();
  return (
    <ActionDialog
      action={renameAction(useAsk(), host, next)}
      isComplete={next !== '' && next !== host.name}
      onClose={onClose}
    >
      <TextField label="Name" value={name} onChange={setName} maxLength={100} required data-focus />
    </ActionDialog>
  );
};

const ReleaseDialog = ({ host, onClose }: One) => {
  const engine = host.quarantine?.engine ?? null;
  const [binding, setBinding] = useState<'known' | 'new'>('known');
  return (
    <ActionDialog action={releaseAction(useAsk(), host, binding === 'new' ? engine : null)} onClose={onClose}>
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

export const useHostMenu = (hosts: readonly HostSeen[]): (MenuItem | null)[] => {
  const ask = useAsk();
  const open = useDialog();
  const permission = usePermission();
  const { clusters } = useSituation();
  const [host, ...others] = hosts;
  if (!host) return [];
  const isOne = hosts.length === 1;
  const all = (is: (each: HostSeen) => boolean): boolean => hosts.every(is);
  const onlyOne = isOne ? null : 'Select only one host';
  return [
    {
      title: 'Join swarm',
      text: 'As a worker or a manager',
      whyNot:
        permission('host:join') ??
        (clusters.length === 0 ? 'There is no swarm yet. Create one first' : null) ??
        (all(({ swarm }) => swarm?.membership === 'MEMBER') ? 'In a swarm already' : null),
      onChoose: () => open((close) => <JoinDialog hosts={hosts} onClose={close} />),
    },
    {
      title: 'Create swarm',
      text: isOne ? 'With this host as the first manager' : 'Of these hosts',
      whyNot:
        permission('cluster:init') ??
        (hosts.some(({ swarm }) => swarm?.membership === 'MEMBER') ? 'In a swarm already' : null),
      onChoose: () => open((close) => <CreateSwarmDialog hosts={[host, ...others]} onClose={close} />),
    },
    {
      title: 'Rename',
      whyNot: permission('host:update') ?? onlyOne,
      onChoose: () => open((close) => <RenameDialog host={host} onClose={close} />),
    },
    ...(host.quarantine
      ? [
          {
            title: 'Release from quarantine',
            whyNot: permission('host:enrol') ?? onlyOne,
            onChoose: () => open((close) => <ReleaseDialog host={host} onClose={close} />),
          },
        ]
      : []),
    null,
    {
      title: 'Leave swarm',
      isRisky: true,
      whyNot:
        permission('host:leave') ??
        (all(({ swarm }) => swarm?.localState === 'INACTIVE') ? 'In no swarm' : null) ??
        (() =>
          findActionRefusal(
            leaveAction(ask, hosts, isOrphaned(hosts) && permission('cluster:force') === null),
          )),
      onChoose: () => open((close) => <LeaveDialog hosts={hosts} onClose={close} />),
    },
    {
      title: 'Revoke',
      text: 'If its key was copied or it is not yours any more',
      isRisky: true,
      whyNot: permission('host:update') ?? onlyOne ?? (host.status === 'REVOKED' ? 'Revoked already' : null),
      onChoose: () => open((close) => <ActionDialog action={revokeAction(ask, host)} onClose={close} />),
    },
    {
      title: 'Forget',
      isRisky: true,
      whyNot: permission('host:update') ?? onlyOne ?? (() => findActionRefusal(forgetAction(ask, host))),
      onChoose: () => open((close) => <ActionDialog action={forgetAction(ask, host)} onClose={close} />),
    },
  ];
};
