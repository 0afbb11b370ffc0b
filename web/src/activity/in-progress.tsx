// What is done to a thing right now, how far it is, and how to stop it.
import { RunningDocument, type RunningOperationPartsFragment } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { LinkButton } from '../ui/button.tsx';
import { Strip } from '../ui/notice.tsx';
import { Progress } from '../ui/progress.tsx';
import { actorName } from './sentence.ts';
import { StopButton } from './stop.tsx';
import { actionText, capital } from './verbs.ts';

type Target = RunningOperationPartsFragment['targets'][number];

/** @param isMeant whether it is what the page shows @returns null: nothing is done to it; undefined: not known yet */
export const useRunning = (
  cluster: string,
  isMeant: (target: Target) => boolean,
): RunningOperationPartsFragment | null | undefined => {
  const { data, loading } = useLiveQuery(RunningDocument, { cluster }, { topics: ['operation'] });
  const found = data?.operations.edges.find(({ node }) => node.targets.some(isMeant));
  return found?.node ?? (loading ? undefined : null);
};

export const startedBy = ({ actor, reason }: RunningOperationPartsFragment): string =>
  `Started by ${actorName(actor)}${reason ? `: “${reason}”` : '.'}`;

export const InProgress = ({ operation }: { operation: RunningOperationPartsFragment }) => {
  const { id, action, targets, progress } = operation;
  const what = capital(actionText(action, targets, 'doing'));
  return (
    <Strip
      title={progress ? `${what}: ${progress.done} of ${progress.total} ${progress.unit}` : what}
      actions={
        <>
          <LinkButton href={`/activity/${id}`}>Details</LinkButton>
          <StopButton operation={operation} />
        </>
      }
      below={<Progress progress={progress} isOpen />}
    >
      {startedBy(operation)}
    </Strip>
  );
};
