// Decides which of the things that a rebuild has left to the user are still not done.

import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { isAutolocked } from '../../../swarm/clusters/settings.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import { matchesAllConstraints } from '../../../swarm/tasks/constraints.ts';
import type { VersionStore } from '../../../swarm/versions/store.ts';
import type { Version } from '../../../swarm/versions/version.ts';
import type { GitSources } from '../../deploy/git/follow/store.ts';
import { readStackHistory, type StackHistory } from '../../deploy/stacks/history.ts';
import type { Declarations } from '../../machines/fleet/declarations.ts';
import type { FollowUp, RebuildRecord, RebuildRecords } from './rebuild-records.ts';

export type FollowUpDeps = {
  rebuilds: RebuildRecords;
  clusters: Pick<Clusters, 'find' | 'list'>;
  state: SwarmState;
  versions: Pick<VersionStore, 'list' | 'readContent'>;
  declarations: Pick<Declarations, 'find'>;
  gitSources: Pick<GitSources, 'find'>;
};

export type PlacementFollowUp = Extract<FollowUp, { kind: 'PLACEMENT' }>;

export const diffConstraints = ({
  before,
  after,
}: PlacementFollowUp): { added: string[]; removed: string[] } => ({
  added: after.filter((text) => !before.includes(text)),
  removed: before.filter((text) => !after.includes(text)),
});

/** Other constraints than those of the rebuild also count, such as a label that only the same node has. */
const keepsPlacement = (
  { nodes }: Cluster,
  followUp: PlacementFollowUp,
  constraints: readonly string[],
): boolean => {
  const { added, removed } = diffConstraints(followUp);
  if (
    added.every((text) => constraints.includes(text)) &&
    !removed.some((text) => constraints.includes(text))
  )
    return true;
  const matching = [...nodes.values()].filter((node) => matchesAllConstraints(constraints, node));
  return matching.length > 0 && matching.every((node) => matchesAllConstraints(followUp.after, node));
};

/** Returns the latest deployment or removal since the rebuild began. Only those show what the stack file has. */
const findDeployment = ({ versions }: StackHistory, { startedAt = '' }: RebuildRecord): Version | undefined =>
  versions.find(
    ({ cause, outcome, createdAt }) =>
      (cause === 'DEPLOY' || cause === 'REMOVE') &&
      (outcome === 'SUCCEEDED' || outcome === 'UNVERIFIED') &&
      createdAt.toISOString() > startedAt,
  );

/** Forgetting the lost cluster gives up whatever the user could not end in another way. */
const isDone = async (
  { clusters, state, declarations, gitSources }: FollowUpDeps,
  record: RebuildRecord,
  into: Cluster,
  followUp: FollowUp,
  readHistory: (stack: string) => Promise<StackHistory>,
): Promise<boolean> => {
  const isForgotten = !clusters.find(record.from);
  const service = 'service' in followUp ? state.service(into.id, followUp.service) : null;
  switch (followUp.kind) {
    case 'AUTOLOCK':
      return isForgotten || isAutolocked(into.swarm?.spec);
    case 'FLEET':
      return isForgotten || declarations.find(into.id) !== null;
    case 'SKIPPED':
      return isForgotten || service !== null;
    case 'PAUSED':
      return gitSources.find(into.id, followUp.stack)?.pause?.operationId !== followUp.operationId;
    case 'NOT_CREATED': {
      const { stack } = followUp;
      if (service) return true;
      if (
        isForgotten &&
        (stack === null || !state.services(into.id).some((item) => getStackName(item) === stack))
      )
        return true;
      return stack !== null && findDeployment(await readHistory(stack), record) !== undefined;
    }
    case 'PLACEMENT': {
      if (isForgotten && !(service && keepsPlacement(into, followUp, service.constraints))) return true;
      const history = await readHistory(followUp.stack);
      const content = await history.read(findDeployment(history, record));
      const deployed = content?.services.find(({ name }) => name === followUp.service);
      if (!deployed) return content !== null && service === null;
      return keepsPlacement(into, followUp, deployed.spec.TaskTemplate?.Placement?.Constraints ?? []);
    }
  }
};

/** Until the services of the new cluster have been read, nothing counts as done. */
export const listOpenFollowUps = async (deps: FollowUpDeps, record: RebuildRecord): Promise<FollowUp[]> => {
  const { followUps = [] } = record;
  const into = deps.clusters.find(record.into);
  if (!into || into.dissolvedAt) return [];
  if (deps.state.readAt(into.id).services === null) return followUps;
  const histories = new Map<string, StackHistory>();
  const readHistory = async (stack: string): Promise<StackHistory> => {
    const history = histories.get(stack) ?? (await readStackHistory(deps.versions, into.id, stack));
    histories.set(stack, history);
    return history;
  };
  const open: FollowUp[] = [];
  for (const followUp of followUps)
    if (!(await isDone(deps, record, into, followUp, readHistory))) open.push(followUp);
  return open;
};

/** Deletes what is done, so that a later change, such as the removal of a service, does not bring it back. */
export const pruneFollowUps = async (deps: FollowUpDeps, record: RebuildRecord): Promise<void> => {
  const followUps = await listOpenFollowUps(deps, record);
  const mayReturn = Boolean(record.lostNodeIds?.length && deps.clusters.find(record.into));
  const isObsolete = followUps.length === 0 && !mayReturn && !deps.clusters.find(record.from);
  if (!isObsolete && followUps.length === (record.followUps?.length ?? 0)) return;
  // A record that has changed meanwhile is checked on the next call.
  await deps.rebuilds.update(record.from, (current) =>
    current !== record ? current : isObsolete ? null : { ...record, followUps },
  );
};
