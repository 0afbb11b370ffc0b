// Executes the commands that read a cluster through a manager, and the rotation of a join token.

import { createHash } from 'node:crypto';
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine } from '../engine/engine.ts';
import { type EngineSwarm, isAutolocked, writeSwarm } from '../engine/write-swarm.ts';
import { afterWrite, CommandFailure } from './failure.ts';

/** Reads GET /swarm and GET /nodes. The join tokens and the unlock key are returned only as digests. */
export async function readCluster(engine: Engine, { managersOnly = false } = {}) {
  const [[{ JoinTokens: tokens, ...swarm }, unlockKeyDigest], nodes] = await Promise.all([
    readSwarmAndKeyDigest(engine),
    managersOnly ? engine.managers() : engine.nodes(),
  ]);
  return {
    swarm,
    nodes,
    joinTokenDigests: { worker: sha256Hex(tokens.Worker), manager: sha256Hex(tokens.Manager) },
    unlockKeyDigest,
  };
}

/**
 * Reads GET /swarm and then, if autolock is on, the digest of the unlock key. The reads are sequential to
 * keep the key consistent with the spec.
 */
async function readSwarmAndKeyDigest(engine: Engine) {
  const swarm = await engine.swarm();
  return [swarm, isAutolocked(swarm.Spec) ? await readUnlockKeyDigest(engine) : null] as const;
}

/**
 * Returns the SHA-256 (hex) of the unlock key, or null if autolock is off. The key is 32 random bytes, so the
 * digest identifies it without revealing it.
 */
export async function readUnlockKeyDigest(engine: Engine): Promise<string | null> {
  const { UnlockKey: key } = await engine.unlockKey();
  return key ? sha256Hex(key) : null;
}

/** The join token of a role and this manager's address, as `docker swarm join-token` prints them. */
export async function readJoinToken(
  engine: Engine,
  body: CommandBodyOf<'ReadJoinToken'>,
): Promise<ResultOf<'ReadJoinToken'>> {
  const [swarm, info] = await Promise.all([engine.swarm(), engine.info()]);
  const self = await engine.node(info.Swarm.NodeID ?? '');
  const address = self.ManagerStatus?.Addr;
  if (!address) throw new CommandFailure('FAILED', 'NOT_IN_RAFT_YET', 'this manager has no address yet');
  return { token: getJoinToken(swarm, body.role), address };
}

/** GET /swarm/unlockkey. */
export async function readUnlockKey(engine: Engine): Promise<ResultOf<'ReadUnlockKey'>> {
  return { unlockKey: (await engine.unlockKey()).UnlockKey ?? '' };
}

/** Writes the unchanged spec with the rotation flag, and returns the digest of the new token. */
export async function rotateJoinToken(
  engine: Engine,
  { role }: CommandBodyOf<'RotateJoinToken'>,
): Promise<ResultOf<'RotateJoinToken'>> {
  const rotate: Record<string, string> =
    role === 'worker' ? { rotateWorkerToken: 'true' } : { rotateManagerToken: 'true' };
  let before = '';
  await writeSwarm(engine, (swarm) => {
    before = getJoinToken(swarm, role);
    return { spec: swarm.Spec, rotate };
  });
  return await afterWrite(async () => {
    const after = getJoinToken(await engine.swarm(), role);
    // An accepted rotation that changed nothing must not count as success, because the old token may be
    // compromised.
    if (after === before)
      throw new CommandFailure(
        'UNKNOWN',
        'ENGINE_BAD_ANSWER',
        'the engine accepted the rotation, but still shows the old token',
      );
    return { digest: sha256Hex(after) };
  });
}

function getJoinToken({ JoinTokens }: EngineSwarm, role: 'worker' | 'manager'): string {
  return role === 'worker' ? JoinTokens.Worker : JoinTokens.Manager;
}

function sha256Hex(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
