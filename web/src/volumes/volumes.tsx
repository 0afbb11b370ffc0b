// The Volumes page: the volumes on all nodes of a cluster, with their sizes and services.
import { labelMessage } from '../ui/label-message.ts';
import './volumes.css';
import { useMemo } from 'react';
import { VolumesDocument, type VolumesQuery } from '../../generated/documents.ts';
import { useOnOperationEnd } from '../actions/use-on-operation-end.ts';
import { useCluster } from '../frame/cluster.ts';
import { useLiveQuery } from '../live/live.tsx';
import { NoSwarmPage } from '../overview/no-swarm.tsx';
import { Button } from '../ui/button.tsx';
import { type FilterGroup, useFilter } from '../ui/filter.tsx';
import { formatBytes, formatNamesOrCount } from '../ui/format.ts';
import { Banner, EmptyState, ErrorList, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { Table } from '../ui/table.tsx';
import { useQueryParam } from '../ui/use-query-param.ts';
import { type VolumeRow, volumeColumns } from './columns.tsx';

type Gap = NonNullable<VolumesQuery['volumes']>['gaps'][number];

const groups: readonly FilterGroup<VolumeRow>[] = [
  { id: 'left', title: 'Left behind', includes: ({ services }) => services.some(({ movedTo }) => movedTo) },
  { id: 'stale', title: 'Stale copies', includes: ({ isStale }) => isStale },
  { id: 'unused', title: 'Not used', includes: ({ inUse, services }) => !inUse && services.length === 0 },
];

const getSearchText = ({ name, hostname, stack, services, containers }: VolumeRow): string =>
  [name, hostname, stack, ...services.map((service) => service.name), ...containers].join(' ');

const getVolumeId = ({ nodeId, name }: { nodeId: string; name: string }): string => `${nodeId} ${name}`;

const maxReasons = 3;

const GapBanner = ({ what, gaps }: { what: string; gaps: readonly Gap[] }) => {
  if (gaps.length === 0) return null;
  const names = formatNamesOrCount(
    gaps.map(({ hostname }) => hostname),
    'node',
  );
  const reasons = gaps
    .slice(0, maxReasons)
    .map(({ failure: { message, hint } }) => `${labelMessage('Cause', message)}${hint ? `; ${hint}` : ''}.`);
  const others = gaps.slice(maxReasons).map(({ hostname }) => hostname);
  return (
    <Banner is="warn" title={`The ${what} on ${names} could not be read`}>
      {reasons.join(' ')}
      {others.length > 0 && ` The others: ${others.join(', ')}.`}
    </Banner>
  );
};

export default () => {
  const cluster = useCluster();
  const [node, setNode] = useQueryParam('node');
  const variables = { cluster: cluster?.id ?? '', node: node || null };
  // Volumes have no events. Sizes take long, so they are read separately and only once.
  const list = useLiveQuery(
    VolumesDocument,
    { ...variables, withSizes: false },
    { topics: ['host'], pollSeconds: 30, pause: !cluster },
  );
  const sizes = useLiveQuery(
    VolumesDocument,
    { ...variables, withSizes: true },
    { topics: [], pause: !cluster },
  );
  const { watch } = useOnOperationEnd(list.reload);
  const volumes = list.data?.volumes;
  const measured = sizes.data?.volumes;
  // biome-ignore lint/correctness/useExhaustiveDependencies: `watch` only sets state
  const rows = useMemo(() => {
    const bytesById = new Map(measured?.items.map((item) => [getVolumeId(item), item.bytes]));
    return (volumes?.items ?? []).map(
      (item): VolumeRow => ({
        ...item,
        id: getVolumeId(item),
        bytes: item.bytes ?? bytesById.get(getVolumeId(item)) ?? null,
        clusterId: variables.cluster,
        onRemove: watch,
      }),
    );
  }, [volumes, measured, variables.cluster]);
  const totalBytes = rows.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0);
  const hasAllSizes = !volumes?.gaps.length && !volumes?.omitted && rows.every(({ bytes }) => bytes !== null);
  const { filteredItems, filter } = useFilter({
    items: rows,
    getSearchText,
    groups,
    placeholder: 'Name, node or service',
    end: sizes.loading ? 'Measuring …' : `${hasAllSizes ? '' : 'At least '}${formatBytes(totalBytes)}`,
  });
  if (!cluster) return <NoSwarmPage title="Volumes" />;
  const gaps = volumes?.gaps ?? [];
  const sizeGaps = measured?.gaps.filter(({ nodeId }) => !gaps.some((gap) => gap.nodeId === nodeId)) ?? [];
  const reload = (): void => {
    list.reload();
    sizes.reload();
  };
  return (
    <Page
      title="Volumes"
      text="A local volume stays on its node. Pin a service to keep it there, or move it with its volumes."
      actions={
        <>
          {node && (
            <Button icon="close" onClick={() => setNode(null)}>
              Only one node
            </Button>
          )}
          <Button onClick={reload}>Measure again</Button>
        </>
      }
    >
      <div className="volumes">
        <ErrorList errors={list.errors.length > 0 ? list.errors : sizes.errors} onRetry={reload} />
        <GapBanner what="volumes" gaps={gaps} />
        <GapBanner what="sizes" gaps={sizeGaps} />
        {Boolean(volumes?.omitted) && (
          <Banner is="warn" title={`${volumes?.omitted} more volumes are not shown`}>
            Open the volumes of one node from the disk usage on its page.
          </Banner>
        )}
        {list.loading && <Loading what="volumes" />}
        {volumes && rows.length === 0 && (
          <EmptyState title={gaps.length > 0 ? 'None on the other nodes' : 'No volumes'}>
            <p>Docker creates a volume on a node when a task that mounts it starts there.</p>
          </EmptyState>
        )}
        {rows.length > 0 && (
          <>
            {filter}
            <Table label="Volumes" items={filteredItems} columns={volumeColumns} hasKeyboardNavigation />
          </>
        )}
      </div>
    </Page>
  );
};
