// Reads what an engine has learned by gossip: its peers, and the tasks on its overlay networks.
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine } from '../engine/engine.ts';
import { findIngressId, readGossipPeers } from '../observe/overlay.ts';
import { CommandFailure } from './failure.ts';

/** Returns null if the network is not active on this engine, or cannot be read. */
async function readTaskIds(engine: Engine, networkId: string): Promise<string[] | null> {
  try {
    const { Peers, Services } = await engine.overlayPeers(networkId, true);
    if (!Peers?.length) return null;
    // The name of a task's container ends in the id of the task.
    return Object.values(Services ?? {}).flatMap(({ Tasks }) =>
      (Tasks ?? []).flatMap(({ Name }) => Name?.split('.').at(-1) ?? []),
    );
  } catch (error) {
    if (error instanceof CommandFailure) return null;
    throw error;
  }
}

export async function readOverlayState(
  engine: Engine,
  { networks }: CommandBodyOf<'ReadOverlayState'>,
): Promise<ResultOf<'ReadOverlayState'>> {
  const ingressId = await findIngressId(engine);
  const peers = ingressId === undefined ? [] : await readGossipPeers(engine, ingressId);
  const taskIds: (string[] | null)[] = [];
  for (const id of networks) taskIds.push(await readTaskIds(engine, id));
  return { peers, taskIds };
}
