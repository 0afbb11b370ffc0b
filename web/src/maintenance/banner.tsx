// A banner that leads to the running maintenance of a cluster.

import { LinkButton } from '../ui/button.tsx';
import { formatNamesOrCount } from '../ui/format.ts';
import { Banner } from '../ui/notice.tsx';
import { getNodeProgress } from './node-progress.ts';
import { useOpenMaintenances } from './use-open-maintenances.ts';

export const MaintenanceBanner = ({ cluster }: { cluster: string }) => {
  const operation = useOpenMaintenances().operations.find((item) => item.cluster?.id === cluster);
  if (!operation) return null;
  const { progress, maintenance } = operation;
  const waiting = getNodeProgress(operation).flatMap(({ isWaiting, name }) => (isWaiting ? name : []));
  return (
    <Banner
      is={waiting.length > 0 ? 'warn' : 'busy'}
      title={maintenance?.pausedBy ? 'Maintenance is paused' : 'Maintenance is running'}
      actions={<LinkButton href="/nodes/maintenance">Open maintenance</LinkButton>}
    >
      {progress && `${progress.done} of ${progress.total} ${progress.unit} done. `}
      {waiting.length > 0 && `Waiting for you on ${formatNamesOrCount(waiting, 'node')}.`}
    </Banner>
  );
};
