// The actions that free a host's disk, and the choice of the one that frees the most.
import { type HostDiskQuery, UpdateServiceDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useOnOperationEnd } from '../actions/use-on-operation-end.ts';
import { useRequest } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { PruneDialog, type PruneTarget } from './prune-dialog.tsx';

export type Disk = NonNullable<NonNullable<HostDiskQuery['host']>['disk']>;
export type LogUsage = NonNullable<Disk['containerLogs']>['byService'][number];
export type DiskHost = { id: string; name: string; clusterId: string | null; nodeId: string | null };

export type DiskAction = { title: string; disabledReason: string | null; onChoose: () => void };
export type DiskActions = ReturnType<typeof useDiskActions>;

const limitedLogDriver = { Name: 'json-file', Options: { 'max-size': '10m', 'max-file': '3' } };

export const useDiskActions = (host: DiskHost, onChange: () => void) => {
  const request = useRequest();
  const openDialog = useDialog();
  const checkPermission = usePermission(wholeCluster(host.clusterId ?? undefined));
  const { isRunning, watch } = useOnOperationEnd(onChange);
  const busyReason = isRunning ? 'Wait until the change in progress ends' : null;
  const prune = (title: string, target: PruneTarget): DiskAction => ({
    title,
    disabledReason: checkPermission('host:prune') ?? busyReason,
    onChoose: () =>
      openDialog((close) => <PruneDialog host={host} target={target} onStart={watch} onClose={close} />),
  });
  const limitLogs = ({ name, isSafeToUpdate }: LogUsage): DiskAction => {
    const spec = { TaskTemplate: { LogDriver: limitedLogDriver } };
    const action = createAction(
      request,
      UpdateServiceDocument,
      { cluster: host.clusterId ?? '', service: name, from: {}, spec },
      {
        title: 'Limit logs',
        subject: `of ${name}`,
        meaning:
          'Restarts its tasks with at most 30 MB of logs each. Remove the old logs afterwards. In a stack file, set max-size under logging, or the next deployment reverts this.',
      },
    );
    return {
      title: action.title,
      disabledReason:
        checkPermission('service:write') ??
        busyReason ??
        (isSafeToUpdate ? null : `Restarting ${name} is not safe now. Set max-size in its specification`),
      onChoose: () => openDialog((close) => <ActionDialog action={action} onStart={watch} onClose={close} />),
    };
  };
  return { prune, limitLogs };
};

/** A step that frees less than this share of the used space is not suggested. */
const minShare = 0.05;

/**
 * Returns null if no action of the console helps. It never suggests removing a volume, because only the server knows
 * whether a service needs it.
 */
export const chooseDiskStep = (
  { images, buildCache, containerLogs }: Disk,
  usedBytes: number,
  { prune, limitLogs }: DiskActions,
): { text: string; bytes: number; action: DiskAction } | null => {
  const services = containerLogs?.byService.filter(({ isService }) => isService) ?? [];
  const steps = [
    {
      text: 'Unused images and build cache use up to',
      bytes: images.reclaimableBytes + buildCache.reclaimableBytes,
      action: prune('Prune unused images', { allImages: true }),
    },
    ...services.map(({ name, reclaimableBytes }) => ({
      text: `The logs of ended tasks of ${name} use about`,
      bytes: reclaimableBytes,
      action: prune('Remove old logs', { logs: name }),
    })),
    ...services
      .filter(({ isRotated, isSafeToUpdate }) => !isRotated && isSafeToUpdate)
      .map((log) => ({
        text: `The logs of ${log.name} have no limit and use about`,
        bytes: (log.bytes ?? 0) - log.reclaimableBytes,
        action: limitLogs(log),
      })),
  ].sort((a, b) => b.bytes - a.bytes);
  return steps.find(({ bytes }) => bytes > minShare * usedBytes) ?? null;
};
