// The table columns for volumes.
import { Fragment } from 'react';
import { Link } from 'wouter';
import type { VolumesQuery } from '../../generated/documents.ts';
import { PruneDialog } from '../disk/prune-dialog.tsx';
import { NodeLink } from '../nodes/node-link.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { formatBytes } from '../ui/format.ts';
import { Menu } from '../ui/menu.tsx';
import { State } from '../ui/state.tsx';
import type { Column } from '../ui/table.tsx';
import { RemoveStaleDialog } from './remove-stale-dialog.tsx';

export type VolumeRow = NonNullable<VolumesQuery['volumes']>['items'][number] & {
  id: string;
  clusterId: string;
  onRemove: (operation: { id: string }) => void;
};

const VolumeUsers = ({ row: { services, containers, inUse, clusterId } }: { row: VolumeRow }) =>
  services.length + containers.length === 0 ? (
    <span className="quiet">{inUse ? 'A container' : 'Nothing'}</span>
  ) : (
    <>
      {services.map(({ name, movedTo }, index) => (
        <Fragment key={name}>
          {index > 0 && ', '}
          <Link href={`/services/${clusterId}/${encodeURIComponent(name)}`}>{name}</Link>
          {movedTo !== null && <span className="warn small"> moved to {movedTo} without it</span>}
        </Fragment>
      ))}
      {services.length > 0 && containers.length > 0 && ', '}
      {containers.map((name) => `${name} (container)`).join(', ')}
    </>
  );

const StaleCopy = ({ row: { currentHostname } }: { row: VolumeRow }) => (
  <>
    <State is="off">Stale copy</State>
    {currentHostname && <span className="quiet">, now on {currentHostname}</span>}
  </>
);

const VolumeMenu = ({ row }: { row: VolumeRow }) => {
  const { name, hostId, hostname, inUse, isStale, clusterId, onRemove } = row;
  const openDialog = useDialog();
  const permissionError = usePermission()('host:prune', wholeCluster(clusterId));
  const host = { id: hostId, name: hostname };
  return (
    <Menu
      label={`Actions for ${name} on ${hostname}`}
      items={[
        {
          title: 'Remove…',
          isRisky: true,
          disabledReason:
            permissionError ?? (inUse && !isStale ? 'A container has it, running or stopped' : null),
          onChoose: () =>
            openDialog((close) =>
              isStale ? (
                <RemoveStaleDialog copy={row} onStart={onRemove} onClose={close} />
              ) : (
                <PruneDialog host={host} target={{ volume: name }} onStart={onRemove} onClose={close} />
              ),
            ),
        },
      ]}
    />
  );
};

export const volumeColumns: readonly Column<VolumeRow>[] = [
  {
    title: 'Name',
    cell: ({ name }) =>
      /^[0-9a-f]{64}$/.test(name) ? (
        <span title={name}>
          {name.slice(0, 12)} <span className="quiet small m">anonymous</span>
        </span>
      ) : (
        <b>{name}</b>
      ),
    sortValue: ({ name }) => name,
  },
  {
    title: 'Node',
    cell: ({ nodeId, hostname }) => <NodeLink id={nodeId}>{hostname}</NodeLink>,
    sortValue: ({ hostname }) => hostname,
  },
  {
    title: 'Size',
    cell: ({ bytes }) => (bytes === null ? <span className="quiet">–</span> : formatBytes(bytes)),
    sortValue: ({ bytes }) => bytes ?? -1,
    isNumber: true,
  },
  {
    title: 'Used by',
    cell: (row) => (row.isStale ? <StaleCopy row={row} /> : <VolumeUsers row={row} />),
    sortValue: ({ services, containers }) => services[0]?.name ?? containers[0] ?? '',
  },
  {
    title: 'Driver',
    cell: ({ driver }) => <span className="quiet">{driver ?? '–'}</span>,
    sortValue: ({ driver }) => driver ?? '',
    breakpoint: 'w',
  },
  { title: '', cell: (row) => <VolumeMenu row={row} />, isNumber: true },
];
