// Shows a node's maintenance on its page: what to do next, and afterwards how it ended.

import { useRef } from 'react';
import { OperationProgressDocument } from '../../generated/documents.ts';
import type { Action } from '../actions/action.ts';
import { ActionButton } from '../actions/action-button.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { LinkButton } from '../ui/button.tsx';
import { labelMessage } from '../ui/label-message.ts';
import { Banner } from '../ui/notice.tsx';
import { ContinueButton } from './continue-button.tsx';
import {
  cancelMaintenanceAction,
  continueMaintenanceAction,
  stopWaitingAction,
} from './maintenance-actions.ts';
import { describeNodeProgress, type NodeMaintenance, type NodeProgress } from './node-progress.ts';

const formatInstructions = ({ skipsDrain, causesOutage }: NodeProgress): string =>
  [
    'Update or restart the machine now, then choose Continue.',
    skipsDrain && 'It is not drained, so its tasks run until Docker stops.',
    causesOutage && 'While it is down, the swarm has no quorum and this page shows the last known state.',
  ]
    .filter(Boolean)
    .join(' ');

const ProgressBanner = ({ operation: { id, targets, cluster }, node }: NodeMaintenance) => {
  const request = useRequest();
  const checkPermission = usePermission(wholeCluster(cluster?.id));
  const renderButton = (action: Action) => (
    <ActionButton action={action} disabledReason={checkPermission(action.permission)} />
  );
  const [, stateText] = describeNodeProgress(node);
  return (
    <Banner
      is={node.isWaiting ? 'warn' : 'busy'}
      title={node.isWaiting ? `${node.name} is ready for maintenance` : `Maintenance: ${stateText}`}
      actions={
        <>
          {targets.length === 1 ? (
            renderButton(cancelMaintenanceAction(request, id))
          ) : (
            <LinkButton href="/nodes/maintenance">Open maintenance</LinkButton>
          )}
          {node.phase === 'WORKLOAD' && renderButton(stopWaitingAction(request, id, node))}
          {node.isWaiting && (
            <ContinueButton
              action={continueMaintenanceAction(request, id, [node])}
              variant="main"
              disabledReason={checkPermission('maintenance:run')}
            />
          )}
        </>
      }
    >
      {node.isWaiting ? formatInstructions(node) : node.detail}
    </Banner>
  );
};

const OutcomeBanner = ({ operation: { id, warnings: earlierWarnings }, node }: NodeMaintenance) => {
  const operation = useLiveQuery(OperationProgressDocument, { id }, { topics: ['operation'] }).data
    ?.operation;
  const target = operation?.targets.find((item) => item.id === node.id);
  if (!operation || !target) return null;
  const details = <LinkButton href={`/activity/${id}`}>All steps</LinkButton>;
  if (target.state === 'SUCCEEDED') {
    const warnings = operation.warnings.slice(earlierWarnings.length);
    return (
      <Banner
        is={warnings.length > 0 ? 'warn' : 'off'}
        title={`The maintenance of ${node.name} is done`}
        actions={details}
      >
        {warnings.map(({ message }) => labelMessage('Warning', message)).join(' ')}
      </Banner>
    );
  }
  const failure = target.failure ?? operation.failure;
  return (
    <Banner
      is={operation.state === 'CANCELLED' ? 'off' : 'bad'}
      title={`The maintenance of ${node.name} did not finish`}
      actions={details}
    >
      {failure && labelMessage('Cause', failure.title)}
    </Banner>
  );
};

export const NodeMaintenanceBanner = ({ maintenance }: { maintenance: NodeMaintenance | null }) => {
  /** The maintenance as it was when it began, so that the outcome shows only the warnings that came later. */
  const initial = useRef(maintenance);
  if (!maintenance) return initial.current && <OutcomeBanner {...initial.current} />;
  if (
    initial.current?.operation.id !== maintenance.operation.id ||
    initial.current.operation.state === 'QUEUED'
  )
    initial.current = maintenance;
  return <ProgressBanner {...maintenance} />;
};
