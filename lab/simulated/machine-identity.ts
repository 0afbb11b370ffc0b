// Simulates changes to the identity of a machine: a blank disk, a copied swarm state and a new hostname.
import { randomUUID } from 'node:crypto';
import { createDisk } from './disk-routes.ts';
import { updateNodeHostname } from './liveness.ts';
import { handleMembershipEnd } from './machine.ts';
import type { Engine, World } from './model.ts';

/** swarmkit's agent compares its node's description every 20 seconds, so this is the average delay. */
const DESCRIPTION_UPDATE_MS = 10_000;

const eraseSwarmState = (world: World, engine: Engine): void => {
  const { membership } = engine;
  engine.pendingJoin?.stop();
  engine.membership = undefined;
  engine.startError = '';
  if (membership) handleMembershipEnd(world, membership);
};

/** Gives a stopped engine a blank disk, and a network cable that is plugged in. */
export const eraseDisk = (world: World, engine: Engine): void => {
  eraseSwarmState(world, engine);
  engine.id = randomUUID();
  engine.cable = 'in';
  engine.daemonSetting = undefined;
  engine.containers.clear();
  Object.assign(engine.disk, createDisk());
};

/** Overwrites the swarm state of a stopped engine with that of the engine with this index. */
export const copySwarmState = (world: World, engine: Engine, originalIndex: number): void => {
  const original = [...world.engines].find(({ index }) => index === originalIndex);
  if (!original || original === engine) throw new Error(`${engine.hostname} needs another host to copy`);
  eraseSwarmState(world, engine);
  if (!original.membership) return;
  const { nodeId, role, cluster } = original.membership;
  const isLeaderlessCopy = role === 'manager' && cluster.members.size > 1;
  engine.membership = { ...original.membership, isLeaderlessCopy };
  if (isLeaderlessCopy) return;
  world.enginesByNodeId.set(nodeId, [...(world.enginesByNodeId.get(nodeId) ?? []), engine]);
};

export const renameEngine = (world: World, engine: Engine, hostname: string): void => {
  engine.hostname = hostname;
  world.clock.after(DESCRIPTION_UPDATE_MS, () => {
    const { membership } = engine;
    const node = membership?.cluster.nodes.get(membership.nodeId);
    if (membership && node) updateNodeHostname(world, membership.cluster, node);
  });
};
