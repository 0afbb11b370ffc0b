// The last log lines of a service. They are not polled, because each reading is recorded in the audit log.
import type { ReactNode } from 'react';
import { LatestServiceLinesDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { toLogLine } from '../logs/line.ts';
import type { ServiceSummary } from '../services/service-actions.ts';
import { toServicePlace } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { getNameInStack } from '../stacks/state.ts';
import { Button } from '../ui/button.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { Timestamp } from '../ui/time.tsx';

export const LatestLogs = ({ service }: { service: ServiceSummary }): ReactNode => {
  const permissionError = usePermission()('log:read', toServicePlace(service));
  const { data, errors, loading, reload } = useLiveQuery(
    LatestServiceLinesDocument,
    { cluster: service.clusterId, service: service.name },
    { topics: [], pause: permissionError !== null },
  );
  const lines = data?.logs?.lines.map(toLogLine) ?? [];
  const [notice] = data?.logs?.notices ?? [];
  return (
    <Section
      title="Latest logs"
      end={
        <Button disabledReason={permissionError} onClick={reload}>
          Refresh
        </Button>
      }
    >
      {permissionError && <p className="quiet">{permissionError}</p>}
      <ErrorList errors={errors} onRetry={reload} />
      {loading && <Loading what="the logs" />}
      {data?.logs && lines.length === 0 && !notice && <p className="quiet">No log lines.</p>}
      {lines.length > 0 && (
        <ol className="latest-logs">
          {lines.map(({ id, at, task, text, isError }) => (
            <li key={id}>
              <Timestamp at={at} />
              <span className="quiet m" title={task}>
                {getNameInStack({ name: task, stack: service.stack })}
              </span>
              <span className={isError ? 'bad' : undefined}>{text}</span>
            </li>
          ))}
        </ol>
      )}
      {notice && <p className="note">Lines may be missing: {notice.message}</p>}
    </Section>
  );
};
