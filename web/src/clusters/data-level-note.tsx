// The note on the overview of a cluster with the protection level DATA, with the button that raises it.
import type { ReactElement } from 'react';
import type { ClusterSummary } from '../frame/situation.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { ProtectionDialog } from './protection-dialog.tsx';

export const DataLevelNote = ({ cluster }: { cluster: ClusterSummary }): ReactElement => {
  const openDialog = useDialog();
  return (
    <section className="next-step">
      <span className="quiet">
        {cluster.name} protects only data. Skep does not pin its services by itself.
      </span>
      <Button
        disabledReason={usePermission(wholeCluster(cluster.id))('cluster:update')}
        onClick={() => openDialog((close) => <ProtectionDialog cluster={cluster} onClose={close} />)}
      >
        Turn on full protection
      </Button>
    </section>
  );
};
