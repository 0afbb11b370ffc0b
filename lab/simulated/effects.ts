// The simulation's journal. It records every change that took effect and the engine that made it, regardless
// of what the client received.
import type { Effect, QuorumEffect } from './effect.ts';
import { type Cluster, canReach, type Engine, type SwarmNode, type World } from './model.ts';
import { isReachable } from './nodes.ts';
import { findMemberEngine, hasMajority } from './quorum.ts';

const maxEffects = 200_000;

/** Appends an effect to the journal. */
export const recordEffect = (world: World, effect: Omit<Effect, 'seq' | 'at'>): void => {
  world.effects.push({
    seq: (world.effects.at(-1)?.seq ?? 0) + 1,
    at: world.clock.now().getTime(),
    ...effect,
  });
  if (world.effects.length > maxEffects) world.effects.shift();
};

/** Records the differences between a node's previous and current spec. */
export const recordSpecChanges = (
  world: World,
  engine: Engine,
  cluster: Cluster,
  old: SwarmNode['spec'],
  node: SwarmNode,
): void => {
  const source = { through: engine.hostname, cluster: cluster.id, subject: node.id };
  if (old.Role !== node.spec.Role)
    recordEffect(world, { ...source, path: 'role', old: old.Role, new: node.spec.Role });
  if (old.Availability !== node.spec.Availability)
    recordEffect(world, {
      ...source,
      path: 'availability',
      old: old.Availability,
      new: node.spec.Availability,
    });
  for (const key of new Set([...Object.keys(old.Labels), ...Object.keys(node.spec.Labels)])) {
    const [before, after] = [old.Labels[key] ?? null, node.spec.Labels[key] ?? null];
    if (before !== after) recordEffect(world, { ...source, path: `labels.${key}`, old: before, new: after });
  }
};

/** Checks whether more than half of the raft members can currently reach each other. */
const isQuorate = (world: World, cluster: Cluster): boolean =>
  [...cluster.members].some((id) => {
    const engine = findMemberEngine(world, cluster, id);
    return engine !== undefined && canReach(engine, engine) && hasMajority(world, cluster, engine);
  });

/** Applies a change and returns its effect on the quorum. */
export const trackQuorum = (world: World, cluster: Cluster, change: () => void): QuorumEffect => {
  const before = isQuorate(world, cluster);
  change();
  const reachable = [...cluster.members].filter((id) => isReachable(world, cluster, id)).length;
  return { before, after: isQuorate(world, cluster), reportedAfter: reachable * 2 > cluster.members.size };
};

/** Adds or removes a raft member and records the effect on the quorum. */
export const changeRaftMembership = (
  world: World,
  cluster: Cluster,
  nodeId: string,
  change: 'enter' | 'leave',
): void => {
  const quorum = trackQuorum(world, cluster, () => {
    if (change === 'enter') cluster.members.add(nodeId);
    else cluster.members.delete(nodeId);
  });
  recordEffect(world, {
    through: null,
    cluster: cluster.id,
    subject: nodeId,
    path: 'raft',
    old: change === 'leave',
    new: change === 'enter',
    quorum,
  });
};
