// Hides the details of a failed fetch from a caller who sees only some stacks, and so not the repository.
import { wholeCluster } from '../../../../../shared/grants.ts';
import type { Actor } from '../../../../audit/actor.ts';
import { withoutFetchDetails } from '../repository/fetch-error.ts';
import type { RightsDeps } from './rights.ts';

/** Returns a handler for `catch` that throws what the caller may see. */
export const rethrowVisibleError =
  (
    { principals, repositories }: Pick<RightsDeps, 'principals' | 'repositories'>,
    caller: Actor,
    repositoryId: string,
  ) =>
  (error: unknown): never => {
    const repository = repositories.get(repositoryId);
    const maySee =
      repository && principals.authorize(caller, 'cluster:read', wholeCluster(repository.clusterId));
    throw maySee ? error : withoutFetchDetails(error, repository?.name ?? repositoryId);
  };
