// Reveals and rotates the unlock key of a cluster with autolock. The key is returned only by its own audited
// mutation. https://docs.docker.com/engine/swarm/swarm_manager_locking/
import * as z from 'zod';
import { defineAction, type Run } from '../../../operations/action.ts';
import { assertCallerPresent, runSingleTarget } from '../../../operations/action-result.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Warning } from '../../../operations/operation.ts';
import { waitUntilObserved } from '../../../operations/wait.ts';
import { catchFailure, Failure, ignoreFailure } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { anyValue } from '../changes/attribution.ts';
import { findCluster, requireCluster } from '../find.ts';
import { isReachable } from '../health/quorum.ts';
import { type ManagerDeps, queryManager } from '../managers/query-manager.ts';
import type { Clusters } from '../registry.ts';
import { isAutolocked } from '../settings.ts';
import {
  canRevealUnlockKey,
  newUnlockKeyWarning,
  storeNewUnlockKey,
  type UnlockKeyDeps,
} from './store-unlock-key.ts';
import { readWritableCluster, type SpecDeps, updateSwarmSpec } from './write-swarm-spec.ts';

const inputSchema = z.object({ cluster: referenceSchema });
type Input = z.infer<typeof inputSchema>;

/** A manager without a leader hangs for 20 seconds, and the caller's request would end before the fallback. */
const timeoutBeforeFallbackMs = 5_000;

/** Reads the unlock key from a manager; it is empty if autolock is off. */
export const readUnlockKey = async (
  deps: ManagerDeps,
  clusterId: string,
  timeoutMs?: number,
): Promise<string> => (await queryManager(deps, clusterId, { kind: 'ReadUnlockKey' }, timeoutMs)).unlockKey;

export const recordUnlockKeyTime = (
  clusters: Clusters,
  id: string,
  field: 'rotatedAt' | 'revealedAt',
  time: Date,
  operationId: string,
): Promise<void> =>
  clusters.change(id, ({ unlockKey }) => ({ unlockKey: { ...unlockKey, [field]: time } }), operationId);

const keyActionBase = ({ clusters, scopeOf }: SpecDeps) => ({
  namedTargets: ({ cluster }: Input) => [{ kind: 'UNLOCK_KEY', name: `unlock key of ${cluster}` }],
  resolve: async ({ cluster: id }: Input, requester: Parameters<SpecDeps['scopeOf']>[0]) => {
    const cluster = findCluster(clusters, id, scopeOf, requester);
    return {
      clusterId: id,
      /** Set during validation, because another rotation may be ahead of this one in the queue. */
      plan: { cluster: id, digestBefore: null as string | null, storesKey: false },
      targets: [{ kind: 'UNLOCK_KEY', id, name: `unlock key of ${cluster.name}` }],
      locks: [`spec:${id}`],
    };
  },
});

const unconfirmedKeyWarning = (deps: UnlockKeyDeps, clusterId: string): Warning => {
  const { observedAt } = requireCluster(deps.clusters, clusterId);
  const title = `no manager could confirm this key, so it is the one that Skep stored. Skep cannot know whether it was changed after ${observedAt?.toISOString() ?? 'that'}. Save it now: Skep deletes it ten minutes after it was first shown`;
  return { code: 'UNLOCK_KEY_NOT_CONFIRMED', message: title, target: clusterId, title };
};

/** Prefers a manager's response to the stored key, because the key may have been changed with docker. */
const readCurrentOrStoredKey = async (deps: UnlockKeyDeps, run: Run, clusterId: string): Promise<string> => {
  const isStored = deps.storedUnlockKeys.has(clusterId);
  const timeoutMs = isStored ? timeoutBeforeFallbackMs : undefined;
  const current = await readUnlockKey(deps, clusterId, timeoutMs).catch(catchFailure);
  if (!(current instanceof Failure)) {
    // A rotation by docker that Skep noticed only later would seem to have replaced this key.
    await deps.read.fresh(clusterId).catch(ignoreFailure);
    return current;
  }
  const stored = isStored ? await deps.storedUnlockKeys.read(clusterId) : null;
  if (stored === null) throw current;
  run.warn(unconfirmedKeyWarning(deps, clusterId));
  return stored;
};

