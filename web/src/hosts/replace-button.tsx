// Offers to replace the host of a node that is down.

import { lazyComponent } from '../frame/lazy-component.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { useHosts } from './use-hosts.ts';

const ReplaceDialog = lazyComponent(() => import('./replace-dialog.tsx'));

/** Renders nothing if the node has no host, or its agent still answers. */
export const ReplaceButton = ({ nodeId }: { nodeId: string }) => {
  const openDialog = useDialog();
  const permissionError = usePermission()('host:update');
  const host = useHosts().hosts.find(({ node, status }) => node?.id === nodeId && status !== 'CONNECTED');
  return (
    host && (
      <Button
        disabledReason={permissionError}
        onClick={() => openDialog((close) => <ReplaceDialog hostId={host.id} onClose={close} />)}
      >
        Replace
      </Button>
    )
  );
};
