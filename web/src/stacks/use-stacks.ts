// Loads the stacks of a cluster, with their services, git sources and last deployments.
import { useMemo } from 'react';
import { LatestDeploymentsDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { useServices } from '../services/use-services.ts';
import type { Column } from '../ui/columns.ts';
import { groupIntoStacks, type StackRow, stackColumns, stackColumnsWithGit } from './columns.tsx';
import { useGitSources } from './git/sources.ts';
import { useRolledBackUpdates } from './use-rolled-back-updates.ts';

export type StackList = ReturnType<typeof useServices> & {
  rows: readonly StackRow[];
  columns: readonly Column<StackRow>[];
};

/** @param cluster undefined while the cluster is still loading. */
export const useStacks = (cluster: string | undefined): StackList => {
  const list = useServices(cluster);
  const { sources } = useGitSources(cluster);
  const { data } = useLiveQuery(
    LatestDeploymentsDocument,
    { cluster: cluster ?? '' },
    { topics: ['audit'], pollSeconds: 30, pause: !list.services?.some(({ stack }) => stack !== null) },
  );
  const rolledBack = useRolledBackUpdates(cluster ?? '', list.services ?? []);
  const rows = useMemo(() => {
    // The time of any other version says when Skep saved it, not when the stack was deployed.
    const deployments = new Map(
      data?.stacks
        ?.filter(({ latestVersion }) => ['DEPLOY', 'ROLLBACK'].includes(latestVersion?.cause ?? ''))
        .map((stack) => [stack.name, stack]),
    );
    const stacks = cluster && list.services ? groupIntoStacks(cluster, list.services, sources) : [];
    return stacks.map((row) => {
      const { latestVersion = null, failedDeployment = null } = deployments.get(row.id) ?? {};
      return {
        ...row,
        deployment: latestVersion,
        failedDeployment,
        rolledBackAt: rolledBack.get(row.id)?.[0]?.at,
      };
    });
  }, [cluster, list.services, sources, data, rolledBack]);
  return { ...list, rows, columns: sources.length > 0 ? stackColumnsWithGit : stackColumns };
};
