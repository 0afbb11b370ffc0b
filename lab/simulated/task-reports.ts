// Separates a task's container from what the managers know of it. A node starts, stops and reports its tasks only
// while it has a session with the leader.
import { type Cluster, findNodeEngine, type Task, type World } from './model.ts';
import { POLL_MS } from './postpone.ts';
import { canReachLeader } from './quorum.ts';

export const hasRunningContainer = ({ startedAt, finishedAt }: Task): boolean =>
  startedAt !== undefined && finishedAt === undefined;

export const hasSession = (world: World, cluster: Cluster, { nodeId = '' }: Task): boolean => {
  const engine = findNodeEngine(world, cluster, nodeId);
  return (
    engine?.membership?.state === 'active' &&
    cluster.nodes.get(nodeId)?.state === 'ready' &&
    canReachLeader(world, cluster, engine)
  );
};

/** Runs `action` as soon as `isDue` holds, which may be at once. */
export const runWhen = (world: World, isDue: () => boolean, action: () => void): void => {
  if (isDue()) action();
  else world.clock.after(POLL_MS, () => runWhen(world, isDue, action));
};
