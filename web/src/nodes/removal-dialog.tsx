// The ways other than a decommission to take machines out of a swarm or out of Skep. Each leads to its own
// confirmation.
import '../style/guide.css';
import { type ReactNode, useState } from 'react';
import type { Permission } from '../../../shared/permissions.ts';
import { ForgetDialog, LeaveDialog, RevokeDialog } from '../hosts/host-dialogs.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { Dialog, useDialog } from '../ui/dialog.tsx';
import { formatNamesOrCount } from '../ui/format.ts';
import { getHosts, getNodes, type Machine } from './machine.ts';
import { NodeActionDialog } from './node-action-dialog.tsx';

type RemovalOption = {
  title: string;
  text: string;
  permission: Permission;
  renderDialog: (close: () => void) => ReactNode;
};

/** Returns the options that apply to these machines. */
export const listRemovalOptions = (machines: readonly Machine[]): RemovalOption[] => {
  const nodes = getNodes(machines);
  const swarmHosts = getHosts(machines).filter(
    ({ status, swarm }) => status === 'CONNECTED' && swarm !== null && swarm.localState !== 'INACTIVE',
  );
  const [onlyHost] = machines.length === 1 ? getHosts(machines) : [];
  const options: (RemovalOption | false | undefined)[] = [
    swarmHosts.length > 0 && {
      title: 'Leave swarm',
      text: 'Runs docker swarm leave. Its tasks stop without moving first.',
      permission: 'host:leave',
      renderDialog: (close) => <LeaveDialog hosts={swarmHosts} onClose={close} />,
    },
    nodes.length > 0 && {
      title: 'Remove the node',
      text: 'Runs docker node rm, for a worker that is gone or that you no longer trust.',
      permission: 'node:remove',
      renderDialog: (close) => <NodeActionDialog name="remove" nodes={nodes} onClose={close} />,
    },
    onlyHost &&
      onlyHost.status !== 'CONNECTED' && {
        title: 'Forget the host',
        text: 'Deletes its record in Skep. The swarm does not change.',
        permission: 'host:update',
        renderDialog: (close) => <ForgetDialog host={onlyHost} onClose={close} />,
      },
    onlyHost &&
      onlyHost.status !== 'REVOKED' && {
        title: 'Revoke the agent',
        text: 'Skep refuses it from now on, for example if its key was copied. The swarm does not change.',
        permission: 'host:update',
        renderDialog: (close) => <RevokeDialog host={onlyHost} onClose={close} />,
      },
  ];
  return options.flatMap((option) => option || []);
};

export const RemovalDialog = ({
  machines,
  onClose,
}: {
  machines: readonly Machine[];
  onClose: () => void;
}) => {
  const openDialog = useDialog();
  const checkPermission = usePermission();
  const options = listRemovalOptions(machines);
  const [selectedIndex, setSelectedIndex] = useState(() =>
    options.findIndex(({ permission }) => checkPermission(permission) === null),
  );
  const selected = options[selectedIndex];
  const names = machines.map(({ name }) => name);
  return (
    <Dialog
      title={`Remove ${formatNamesOrCount(names, 'machine')}`}
      text="Nothing changes yet. The next step shows the impact."
      onSubmit={() => selected && openDialog(selected.renderDialog)}
      onClose={onClose}
      footer={
        <>
          <Button onClick={onClose}>Cancel</Button>
          <Button type="submit" variant="main">
            Continue
          </Button>
        </>
      }
    >
      <div className="choices" role="radiogroup" aria-label="Way to remove">
        {options.map(({ title, text, permission }, index) => (
          <label key={title}>
            <input
              type="radio"
              name="removal"
              checked={index === selectedIndex}
              disabled={checkPermission(permission) !== null}
              onChange={() => setSelectedIndex(index)}
            />
            <b>{title}</b>
            <small>{checkPermission(permission) ?? text}</small>
          </label>
        ))}
      </div>
    </Dialog>
  );
};
