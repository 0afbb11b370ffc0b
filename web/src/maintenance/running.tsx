// Shows a running maintenance: the progress of each node, and buttons to control it.
import { Link } from 'wouter';
import { formatActor } from '../../../shared/activity/describe-record.ts';
import { ActionButton } from '../actions/action-button.tsx';
import { StalenessProvider } from '../frame/staleness.tsx';
import { useRequest } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { plural } from '../ui/format.ts';
import { Section } from '../ui/page.tsx';
import { Progress } from '../ui/progress.tsx';
import { Timestamp } from '../ui/time.tsx';
import { ContinueButton } from './continue-button.tsx';
import {
  cancelMaintenanceAction,
  continueMaintenanceAction,
  pauseMaintenanceAction,
  resumeMaintenanceAction,
} from './maintenance-actions.ts';
import { MaintenanceCards } from './maintenance-cards.tsx';
import { getNextNodeWaitReason, getNodeProgress, type MaintenanceOperation } from './node-progress.ts';

export const RunningMaintenance = ({ operation }: { operation: MaintenanceOperation }) => {
  const request = useRequest();
  const checkPermission = usePermission(wholeCluster(operation.cluster?.id));
  const permissionError = checkPermission('maintenance:run');
  const { id, maintenance, cluster, progress, actor, startedAt, reason } = operation;
  const nodes = getNodeProgress(operation);
  const waiting = nodes.filter(({ isWaiting }) => isWaiting);
  const waitReason = getNextNodeWaitReason(operation);
  const isPaused = maintenance?.pausedBy != null;
  return (
    <Section
      title={cluster?.name ?? 'Maintenance'}
      text={progress && `${progress.done} of ${progress.total} ${progress.unit}`}
      end={
        <span className="acts">
          <ActionButton
            action={isPaused ? resumeMaintenanceAction(request, id) : pauseMaintenanceAction(request, id)}
            disabledReason={permissionError}
          />
          <ActionButton
            action={cancelMaintenanceAction(request, id)}
            disabledReason={checkPermission('operation:cancel')}
          />
          {waiting.length > 1 && (
            <ContinueButton
              action={continueMaintenanceAction(request, id, waiting)}
              variant="main"
              disabledReason={permissionError}
            >
              Continue with {waiting.length}
            </ContinueButton>
          )}
        </span>
      }
    >
      <Progress progress={progress} isRunning />
      <p className="quiet after">
        By {formatActor(actor)}, <Timestamp at={startedAt} />
        {reason && `: “${reason}”`}.{' '}
        {maintenance && `At most ${plural(maintenance.maxUnavailable, 'node')} at the same time.`}{' '}
        {isPaused
          ? `Paused by ${maintenance?.pausedBy}.`
          : waitReason && `The next node waits: ${waitReason}.`}{' '}
        <Link href={`/activity/${id}`}>All steps</Link>
      </p>
      {cluster && (
        <StalenessProvider clusterId={cluster.id}>
          <MaintenanceCards operationId={id} clusterId={cluster.id} nodes={nodes} />
        </StalenessProvider>
      )}
    </Section>
  );
};
