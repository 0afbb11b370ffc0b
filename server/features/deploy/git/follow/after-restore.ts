// A restored database does not know which commits were rolled back, or which stacks were paused, after its backup.
// Files that it has not deployed therefore wait for a user.
import { Failure, toFailureInfo } from '../../../../platform/failure.ts';
import { toFollowCommand, waitForUser } from './blockers.ts';
import type { AttemptIssue } from './outcome.ts';
import type { RightsDeps } from './rights.ts';
import { dropRequest, type GitSource } from './source.ts';
import type { GitSources } from './store.ts';

export const markSourcesAsRestored = (gitSources: GitSources): Promise<void> => {
  const failure = toFailureInfo(new Failure('RESTORED', 'the server was restored before this sync began'));
  return gitSources.save(() =>
    gitSources.list().map((source) => ({
      ...source,
      status: { ...source.status, ...dropRequest(source.status, failure), isRestored: true },
    })),
  );
};

export const findUnconfirmedRestore = (deps: RightsDeps, source: GitSource): AttemptIssue | null =>
  source.status.isRestored && !source.status.request?.isPending
    ? waitForUser(
        `the server was restored, and ${source.stack} may have been paused or rolled back after the backup`,
        'review the commit, then confirm',
        toFollowCommand(deps, source),
      )
    : null;
