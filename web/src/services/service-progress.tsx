// What changes at a service right now, and how far it is. Also an update that stopped.
import { ServiceProgressDocument } from '../../generated/documents.ts';
import { formatStartedBy, useActiveOperation } from '../activity/in-progress.tsx';
import { capitalize, describeAction } from '../activity/verbs.ts';
import { useLiveQuery } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { versionOf } from '../stacks/state.ts';
import { Button, LinkButton } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Strip } from '../ui/notice.tsx';
import { Progress } from '../ui/progress.tsx';
import { ServiceActionDialog } from './service-action-dialog.tsx';
import { findServiceActionBlocker, type ServiceSummary } from './service-actions.ts';
import { isPresent } from './task-state.ts';

const titles: Readonly<Record<string, string>> = {
  UPDATING: 'Updating to',
  ROLLBACK_STARTED: 'Rolling back to',
  PAUSED: 'Stopped while updating to',
  ROLLBACK_PAUSED: 'Stopped while rolling back to',
};

/** Tasks that were made since the update began, and run. */
const useDone = ({ clusterId, id, desiredTasks }: ServiceSummary, pause: boolean) => {
  const { data } = useLiveQuery(
    ServiceProgressDocument,
    { cluster: clusterId, id },
    { topics: ['service'], onlyIds: [id], pollSeconds: 2, pause },
  );
  const update = data?.service?.updateStatus;
  const done = (data?.service?.tasks ?? []).filter(
    (task) =>
      isPresent(task) && task.state === 'RUNNING' && update?.startedAt && task.createdAt >= update.startedAt,
  ).length;
  const total = desiredTasks ?? 0;
  return { progress: { done: Math.min(done, total), total, unit: 'tasks' }, message: update?.message };
};

export const ServiceProgress = ({
  service,
  hasProblems,
}: {
  service: ServiceSummary;
  /** They say it if an update has stopped. */
  hasProblems: boolean;
}) => {
  const open = useDialog();
  const state = service.updateStatus?.state ?? '';
  const title = titles[state];
  const isStopped = state.endsWith('PAUSED');
  const { progress, message } = useDone(service, title === undefined);
  const operation = useActiveOperation(service.clusterId, ({ id }) => id === service.id);
  const whyNot = usePermission()('service:write') ?? findServiceActionBlocker('rollBack', [service]);
  if ((!title && !operation) || (isStopped && hasProblems)) return null;
  const shown = title ? progress : (operation?.progress ?? null);
  const what = title
    ? `${title} ${versionOf(service.image)}`
    : capitalize(describeAction(operation?.action ?? '', operation?.targets ?? [], 'doing'));
  return (
    <Strip
      is={isStopped ? 'bad' : 'busy'}
      title={shown ? `${what}: ${shown.done} of ${shown.total} ${shown.unit}` : what}
      actions={
        <>
          {operation && <LinkButton href={`/activity/${operation.id}`}>Details</LinkButton>}
          {title && !state.startsWith('ROLLBACK') && (
            <Button
              icon="undo"
              whyNot={whyNot}
              onClick={() =>
                open((close) => <ServiceActionDialog name="rollBack" services={[service]} onClose={close} />)
              }
            >
              Roll back
            </Button>
          )}
        </>
      }
      below={<Progress progress={shown} isOpen={!isStopped} />}
    >
      {isStopped ? message : operation && formatStartedBy(operation)}
    </Strip>
  );
};
