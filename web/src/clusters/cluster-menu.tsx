// The menu of actions on a cluster, with their dialogs.

import { type ComponentType, useState } from 'react';
import {
  ForgetClusterDocument,
  RenameClusterDocument,
  RotateJoinTokenDocument,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useActionFromUrl } from '../actions/use-action-from-url.ts';
import type { ClusterSummary } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Choice, TextField } from '../ui/field.tsx';
import { Menu } from '../ui/menu.tsx';
import { JoinCommandDialog } from './join-command-dialog.tsx';
import { ProtectionDialog, protectionLabels } from './protection-dialog.tsx';
import { type Role, roleChoices } from './roles.ts';
import { TokenHistory } from './token-history.tsx';

type ClusterDialogProps = { cluster: ClusterSummary; onClose: () => void };

const RenameDialog = ({ cluster: { id, name }, onClose }: ClusterDialogProps) => {
  const [newName, setNewName] = useState(name);
  const action = createAction(
    useRequest(),
    RenameClusterDocument,
    { cluster: id, name: newName.trim() },
    {
      title: 'Rename',
      subject: name,
      meaning: 'Only Skep uses this name. Docker does not name swarms.',
    },
  );
  return (
    <ActionDialog
      action={action}
      onClose={onClose}
      incompleteReason={['', name].includes(newName.trim()) && 'Enter a new name.'}
    >
      <TextField label="Name" value={newName} onChange={setNewName} required />
    </ActionDialog>
  );
};

export const RotateTokenDialog = ({ cluster: { id, name }, onClose }: ClusterDialogProps) => {
  const [role, setRole] = useState<Role>('WORKER');
  const action = createAction(
    useRequest(),
    RotateJoinTokenDocument,
    { cluster: id, role },
    {
      title: 'Rotate join token',
      subject: `of ${name}`,
      meaning: 'Old join commands stop working. Current nodes are not affected.',
    },
  );
  return (
    <ActionDialog action={action} onClose={onClose}>
      <Choice label="Role" value={role} choices={roleChoices} onChange={setRole} />
      <TokenHistory cluster={id} role={role} />
    </ActionDialog>
  );
};

const ForgetDialog = ({ cluster: { id, name }, onClose }: ClusterDialogProps) => {
  const action = createAction(
    useRequest(),
    ForgetClusterDocument,
    { cluster: id },
    {
      title: 'Forget',
      subject: `the cluster ${name}`,
      meaning:
        'Skep deletes what it has stored about this cluster, so it cannot be rebuilt again. The audit log stays.',
    },
  );
  return <ActionDialog action={action} onClose={onClose} />;
};

const dissolvedActions = [{ title: 'Forget', permission: 'cluster:update', Content: ForgetDialog }] as const;
const menuActions = {
  'join-command': { title: 'Show join command', permission: 'secret:reveal', Content: JoinCommandDialog },
  'rotate-token': { title: 'Rotate join token', permission: 'secret:rotate', Content: RotateTokenDialog },
  'protect-data': { title: 'Protection', permission: 'cluster:update', Content: ProtectionDialog },
  rename: { title: 'Rename', permission: 'cluster:update', Content: RenameDialog },
} as const;

export const ClusterMenu = ({ cluster }: { cluster: ClusterSummary }) => {
  const checkPermission = usePermission(wholeCluster(cluster.id));
  const openDialog = useDialog();
  const isDissolved = cluster.state === 'DISSOLVED';
  const open = (Content: ComponentType<ClusterDialogProps>): void =>
    openDialog((close) => <Content cluster={cluster} onClose={close} />);
  useActionFromUrl(menuActions, {
    isTargetLoaded: !isDissolved,
    start: (name) => open(menuActions[name].Content),
  });
  return (
    <Menu
      label={`Actions for ${cluster.name}`}
      items={[
        ...(isDissolved
          ? []
          : [{ title: 'Fleet document', text: 'Describe the cluster in a file', onChoose: '/fleet' }, null]),
        ...(isDissolved ? dissolvedActions : Object.values(menuActions)).map(
          ({ title, permission: requiredPermission, Content }) => ({
            title,
            ...(Content === ProtectionDialog &&
              cluster.protection && { text: protectionLabels[cluster.protection] }),
            disabledReason: checkPermission(requiredPermission),
            onChoose: () => open(Content),
          }),
        ),
      ]}
    />
  );
};
