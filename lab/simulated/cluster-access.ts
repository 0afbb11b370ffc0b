// The check that precedes every cluster request: whether the engine is a manager, whether it has a leader,
// and how long the request waits for one.
import { ApiError, ERROR_MESSAGES, grpcError } from './api-error.ts';
import type { Cluster, Engine, World } from './model.ts';
import { POLL_MS } from './postpone.ts';
import { canReachLeader, STEP_DOWN_MS } from './quorum.ts';

/** moby's timeout for a request to swarmkit. */
const REQUEST_TIMEOUT_MS = 20_000;

const waitForChange = (world: World, timeoutMs: number): Promise<void> =>
  new Promise((resolve) => {
    const wake = (): void => {
      cancel();
      world.waiters.delete(wake);
      resolve();
    };
    const cancel = world.clock.after(timeoutMs, wake);
    world.waiters.add(wake);
  });

const createClosedSocketError = (engine: Engine): ApiError => {
  const colon = engine.profile.strictBody ? ':' : '';
  return grpcError(
    'Unavailable',
    `connection error: desc = "transport: Error while dialing${colon} dial unix /run/docker/swarm/control.sock: connect: no such file or directory"`,
  );
};

/**
 * Returns the swarm state that this engine may read or write as a manager.
 * @throws ApiError 503 if the engine is not a usable manager, or 500 if there is no leader. Soon after the
 * leader is lost, the 500 comes after waiting 20 s (DeadlineExceeded); later it comes immediately.
 */
export const accessCluster = async (
  world: World,
  engine: Engine,
  access: 'read' | 'write',
): Promise<Cluster> => {
  const { epoch } = engine;
  const deadlineMs = world.clock.nowMs() + REQUEST_TIMEOUT_MS;
  for (;;) {
    if (engine.epoch !== epoch) throw new ApiError(500, 'the engine was stopped');
    const { membership } = engine;
    if (!membership) throw new ApiError(503, ERROR_MESSAGES.notInSwarm);
    if (membership.state === 'locked') throw new ApiError(503, ERROR_MESSAGES.locked);
    if (membership.stranded || membership.isLeaderlessCopy)
      throw grpcError('Unknown', ERROR_MESSAGES.noLeader);
    if (!membership.controlAvailable) {
      throw new ApiError(
        503,
        membership.role === 'manager' ? ERROR_MESSAGES.beingPrepared : ERROR_MESSAGES.notManager,
      );
    }
    const { cluster } = membership;
    const now = world.clock.nowMs();
    if (now < membership.handoverUntilMs) throw createClosedSocketError(engine);
    const isStalled = access === 'write' && cluster.isCatchingUp;
    if (canReachLeader(world, cluster, engine) && !isStalled) return cluster;
    const lostForMs = now - (membership.leaderLostAtMs ?? now);
    const graceMs = membership.wasLeader ? STEP_DOWN_MS : 0;
    if (access === 'read' && lostForMs < graceMs) return cluster;
    if (lostForMs > graceMs + REQUEST_TIMEOUT_MS) throw grpcError('Unknown', ERROR_MESSAGES.noLeader);
    if (now >= deadlineMs) throw grpcError('DeadlineExceeded', 'context deadline exceeded');
    await waitForChange(
      world,
      Math.max(1, Math.min(deadlineMs - now, isStalled ? POLL_MS : REQUEST_TIMEOUT_MS)),
    );
  }
};
