// A banner with the progress of a service's current update or operation. It also reports an update that has
// paused.

import { describeAction } from '../../../shared/activity/verbs.ts';
import { ServiceProgressDocument } from '../../generated/documents.ts';
import { formatStartedBy, useActiveOperation } from '../activity/in-progress.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { MoveBanner } from '../local-data/move-banner.tsx';
import { toServicePlace } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { getShortImage } from '../stacks/state.ts';
import { Button, LinkButton } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { capitalize } from '../ui/format.ts';
import { labelMessage } from '../ui/label-message.ts';
import { Banner } from '../ui/notice.tsx';
import { formatProgress, Progress } from '../ui/progress.tsx';
import { ServiceActionDialog } from './service-action-dialog.tsx';
import { findServiceActionBlocker, type ServiceSummary } from './service-actions.ts';
import { isCurrentTask } from './task-state.ts';

const updateTitles: Readonly<Record<string, string>> = {
  UPDATING: 'Updating',
  ROLLBACK_STARTED: 'Rolling back',
  PAUSED: 'Stopped while updating',
  ROLLBACK_PAUSED: 'Stopped while rolling back',
};

/** Counts the running tasks that were created after the update started. */
const useUpdateProgress = ({ clusterId, id, image, desiredTasks }: ServiceSummary, pause: boolean) => {
  const { data } = useLiveQuery(
    ServiceProgressDocument,
    { cluster: clusterId, id },
    { topics: ['service'], onlyIds: [id], pollSeconds: 2, pause },
  );
  const update = data?.service?.updateStatus;
  const done = (data?.service?.tasks ?? []).filter(
    (task) =>
      isCurrentTask(task) &&
      task.state === 'RUNNING' &&
      update?.startedAt &&
      task.createdAt >= update.startedAt,
  ).length;
  const total = desiredTasks ?? 0;
  const previousImage = data?.service?.tasks?.find(
    ({ createdAt }) => createdAt < (update?.startedAt ?? ''),
  )?.image;
  const hasNewImage = !!previousImage && getShortImage(previousImage) !== getShortImage(image ?? '');
  return {
    hasNewImage,
    progress: { done: Math.min(done, total), total, unit: 'tasks' },
    message: update?.message,
  };
};

export const ServiceProgress = ({
  service,
  hasProblems,
}: {
  service: ServiceSummary;
  /** If the service has problems, they already report a paused update. */
  hasProblems: boolean;
}) => {
  const openDialog = useDialog();
  const updateState = service.updateStatus?.state ?? '';
  // Swarm pauses an update whenever a run ends quickly. A problem reports it if that matters.
  const state = service.runStatus && updateState.endsWith('PAUSED') ? '' : updateState;
  const title = updateTitles[state];
  const isStopped = state.endsWith('PAUSED');
  const { progress, message, hasNewImage } = useUpdateProgress(service, title === undefined);
  const operation = useActiveOperation(service.clusterId, ({ id }) => id === service.id);
  const rollbackDisabledReason =
    usePermission()('service:write', toServicePlace(service)) ??
    findServiceActionBlocker('rollBack', [service]);
  if (operation?.action === 'moveService') return <MoveBanner operation={operation} />;
  if ((!title && !operation) || (isStopped && hasProblems)) return null;
  const displayedProgress = title ? progress : (operation?.progress ?? null);
  const summary = title
    ? `${title}${hasNewImage ? ` to ${getShortImage(service.image ?? '–')}` : ''}`
    : capitalize(describeAction(operation?.action ?? '', operation?.targets ?? [], 'doing'));
  return (
    <Banner
      is={isStopped ? 'bad' : 'busy'}
      title={displayedProgress ? `${summary}: ${formatProgress(displayedProgress)}` : summary}
      actions={
        <>
          {operation && <LinkButton href={`/activity/${operation.id}`}>Details</LinkButton>}
          {title && !state.startsWith('ROLLBACK') && (
            <Button
              icon="undo"
              disabledReason={rollbackDisabledReason}
              onClick={() =>
                openDialog((close) => (
                  <ServiceActionDialog name="rollBack" services={[service]} onClose={close} />
                ))
              }
            >
              Roll back
            </Button>
          )}
        </>
      }
      below={<Progress progress={displayedProgress} isRunning={!isStopped} />}
    >
      {isStopped ? message && labelMessage('Cause', message) : operation && formatStartedBy(operation)}
    </Banner>
  );
};
