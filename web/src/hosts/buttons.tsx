// The buttons that lead from a bare machine to a node: add a host, then create or join a swarm.
import { useCluster } from '../frame/cluster.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { CreateSwarmDialog } from './create-swarm-dialog.tsx';
import { JoinDialog } from './join-dialog.tsx';
import type { HostSummary } from './state.ts';

export const AddHostButton = ({ isPrimary = false }: { isPrimary?: boolean }) => (
  <LinkButton
    href="/nodes/add"
    variant={isPrimary ? 'main' : undefined}
    icon="plus"
    disabledReason={usePermission()('host:enrol')}
  >
    Add a host
  </LinkButton>
);

/** Joins the hosts to the current cluster, or creates the first swarm from them. Renders nothing without hosts. */
export const JoinButton = ({ hosts }: { hosts: readonly HostSummary[] }) => {
  const cluster = useCluster();
  const openDialog = useDialog();
  const permissionError = usePermission()(cluster ? 'host:join' : 'cluster:init');
  const [first, ...others] = hosts;
  if (!first) return null;
  return (
    <Button
      variant="main"
      disabledReason={permissionError}
      onClick={() =>
        openDialog((close) =>
          cluster ? (
            <JoinDialog hosts={hosts} onClose={close} />
          ) : (
            <CreateSwarmDialog hosts={[first, ...others]} onClose={close} />
          ),
        )
      }
    >
      {cluster ? `Join ${cluster.name}` : 'Create a swarm'}
    </Button>
  );
};
