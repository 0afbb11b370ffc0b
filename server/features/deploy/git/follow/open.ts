// Creates what makes stacks follow git. The sync loop starts once the operations exist.
import type { Operations } from '../../../../operations/operations.ts';
import { markSourcesAsRestored } from './after-restore.ts';
import { checkRepositoryChange, toSourcePrincipal } from './rights.ts';
import { createGitSources } from './store.ts';
import { createSyncLoop, type SyncLoopDeps } from './sync-loop.ts';
import { createUnsentFiles } from './unsent-files.ts';

type Deps = Omit<SyncLoopDeps, 'gitSources' | 'unsentFiles' | 'operations'> &
  Parameters<typeof createGitSources>[0] & { wasRestored: boolean };

export const openGitSources = async (deps: Deps) => {
  const gitSources = await createGitSources(deps);
  if (deps.wasRestored) await markSourcesAsRestored(gitSources);
  const unsentFiles = createUnsentFiles(gitSources);
  let operations: Operations | undefined;
  const syncLoop = createSyncLoop({
    ...deps,
    gitSources,
    unsentFiles,
    operations: () => {
      if (!operations) throw new Error('the sync loop has not been started');
      return operations;
    },
  });
  deps.principals.setGitSources((id) => {
    const source = gitSources.get(id);
    return source && toSourcePrincipal(deps, source);
  });
  deps.repositories.addChangeCheck((change) => checkRepositoryChange({ ...deps, gitSources }, change));
  return {
    services: { gitSources, unsentFiles, syncLoop, syncMonitor: syncLoop.monitor },
    start: (started: Operations): void => {
      operations = started;
      syncLoop.start();
    },
    stop: syncLoop.stop,
  };
};
