// Shows a running maintenance: the progress of each node, and buttons to control it.
import { Link } from 'wouter';
import { formatActor } from '../../../shared/activity/describe-record.ts';
import { ActionButton } from '../actions/action-button.tsx';
import { useRequest } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { plural } from '../ui/format.ts';
import { Section } from '../ui/page.tsx';
import { Progress } from '../ui/progress.tsx';
import { State } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { Timestamp } from '../ui/time.tsx';
import {
  cancelMaintenanceAction,
  continueMaintenanceAction,
  pauseMaintenanceAction,
  resumeMaintenanceAction,
  stopWaitingAction,
} from './maintenance-actions.ts';
import {
  describeNodeProgress,
  getNextNodeWaitReason,
  getNodeProgress,
  type MaintenanceOperation,
  type NodeProgress,
} from './node-progress.ts';

export const RunningMaintenance = ({ operation }: { operation: MaintenanceOperation }) => {
  const request = useRequest();
  const checkPermission = usePermission(wholeCluster(operation.cluster?.id));
  const permissionError = checkPermission('maintenance:run');
  const { id, maintenance, cluster, progress, actor, startedAt, reason } = operation;
  const nodes = getNodeProgress(operation);
  const waiting = nodes.filter(({ isWaiting }) => isWaiting);
  const waitReason = getNextNodeWaitReason(operation);
  const isPaused = maintenance?.pausedBy != null;
  const columns: readonly Column<NodeProgress>[] = [
    { title: 'Node', cell: ({ id: node, name }) => <Link href={`/nodes/${node}`}>{name}</Link> },
    {
      title: 'State',
      cell: (node) => {
        const [is, text] = describeNodeProgress(node);
        return (
          <span data-phase={node.phase}>
            <State is={is}>{text}</State>
          </span>
        );
      },
    },
    { title: 'Engine', cell: ({ engine }) => <span className="quiet">{engine}</span>, breakpoint: 'm' },
    {
      title: 'Latest step',
      cell: ({ failure, detail }) => <span className="quiet">{failure ?? detail}</span>,
      breakpoint: 'm',
    },
    {
      title: '',
      cell: (node) =>
        node.phase === 'WORKLOAD' && node.state === 'RUNNING' ? (
          <ActionButton
            action={stopWaitingAction(request, id, node)}
            label={`Stop waiting for the services of ${node.name}`}
            disabledReason={permissionError}
          />
        ) : (
          node.isWaiting && (
            <ActionButton
              action={continueMaintenanceAction(request, id, [node])}
              label={`Continue with ${node.name}`}
              disabledReason={permissionError}
            />
          )
        ),
      isNumber: true,
    },
  ];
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
            <ActionButton
              action={continueMaintenanceAction(request, id, waiting)}
              variant="main"
              disabledReason={permissionError}
            >
              Continue with {waiting.length}
            </ActionButton>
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
      <Table label="Nodes" items={nodes} columns={columns} />
    </Section>
  );
};
