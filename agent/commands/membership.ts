// Executes the commands that change this host's swarm membership: init, join, leave, recover and unlock.

import { setTimeout as delay } from 'node:timers/promises';
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine } from '../engine/engine.ts';
import type { EngineInfo } from '../engine/engine-schemas.ts';
import { afterWrite, CommandFailure, hasCode } from './failure.ts';
import { stopTaskContainers } from './task-containers.ts';

const settleIntervalMs = 100;
const settleAttempts = 100;

/** POST /swarm/init. Returns the ids of the new node and cluster once /info shows both. */
export async function initSwarm(
  engine: Engine,
  body: CommandBodyOf<'InitSwarm'>,
): Promise<ResultOf<'InitSwarm'>> {
  await requireNoSwarm(engine);
  const nodeId = await engine.initSwarm({
    ListenAddr: body.listenAddr,
    AdvertiseAddr: body.advertiseAddr,
    DataPathAddr: body.dataPathAddr ?? undefined,
    DataPathPort: body.dataPathPort ?? undefined,
    DefaultAddrPool: body.defaultAddrPool ?? undefined,
    SubnetSize: body.subnetSize ?? undefined,
    ForceNewCluster: false,
    Spec: { EncryptionConfig: { AutoLockManagers: body.autolock } },
  });
  const clusterId = await pollInfo(engine, (info) => info.Swarm.Cluster?.ID);
  return { nodeId, clusterId };
}

/** POST /swarm/join. The response has no node id, so it is read from /info. */
export async function joinSwarm(
  engine: Engine,
  body: CommandBodyOf<'JoinSwarm'>,
): Promise<ResultOf<'JoinSwarm'>> {
  await requireNoSwarm(engine);
  await engine.joinSwarm({
    ListenAddr: body.listenAddr,
    AdvertiseAddr: body.advertiseAddr ?? undefined,
    DataPathAddr: body.dataPathAddr ?? undefined,
    RemoteAddrs: body.remoteAddrs,
    JoinToken: body.token,
    Availability: body.availability,
  });
  return { nodeId: await pollInfo(engine, (info) => info.Swarm.NodeID) };
}

/**
 * POST /swarm/leave, only if the host is the named node. For a pending or locked host, the node id is empty.
 */
export async function leaveSwarm(
  engine: Engine,
  body: CommandBodyOf<'LeaveSwarm'>,
): Promise<ResultOf<'LeaveSwarm'>> {
  if (body.stopTasks) {
    await requireNoSwarm(engine);
    await stopTaskContainers(engine, body.stopTasks);
    return { left: true };
  }
  const { Swarm: swarm } = await engine.info();
  if (swarm.LocalNodeState === 'inactive') return { left: true };
  if ((swarm.NodeID ?? '') !== body.nodeId) {
    throw new CommandFailure(
      'REFUSED',
      'NOT_IN_SWARM',
      `the host is node '${swarm.NodeID ?? ''}', not '${body.nodeId}'`,
    );
  }
  try {
    await engine.leaveSwarm(body.force);
  } catch (error) {
    if (!hasCode(error, 'NOT_IN_SWARM')) throw error;
  }
  return { left: true };
}

/**
 * POST /swarm/init with ForceNewCluster: this manager continues alone, with the swarm's id, tokens and
 * labels. The engine would do that to a healthy swarm too, so the command is refused if it sees a leader. The
 * engine stops its node before it checks the addresses, so they are always passed.
 * https://docs.docker.com/engine/swarm/admin_guide/#recover-from-losing-the-quorum
 */
export async function recoverSwarm(
  engine: Engine,
  body: CommandBodyOf<'RecoverSwarm'>,
): Promise<ResultOf<'RecoverSwarm'>> {
  const { Swarm: swarm } = await engine.info();
  if (swarm.NodeID !== body.nodeId) {
    throw new CommandFailure(
      'REFUSED',
      'NOT_IN_SWARM',
      `the host is node '${swarm.NodeID ?? ''}', not '${body.nodeId}'`,
    );
  }
  if (!swarm.ControlAvailable) {
    throw new CommandFailure('FAILED', 'NOT_MANAGER', 'the host does not work as a manager');
  }
  if (!swarm.Error) throw new CommandFailure('FAILED', 'HAS_QUORUM', 'the engine sees a leader');
  const recovery = engine.recoverSwarm({
    ListenAddr: body.listenAddr,
    AdvertiseAddr: body.advertiseAddr,
    DataPathAddr: body.dataPathAddr ?? undefined,
    // The swarm keeps all other settings. This one counts as 0 if omitted, and a different value rotates the
    // CA.
    Spec: { CAConfig: { ForceRotate: body.forceRotate ?? 0 } },
  });
  return { nodeId: await recovery.catch(explainLocked) };
}

/**
 * Autolock was turned on without the server noticing. The swarm's files still exist and must not be
 * overwritten.
 */
function explainLocked(error: unknown): never {
  if (!hasCode(error, 'SWARM_LOCKED')) throw error;
  throw new CommandFailure(
    'FAILED',
    'SWARM_LOCKED',
    'autolock is on, so Docker could not recover the swarm. Restart the engine, then unlock it; do not init or join',
  );
}

/** POST /swarm/unlock. Nothing is sent to an engine that is not locked. */
export async function unlockSwarm(
  engine: Engine,
  { unlockKey }: CommandBodyOf<'UnlockSwarm'>,
): Promise<ResultOf<'UnlockSwarm'>> {
  const { LocalNodeState: state } = (await engine.info()).Swarm;
  if (state !== 'locked') return { unlocked: false };
  await engine.unlockSwarm(unlockKey);
  return { unlocked: true };
}

async function requireNoSwarm(engine: Engine): Promise<void> {
  const { LocalNodeState: state } = (await engine.info()).Swarm;
  if (state === 'inactive') return;
  throw state === 'pending'
    ? new CommandFailure(
        'FAILED',
        'JOIN_PENDING',
        'the engine is still trying an earlier join; leave the swarm first',
      )
    : state === 'locked'
      ? new CommandFailure('FAILED', 'SWARM_LOCKED', 'the host is a manager that needs its unlock key')
      : new CommandFailure('FAILED', 'ALREADY_IN_SWARM', `the host is already in a swarm (${state})`);
}

async function pollInfo(
  engine: Engine,
  select: (info: EngineInfo) => string | null | undefined,
): Promise<string> {
  return await afterWrite(async () => {
    for (let attempt = 0; attempt < settleAttempts; attempt++) {
      const value = select(await engine.info());
      if (value) return value;
      await delay(settleIntervalMs);
    }
    throw new CommandFailure(
      'UNKNOWN',
      'ENGINE_BAD_ANSWER',
      'the engine accepted the change, but is in no swarm',
    );
  });
}
