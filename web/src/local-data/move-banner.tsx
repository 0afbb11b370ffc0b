// The banner of a running move. It names the step, because the bytes count twice: for the copy and for its check.
import { describeAction } from '../../../shared/activity/verbs.ts';
import { OperationProgressDocument, type RunningOperationPartsFragment } from '../../generated/documents.ts';
import { formatStartedBy } from '../activity/in-progress.tsx';
import { formatStepName } from '../activity/step-names.ts';
import { StopButton } from '../activity/stop.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { LinkButton } from '../ui/button.tsx';
import { capitalize } from '../ui/format.ts';
import { Banner } from '../ui/notice.tsx';
import { Progress } from '../ui/progress.tsx';

export const MoveBanner = ({ operation }: { operation: RunningOperationPartsFragment }) => {
  const { id, action, targets, progress } = operation;
  const { data } = useLiveQuery(OperationProgressDocument, { id }, { topics: ['operation'] });
  const step = data?.operation?.steps.findLast(({ state }) => state === 'RUNNING');
  return (
    <Banner
      title={capitalize(describeAction(action, targets, 'doing'))}
      actions={
        <>
          <LinkButton href={`/activity/${id}`}>Details</LinkButton>
          <StopButton operation={operation} />
        </>
      }
      below={<Progress progress={progress} isRunning />}
    >
      {step && `${capitalize(step.waitReason ?? formatStepName(step.name))}. `}
      {formatStartedBy(operation)}
    </Banner>
  );
};
