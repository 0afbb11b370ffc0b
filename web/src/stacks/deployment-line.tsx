// Says in one line when a stack was deployed, and by whom or from which commit.
import type { ReactNode } from 'react';
import { describeAutomaticRollback } from '../../../shared/failed-deployment.ts';
import { shortenCommitId } from '../../../shared/git-wording.ts';
import type { DeploymentPartsFragment } from '../../generated/documents.ts';
import { TimeSpan } from '../ui/time.tsx';

const outcomeLabels: Readonly<Record<string, readonly [className: string, text: string]>> = {
  IN_PROGRESS: ['busy', 'in progress'],
  FAILED: ['bad', 'failed'],
  CANCELLED: ['warn', 'cancelled'],
};

export const DeploymentLine = ({
  version: { cause, outcome, actor, commit, createdAt },
  latest,
}: {
  version: DeploymentPartsFragment;
  /** The newest version of the stack, if `version` is its failed deployment. */
  latest?: DeploymentPartsFragment | undefined;
}): ReactNode => {
  const label = outcomeLabels[outcome];
  const rollback = latest && describeAutomaticRollback(latest);
  return (
    <span className="quiet long">
      {cause === 'ROLLBACK' && 'rolled back '}
      <TimeSpan at={createdAt} /> ago{' '}
      {commit && actor.kind === 'GIT_SOURCE' ? (
        <>
          {cause === 'ROLLBACK' ? 'to' : 'from'}{' '}
          <code title={commit.subject}>{shortenCommitId(commit.id)}</code>
        </>
      ) : (
        `by ${actor.name}`
      )}
      {label && (
        <>
          , <span className={label[0]}>{label[1]}</span>
        </>
      )}
      {rollback && `; ${rollback}`}
    </span>
  );
};