export const revealUnlockKeyMutation = defineMutation('revealUnlockKey', 'secret:reveal', inputSchema);

/**
 * Returns null if autolock is off. This also works on a cluster that is not adopted, because reading changes
 * nothing.
 */
export const revealUnlockKeyAction = (deps: UnlockKeyDeps) =>
  defineAction({
    ...revealUnlockKeyMutation,
    ...keyActionBase(deps),
    traits: { stackAccess: 'none' },
    writes: null,
    validate: async ({ cluster: id }) => {
      const cluster = deps.clusters.find(id);
      if (cluster && !deps.storedUnlockKeys.has(id)) deps.managers.requireFirst(cluster);
    },
    execute: (run, { cluster: id }) =>
      runSingleTarget(run, async () => {
        assertCallerPresent(run, 'key');
        await run.recordSecretRead();
        const unlockKey = await readCurrentOrStoredKey(deps, run, id);
        if (unlockKey === '') return null;
        await recordUnlockKeyTime(deps.clusters, id, 'revealedAt', deps.clock.now(), run.operation.id);
        await deps.storedUnlockKeys.markRevealed(id, unlockKey);
        return { unlockKey };
      }),
  });

export const rotateUnlockKeyMutation = defineMutation('rotateUnlockKey', 'secret:rotate', inputSchema);

/** Does not return the new key; only revealUnlockKey does. */
export const rotateUnlockKeyAction = (deps: UnlockKeyDeps) =>
  defineAction({
    ...rotateUnlockKeyMutation,
    ...keyActionBase(deps),
    traits: { stackAccess: 'none' },
    writes: null,
    isReachable: ({ cluster: id }) => deps.read.isReachable(id),
    validate: async (plan, operation) => {
      const { cluster: id } = plan;
      const { swarm, nodes } = await readWritableCluster(deps, id);
      plan.digestBefore = swarm.unlockKeyDigest ?? null;
      if (!isAutolocked(swarm.spec))
        throw new Failure(
          'AUTOLOCK_OFF',
          'autolock is off, so there is no unlock key',
          'turn autolock on: skep swarm update --autolock yes',
        );
      plan.storesKey = !canRevealUnlockKey(deps, operation, id);
      const unreachable = nodes.filter((node) => node.managerStatus !== null && !isReachable(node));
      return {
        warnings: [
          newUnlockKeyWarning(id, plan.storesKey),
          ...unreachable.map((node) => ({
            code: 'OLD_UNLOCK_KEY_TO_KEEP' as const,
            message: `manager ${node.hostname} is not reachable; it may still need the old key when it comes back`,
            target: node.id,
          })),
        ],
      };
    },
    execute: (run, { cluster: id, digestBefore, storesKey }) =>
      run.forEachTarget(async () => {
        const result = await run.step('rotate', id, () =>
          updateSwarmSpec(deps, run, id, { rotateUnlockKey: true }, [{ path: 'unlockKey', value: anyValue }]),
        );
        if (storesKey) await storeNewUnlockKey(deps, run, id, digestBefore);
        await run.step('observe', id, async () => {
          const expected = result?.unlockKeyDigest;
          await waitUntilObserved(
            run,
            async () => {
              const current = (await deps.read.fresh(id)).swarm.unlockKeyDigest;
              return current !== null && (expected ? current === expected : current !== digestBefore);
            },
            () =>
              new Failure(
                'OUTCOME_UNKNOWN',
                'the unlock key did not change in time',
                'compare its fingerprint, then try again',
              ),
          );
          await recordUnlockKeyTime(deps.clusters, id, 'rotatedAt', deps.clock.now(), run.operation.id);
        });
      }),
  });
