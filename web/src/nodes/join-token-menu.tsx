// The menu that shows and rotates the join tokens of a cluster.
import { RotateTokenDialog } from '../clusters/cluster-menu.tsx';
import { JoinCommandDialog } from '../clusters/join-command-dialog.tsx';
import type { ClusterSummary } from '../frame/situation.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Menu } from '../ui/menu.tsx';

export const JoinTokenMenu = ({ cluster }: { cluster: ClusterSummary }) => {
  const openDialog = useDialog();
  const checkPermission = usePermission(wholeCluster(cluster.id));
  const items = [
    {
      title: 'Show join command',
      text: 'Join a machine without an agent',
      disabledReason: checkPermission('secret:reveal'),
      onChoose: () => openDialog((close) => <JoinCommandDialog cluster={cluster} onClose={close} />),
    },
    {
      title: 'Rotate join token',
      text: 'Old join commands stop working',
      disabledReason: checkPermission('secret:rotate'),
      onChoose: () => openDialog((close) => <RotateTokenDialog cluster={cluster} onClose={close} />),
    },
  ];
  return (
    <Menu label="Join tokens" items={items}>
      Join tokens
    </Menu>
  );
};
