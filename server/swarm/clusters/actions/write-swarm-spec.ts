// Writing the swarm's own spec: the command UpdateSwarm.

import type { CommandBody } from '../../../../protocol/commands.ts';
import type { ResultOf } from '../../../../protocol/results.ts';
import type { Expectation } from '../../../hosts/agents/commands.ts';
import type { Run } from '../../../operations/action.ts';
import type { Change } from '../../../platform/events/event.ts';
import { clusterNow } from '../find.ts';
import { changeThroughManager } from '../managers/change-through-manager.ts';
import type { ManagerDeps, ObjectDeps } from '../managers/query-manager.ts';
import type { FreshRead, ReadCluster } from '../observe/read.ts';

export type SpecDeps = ObjectDeps & { read: ReadCluster };

type Body = Extract<CommandBody, { kind: 'UpdateSwarm' }>;

/** What was changed, by path (`spec.CAConfig.NodeCertExpiry`), in Docker's units. */
export type SpecAnswer = Omit<ResultOf<'UpdateSwarm'>, 'changes'> & { changes: Change[] };

/** As it is now, to judge a change of it. @throws Failure of `clusterNow`, and what a read throws. */
export const readToChange = async (
  { clusters, read }: Pick<SpecDeps, 'clusters' | 'read'>,
  id: string,
): Promise<FreshRead> => {
  clusterNow({ clusters }, id);
  return read.fresh(id);
};

/**
 * Sends it. @returns null: whether it took effect is not known, observation must tell.
 * @param expectations without their cluster: what the watcher will see of it.
 * @throws Failure as `changeThroughManager`
 */
export const sendSpec = async (
  deps: ManagerDeps,
  run: Run,
  clusterId: string,
  wanted: Partial<Omit<Body, 'kind'>>,
  expectations: readonly Omit<Expectation, 'clusterId' | 'subjectId'>[],
): Promise<SpecAnswer | null> => {
  const { outcome, result } = await changeThroughManager(deps, run, clusterId, {
    step: 'update',
    // Earlier agents would leave it out.
    needs: wanted.externalCas ? ['ReplaceService'] : [],
    body: { kind: 'UpdateSwarm', rotateUnlockKey: false, ...wanted },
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
