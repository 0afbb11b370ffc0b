// Keeps a failed deployment visible on the page of its stack, with its cause, its log lines and its file.

import type { ReactNode } from 'react';
import {
  describeFailedDeployment,
  describeLateFailure,
  describeRolledBackUpdates,
  findFailedDeployment,
} from '../../../shared/failed-deployment.ts';
import { DeploymentFailureDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { FailedTaskLogs } from '../logs/failed-task-logs.tsx';
import { usePermission } from '../session/viewer.tsx';
import { LinkButton } from '../ui/button.tsx';
import { Banner } from '../ui/notice.tsx';
import { ServerText } from '../ui/server-text.tsx';
import { getEditorPath, type ListedService } from './state.ts';
import { useRolledBackUpdates } from './use-rolled-back-updates.ts';
import { useStackVersions } from './use-versions.ts';

/** @param hasProblems whether the page lists problems, which already show the cause and the log lines. */
export const FailedDeploymentBanner = ({
  place,
  services = [],
  hasProblems,
}: {
  place: { cluster: string; stack: string };
  services?: readonly ListedService[];
  hasProblems: boolean;
}): ReactNode => {
  const { cluster, stack } = place;
  const checkPermission = usePermission(place);
  const { versions } = useStackVersions(cluster, stack, { pollSeconds: 15 });
  const [latest] = versions;
  const failed = findFailedDeployment(versions);
  const isRestored = latest?.outcome === 'SUCCEEDED';
  const hasDetails = isRestored || !hasProblems;
  const { data } = useLiveQuery(
    DeploymentFailureDocument,
    { id: failed?.operationId ?? '' },
    { topics: [], pause: !failed || checkPermission('operation:read') !== null },
  );
  const rolledBack = useRolledBackUpdates(cluster, services).get(stack) ?? [];
  if (!failed || !latest) {
    const [first] = rolledBack;
    return (
      first && (
        <Banner
          is="warn"
          title={describeRolledBackUpdates(rolledBack)}
          actions={
            <LinkButton href={`/services/${cluster}/${encodeURIComponent(first.serviceName)}`}>
              View tasks
            </LinkButton>
          }
        >
          {first.cause && <ServerText label="Cause" text={first.cause} />}
        </Banner>
      )
    );
  }
  const cause = data?.operation?.targets.find(({ state }) => state === 'FAILED')?.failure?.message;
  const isLate = latest === failed && rolledBack.length === 0 && data?.operation?.state === 'SUCCEEDED';
  return (
    <Banner
      is={isRestored ? 'warn' : 'bad'}
      title={isLate ? describeLateFailure(failed) : describeFailedDeployment(failed, latest, rolledBack)}
      actions={
        <LinkButton
          href={getEditorPath(cluster, stack, failed.number)}
          disabledReason={checkPermission('service:write')}
        >
          Edit the failed file
        </LinkButton>
      }
      below={
        hasDetails && (
          <div className="strip-details">
            <FailedTaskLogs operationId={failed.operationId} place={place} />
          </div>
        )
      }
    >
      {hasDetails && cause && <ServerText label="Cause" text={cause} />}
    </Banner>
  );
};
