// The last log lines of the task whose crash is behind a problem. They are read with the viewer's permissions, so
// they never become part of the problem, its events or its notifications.
import { TaskExitsDocument } from '../../generated/documents.ts';
import type { ProblemSummary } from '../frame/situation.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { TaskLog } from '../logs/failed-task-logs.tsx';
import { usePermission } from '../session/viewer.tsx';

const crashKinds: readonly ProblemSummary['kind'][] = [
  'CRASH_LOOP',
  'OUT_OF_MEMORY',
  'RESTART_GIVEN_UP',
  'RUN_FAILED',
  'UPDATE_PAUSED',
];
/** A task that ended longer before the problem began has nothing to do with it. */
const maxLeadMs = 60_000;

export const isCrash = ({ kind, nextStep }: ProblemSummary): boolean =>
  crashKinds.includes(kind) || nextStep.view?.kind === 'SERVICE_LOGS';

export const CrashLog = ({
  problem: { kind, clusterId, stack, subject, since },
}: {
  problem: ProblemSummary;
}) => {
  const cluster = clusterId ?? '';
  const pause = usePermission()('log:read', { cluster, stack }) !== null;
  // Each read of a log is audited, so this does not follow the restarts of a crash loop.
  const { data } = useLiveQuery(TaskExitsDocument, { cluster, id: subject.id }, { topics: [], pause });
  const [task] = (data?.service?.tasks ?? [])
    .filter(({ state }) => state === 'FAILED' || (state === 'COMPLETE' && kind === 'CRASH_LOOP'))
    .filter(
      ({ exitCode, updatedAt }) =>
        exitCode !== null && Date.parse(updatedAt) >= Date.parse(since) - maxLeadMs,
    )
    .sort((a, b) => Date.parse(b.updatedAt) - Date.parse(a.updatedAt));
  return task && !pause ? <TaskLog cluster={cluster} task={{ ...task, serviceName: subject.name }} /> : null;
};
