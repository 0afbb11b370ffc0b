// Shows the operation that is running on a resource, with its progress and a button to stop it.

import { formatActor } from '../../../shared/activity/describe-record.ts';
import { describeAction } from '../../../shared/activity/verbs.ts';
import { RunningDocument, type RunningOperationPartsFragment } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { LinkButton } from '../ui/button.tsx';
import { capitalize } from '../ui/format.ts';
import { Banner } from '../ui/notice.tsx';
import { formatProgress, Progress } from '../ui/progress.tsx';
import { StopButton } from './stop.tsx';

type Target = RunningOperationPartsFragment['targets'][number];

/**
 * @param matchesTarget selects the resource that the page shows.
 * @returns the operation, null if there is none, or undefined while loading.
 */
export const useActiveOperation = (
  cluster: string,
  matchesTarget: (target: Target) => boolean,
): RunningOperationPartsFragment | null | undefined => {
  const { data, loading } = useLiveQuery(RunningDocument, { cluster }, { topics: ['operation'] });
  const found = data?.operations.edges.find(({ node }) => node.targets.some(matchesTarget));
  return found?.node ?? (loading ? undefined : null);
};

export const formatStartedBy = ({ actor, reason }: RunningOperationPartsFragment): string =>
  `Started by ${formatActor(actor)}${reason ? `: “${reason}”` : '.'}`;

export const ActiveOperationBanner = ({ operation }: { operation: RunningOperationPartsFragment }) => {
  const { id, action, targets, progress } = operation;
  const summary = capitalize(describeAction(action, targets, 'doing'));
  return (
    <Banner
      title={progress ? `${summary}: ${formatProgress(progress)}` : summary}
      actions={
        <>
          <LinkButton href={`/activity/${id}`}>Details</LinkButton>
          <StopButton operation={operation} />
        </>
      }
      below={<Progress progress={progress} isRunning />}
    >
      {formatStartedBy(operation)}
    </Banner>
  );
};
