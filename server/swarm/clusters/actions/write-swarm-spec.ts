// Updates the swarm's spec through the UpdateSwarm command.

import { capabilities } from '../../../../protocol/capabilities.ts';
import type { CommandBody } from '../../../../protocol/commands.ts';
import type { ResultOf } from '../../../../protocol/results.ts';
import type { Expectation } from '../../../hosts/agents/expectations.ts';
import type { Run } from '../../../operations/action.ts';
import type { Change } from '../../../platform/events/event.ts';
import { getWritableCluster } from '../find.ts';
import { changeThroughManager } from '../managers/change-through-manager.ts';
import type { ManagerDeps, ObjectDeps } from '../managers/query-manager.ts';
import type { ClusterReader, FreshRead } from '../observe/read.ts';

export type SpecDeps = ObjectDeps & { read: ClusterReader };

type UpdateSwarmBody = Extract<CommandBody, { kind: 'UpdateSwarm' }>;

/** `changes` lists what changed by path (`spec.CAConfig.NodeCertExpiry`), in Docker's units. */
export type SpecUpdateResult = Omit<ResultOf<'UpdateSwarm'>, 'changes'> & { changes: Change[] };

/**
 * Reads the cluster's current state in order to validate a change.
 * @throws Failure from `getWritableCluster` or from the read.
 */
export const readWritableCluster = async (
  { clusters, read }: Pick<SpecDeps, 'clusters' | 'read'>,
  id: string,
): Promise<FreshRead> => {
  getWritableCluster({ clusters }, id);
  return read.fresh(id);
};

/**
 * Sends the update.
 * @returns null if the outcome is unknown and must be determined by observation.
 * @param expectations the changes that the watcher will observe, without the cluster id.
 * @throws Failure from `changeThroughManager`
 */
export const updateSwarmSpec = async (
  deps: ManagerDeps,
  run: Run,
  clusterId: string,
  update: Partial<Omit<UpdateSwarmBody, 'kind'>>,
  expectations: readonly Omit<Expectation, 'clusterId' | 'subjectId'>[],
): Promise<SpecUpdateResult | null> => {
  const { outcome, result } = await changeThroughManager(deps, run, clusterId, {
    step: 'update',
    needs: update.externalCas ? [capabilities.externalCas] : [],
    body: { kind: 'UpdateSwarm', rotateUnlockKey: false, ...update },
    expectations: expectations.map((expected) => ({ ...expected, clusterId, subjectId: clusterId })),
  });
  if (outcome !== 'DONE') return null;
  const changes = result.changes.map((change) => ({
    path: `spec.${change.path}`,
    old: change.old ?? null,
    new: change.new ?? null,
  }));
  return { ...result, changes };
};
