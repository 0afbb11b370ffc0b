// A banner that leads to the running maintenance of a cluster.
import { MaintenancesDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { LinkButton } from '../ui/button.tsx';
import { formatNames } from '../ui/format.ts';
import { Banner } from '../ui/notice.tsx';
import { getNodeProgress } from './node-progress.ts';

export const MaintenanceBanner = ({ cluster }: { cluster: string }) => {
  const { data } = useLiveQuery(MaintenancesDocument, { open: true, first: 100 }, { topics: ['operation'] });
  const operation = data?.operations.edges.find(({ node }) => node.cluster?.id === cluster)?.node;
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
      {waiting.length > 0 && `Waiting for you on ${formatNames(waiting, 'node')}.`}
    </Banner>
  );
};
