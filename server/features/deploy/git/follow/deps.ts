// The dependencies of the actions for stacks that follow git.
import type { Operations } from '../../../../operations/operations.ts';
import type { DeployedCommit } from '../../../../swarm/versions/version.ts';
import type { StacksDeps } from '../../stacks/plan/checks.ts';
import type { CollectSource } from '../inputs/request.ts';
import type { Repositories } from '../repository/repository.ts';
import type { RightsDeps } from './rights.ts';
import type { GitSources } from './store.ts';
import type { UnsentFiles } from './unsent-files.ts';

export type FollowDeps = StacksDeps &
  RightsDeps & {
    gitSources: GitSources;
    repositories: Repositories;
    unsentFiles: UnsentFiles;
    collectSource: CollectSource;
    syncLoop: { refresh(repositoryId: string): void };
    syncMonitor: { getLastChange(id: string): DeployedCommit | null };
    operations: () => Operations;
  };
