// The unlockHosts action runs `docker swarm unlock`. With autolock, a manager waits for the unlock key after
// a restart. https://docs.docker.com/engine/swarm/swarm_manager_locking/

import * as z from 'zod';
import { findHostsOfOneCluster, getReachableHost } from '../../hosts/actions.ts';
import { toCommandFailure } from '../../hosts/agents/command-result.ts';
import type { Host } from '../../hosts/host.ts';
import { defineAction, type Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { markUnchanged } from '../../operations/unchanged.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure, interrupted, remedy } from '../../platform/failure.ts';
import { nextStep } from '../../platform/next-step.ts';
import { readUnlockKey } from '../clusters/actions/unlock-key.ts';
import { checkWritable } from '../clusters/find.ts';
import { isAutolocked } from '../clusters/settings.ts';
import type { MembershipDeps } from './deps.ts';

const inputSchema = z.object({
  hosts: z.array(z.string().min(1)).min(1, 'must name at least one host').max(1_000),
  // swarmkit manager/encryption: 32 bytes in unpadded base64.
  unlockKey: optional(
    z
      .string()
      .trim()
      .regex(/^SWMKEY-1-[A-Za-z0-9+/]{43}$/, 'is not an unlock key (SWMKEY-1-…)'),
  ),
});

/** With a leader, the engine responds within 3 seconds (measured). The agent's timeout is 30. */
const workTimeoutMs = 45_000;
const observeTimeoutMs = 15_000;

const keyNeededFailure = (reason: string): Failure =>
  new Failure(
    'UNLOCK_KEY_NEEDED',
    `Skep cannot read the unlock key: ${reason}`,
    remedy(
      'give unlockKey, from where you saved it',
      nextStep(
        'Enter the key from where you saved it',
        'skep swarm unlock --host HOST --unlock-key-file FILE',
      ),
    ),
  );

const isLocked = (host: Host | null): boolean => host?.report?.swarm?.localState === 'LOCKED';

export const unlockHostsMutation = defineMutation('unlockHosts', 'cluster:update', inputSchema);

export const unlockHostsAction = (deps: MembershipDeps) => {
  const { clusters, hosts, agentConnections, commands, read, clock } = deps;

  /** Checks only that the key can be read. The key itself is read when the command is sent. */
  const checkKey = async (clusterId: string | null): Promise<void> => {
    if (clusterId === null) throw keyNeededFailure('the host’s cluster is unknown');
    const state = await read.fresh(clusterId).catch((error: unknown) => {
      throw error instanceof Failure ? keyNeededFailure(error.message) : error;
    });
    if (!isAutolocked(state.swarm.spec))
      throw keyNeededFailure('autolock is now off, but the manager still needs its old key');
  };

  /**
   * Waits until the host reports being the same node as before.
   * @returns its local state.
   */
  const observe = async (run: Run, hostId: string, nodeId: string | null): Promise<'ACTIVE' | 'PENDING'> => {
    const getSwarm = () => hosts.find(hostId)?.report?.swarm ?? null;
    const isBack = (state: string): boolean => {
      const swarm = getSwarm();
      return swarm?.localState === state && swarm.nodeId !== null;
    };
    const active = await waitFor(run, async () => (isBack('ACTIVE') ? true : null), {
      timeoutMs: observeTimeoutMs,
      intervalMs: 50,
    });
    if (!active && !isBack('PENDING'))
      throw new Failure(
        'OUTCOME_UNKNOWN',
        'the host was not unlocked in time',
        'check the host, then decide',
      );
    const currentNodeId = getSwarm()?.nodeId ?? null;
    if (nodeId !== null && currentNodeId !== nodeId)
      throw new Failure(
        'NOT_OBSERVED',
        `the host is now node ${currentNodeId}, not ${nodeId}`,
        'check the host: skep host ls',
      );
    run.setUnknown(false);
    run.observed(clock.now());
    return active ? 'ACTIVE' : 'PENDING';
  };

  const invalidKeyFailure = (keyGiven: boolean, message: string): Failure =>
    new Failure(
      'UNLOCK_KEY_INVALID',
      message,
      keyGiven
        ? 'a manager that was offline during a key rotation needs the old key'
        : 'it was offline during a key rotation; use the old key',
    );

  return defineAction({
    ...unlockHostsMutation,
    affectsTasks: false,
    secrets: ['unlockKey'],
    namedTargets: ({ hosts: requested }) => requested.map((name) => ({ kind: 'HOST', name })),
    resolve: async (requested, requester) => {
      const { found, clusterId } = findHostsOfOneCluster(hosts, requested.hosts, deps.scopeOf(requester));
      const members = found.map(({ id, membership }) => ({ hostId: id, nodeId: membership?.nodeId ?? null }));
      return {
        clusterId,
        plan: { clusterId, members, keyGiven: requested.unlockKey !== null },
        targets: found.map(({ id, name }) => ({ kind: 'HOST', id, name })),
        locks: found.map(({ id }) => `host:${id}`),
      };
    },
    isReachable: async ({ members }) => members.every(({ hostId }) => agentConnections.get(hostId) !== null),
    validate: async ({ clusterId, members, keyGiven }) => {
      const cluster = clusterId === null ? null : clusters.find(clusterId);
      if (cluster) checkWritable(cluster);
      for (const { hostId } of members) {
        const { name, report } = getReachableHost(deps, hostId);
        if (report?.swarm?.localState === 'INACTIVE')
          throw new Failure('NOT_IN_SWARM', `host ${name} is not in a swarm`, 'there is nothing to unlock');
      }
      const unlocked = members.filter(({ hostId }) => !isLocked(hosts.find(hostId)));
      if (!keyGiven && unlocked.length < members.length) await checkKey(clusterId);
      return {
        warnings: unlocked.map(({ hostId }) => ({
          code: 'NOT_LOCKED',
          message: 'the host is not locked, so nothing was sent',
          target: hostId,
        })),
      };
    },
    execute: async (run, { clusterId, members, keyGiven }) => {
      const readOnce = async (): Promise<string> => {
        if (clusterId === null) throw keyNeededFailure('the host’s cluster is unknown');
        await run.recordSecretRead();
        return readUnlockKey(deps, clusterId);
      };
      let fromManager: Promise<string> | null = null;
      /** Returns null if the key was passed to an earlier server process, because it is not stored. */
      const getKey = async (): Promise<string | null> => {
        if (keyGiven) return run.secrets.unlockKey ?? null;
        fromManager ??= readOnce();
        return fromManager;
      };
      // Unlock in parallel: the first manager responds only once there is a leader, which may require the
      // others.
      await run.forEachTarget(
        async (target) => {
          const member = members.find(({ hostId }) => hostId === target.id);
          if (!member) return;
          const { hostId, nodeId } = member;
          if (!run.resumed && !isLocked(hosts.find(hostId))) return markUnchanged(run, target);
          await run.step('unlock', hostId, async () => {
            const unlockKey = await getKey();
            if (unlockKey === null) {
              if (isLocked(hosts.find(hostId)))
                throw interrupted('the server restarted and does not store the key');
              return;
            }
            const result = await commands.execute({
              run,
              hostId,
              step: `unlock:${hostId}`,
              body: { kind: 'UnlockSwarm', unlockKey },
              workTimeoutMs,
            });
            if (result.failure?.code === 'UNLOCK_KEY_INVALID')
              throw invalidKeyFailure(keyGiven, result.failure.message);
            if (result.outcome === 'FAILED' || result.outcome === 'REFUSED') throw toCommandFailure(result);
            run.setUnknown(result.outcome === 'UNKNOWN');
          });
          const state = await run.step('observe', hostId, () => observe(run, hostId, nodeId));
          if (state === 'PENDING')
            run.warn({
              code: 'NO_LEADER',
              message: 'it is unlocked and waits until enough other managers are up for a leader',
              target: hostId,
            });
        },
        { parallel: true },
      );
    },
  });
};
