// Deploys stacks from files and from git, stores their versions, and reverts changes.

import type { Operations } from '../../operations/operations.ts';
import { createSeal } from '../../platform/seal.ts';
import type { HashKeys } from '../admin/key-rotation/hash-keys.ts';
import { hashGitInputs } from '../admin/key-rotation/hash-keys.ts';
import type { FeatureDeps, Stop } from '../deps.ts';
import { openGitSources } from './git/follow/open.ts';
import type { CollectSource } from './git/inputs/request.ts';
import type { GitSettings } from './git/repository/repositories.ts';
import { openRepositories } from './git/repository/repositories.ts';
import { watchReleases } from './stacks/releases/watch-releases.ts';
import { createRollbackBudget } from './stacks/rollback/rollback-budget.ts';
import type { ParseStack } from './stacks/source.ts';

export type DeployDeps = FeatureDeps & {
  config: GitSettings & { requestBudgetMib: number };
  hashKeys: HashKeys;
};

export const openDeploy = async (
  deps: DeployDeps & { parseStack: ParseStack; collectSource: CollectSource },
) => {
  const { config, identity, hashKeys, versions, clock } = deps;
  const repositories = await openRepositories({
    ...deps,
    settings: config,
    seal: createSeal(identity.derive('repositories')),
  });
  const following = await openGitSources({
    ...deps,
    repositories,
    seal: { ...createSeal(identity.derive('git sources')), digest: (text) => hashGitInputs(hashKeys, text) },
  });
  const rollbackBudget = createRollbackBudget({
    maxBytes: config.requestBudgetMib * 1_048_576,
    versions,
    clock,
  });
  return {
    services: { repositories, ...following.services, rollbackBudget },
    start: (operations: Operations): Stop => {
      const stopReleases = watchReleases(deps, operations.listOpen);
      following.start(operations);
      repositories.start();
      return () => Promise.all([following.stop(), repositories.stop(), stopReleases()]);
    },
  };
};
