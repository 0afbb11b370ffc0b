// Reveals and rotates the unlock key of a cluster with autolock. The key is returned only by its own audited
// mutation and is never stored. https://docs.docker.com/engine/swarm/swarm_manager_locking/
import * as z from 'zod';
import { sh } from '../../../../shared/shell-quote.ts';
import { defineAction } from '../../../operations/action.ts';
import { assertCallerPresent, runSingleTarget } from '../../../operations/action-result.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Warning } from '../../../operations/operation.ts';
import { waitUntilObserved } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import { nextStep, stepView } from '../../../platform/next-step.ts';
import { anyValue } from '../changes/attribution.ts';
import { findCluster } from '../find.ts';
import { isReachable } from '../health/quorum.ts';
import { type ManagerDeps, queryManager } from '../managers/query-manager.ts';
import type { Clusters } from '../registry.ts';
import { isAutolocked } from '../settings.ts';
import { readWritableCluster, type SpecDeps, updateSwarmSpec } from './write-swarm-spec.ts';

const inputSchema = z.object({ cluster: z.string().min(1) });
type Input = z.infer<typeof inputSchema>;

/**
 * Reads the unlock key from a manager; it is empty if autolock is off. Use the key immediately and never
 * store it.
 */
export const readUnlockKey = async (deps: ManagerDeps, clusterId: string): Promise<string> =>
  (await queryManager(deps, clusterId, { kind: 'ReadUnlockKey' })).unlockKey;

export const recordUnlockKeyTime = (
  clusters: Clusters,
  id: string,
  field: 'rotatedAt' | 'revealedAt',
  time: Date,
  operationId: string,
): Promise<void> =>
  clusters.change(id, ({ unlockKey }) => ({ unlockKey: { ...unlockKey, [field]: time } }), operationId);

export const saveUnlockKeyWarning = (cluster: string): Warning => ({
  code: 'UNLOCK_KEY_TO_KEEP',
  message:
    'managers now need the new unlock key after a restart; run revealUnlockKey and save the key outside the swarm',
  target: cluster,
  title: 'managers now need the new unlock key after a restart',
  nextSteps: [
    nextStep(
      'Save the key outside the swarm',
      sh`skep swarm unlock-key --cluster ${cluster}`,
      stepView('UNLOCK_KEY'),
    ),
  ],
});

const keyActionBase = ({ clusters, scopeOf }: SpecDeps) => ({
  namedTargets: ({ cluster }: Input) => [{ kind: 'UNLOCK_KEY', name: `unlock key of ${cluster}` }],
  resolve: async ({ cluster: id }: Input, requester: Parameters<SpecDeps['scopeOf']>[0]) => {
    const cluster = findCluster(clusters, id, scopeOf, requester);
    return {
      clusterId: id,
      /** Set during validation, because another rotation may be ahead of this one in the queue. */
      plan: { cluster: id, digestBefore: null as string | null },
      targets: [{ kind: 'UNLOCK_KEY', id, name: `unlock key of ${cluster.name}` }],
      locks: [`spec:${id}`],
    };
  },
});

export const revealUnlockKeyMutation = defineMutation('revealUnlockKey', 'secret:reveal', inputSchema);

/**
 * Returns null if autolock is off. This also works on a cluster that is not adopted, because reading changes
 * nothing.
 */
export const revealUnlockKeyAction = (deps: SpecDeps) =>
  defineAction({
    ...revealUnlockKeyMutation,
    ...keyActionBase(deps),
    affectsTasks: false,
    validate: async ({ cluster: id }) => {
      const cluster = deps.clusters.find(id);
      if (cluster) deps.managers.requireFirst(cluster);
    },
    execute: (run, { cluster: id }) =>
      runSingleTarget(run, async () => {
        assertCallerPresent(run, 'key');
        await run.recordSecretRead();
        const unlockKey = await readUnlockKey(deps, id);
        if (unlockKey === '') return null;
        await recordUnlockKeyTime(deps.clusters, id, 'revealedAt', deps.clock.now(), run.operation.id);
        return { unlockKey };
      }),
  });

export const rotateUnlockKeyMutation = defineMutation('rotateUnlockKey', 'secret:rotate', inputSchema);

/** Does not return the new key; only revealUnlockKey does. */
export const rotateUnlockKeyAction = (deps: SpecDeps) =>
  defineAction({
    ...rotateUnlockKeyMutation,
    ...keyActionBase(deps),
    affectsTasks: false,
    isReachable: ({ cluster: id }) => deps.read.isReachable(id),
    validate: async (plan) => {
      const { cluster: id } = plan;
      const { swarm, nodes } = await readWritableCluster(deps, id);
      plan.digestBefore = swarm.unlockKeyDigest ?? null;
      if (!isAutolocked(swarm.spec))
        throw new Failure(
          'AUTOLOCK_OFF',
          'autolock is off, so there is no unlock key',
          'turn autolock on: skep swarm update --autolock yes',
        );
      const unreachable = nodes.filter((node) => node.managerStatus !== null && !isReachable(node));
      return {
        warnings: [
          saveUnlockKeyWarning(id),
          ...unreachable.map((node) => ({
            code: 'OLD_UNLOCK_KEY_TO_KEEP',
            message: `manager ${node.hostname} is not reachable; it may still need the old key when it comes back`,
            target: node.id,
          })),
        ],
      };
    },
    execute: (run, { cluster: id, digestBefore }) =>
      run.forEachTarget(async () => {
        const result = await run.step('rotate', id, () =>
          updateSwarmSpec(deps, run, id, { rotateUnlockKey: true }, [{ path: 'unlockKey', value: anyValue }]),
        );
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
