// The unlock key of a cluster with autolock: read only by its own audited mutation, rotated, never stored.
// https://docs.docker.com/engine/swarm/swarm_manager_locking/
import * as z from 'zod';
import { defineAction } from '../../../operations/action.ts';
import { answerOfOne, refuseUnanswered } from '../../../operations/answer.ts';
import type { Warning } from '../../../operations/operation.ts';
import { untilSeen } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import { anyValue } from '../changes/attribution.ts';
import { findCluster } from '../find.ts';
import { isReachable } from '../health/quorum.ts';
import { askManager, type ManagerDeps } from '../managers/query-manager.ts';
import type { Clusters } from '../registry.ts';
import { isAutolocked } from '../settings.ts';
import { readToChange, type SpecDeps, sendSpec } from './write-swarm-spec.ts';

const input = z.object({ cluster: z.string().min(1) });
type Input = z.infer<typeof input>;

/** The unlock key, from a manager, for at once and nowhere else; empty with autolock off. */
export const readUnlockKey = async (deps: ManagerDeps, clusterId: string): Promise<string> =>
  (await askManager(deps, clusterId, { kind: 'ReadUnlockKey' })).unlockKey;

export const noteUnlockKey = (
  clusters: Clusters,
  id: string,
  at: 'rotatedAt' | 'revealedAt',
  when: Date,
  operationId: string,
): Promise<void> =>
  clusters.change(id, ({ unlockKey }) => ({ unlockKey: { ...unlockKey, [at]: when } }), operationId);

export const keepTheKey = (cluster: string): Warning => ({
  code: 'UNLOCK_KEY_TO_KEEP',
  message:
    'managers now need the new unlock key after a restart; run revealUnlockKey and save the key outside the swarm',
  target: cluster,
});

const aboutKey = (name: string, permission: string, { clusters, scopeOf }: SpecDeps) => ({
  name,
  permission,
  input,
  named: ({ cluster }: Input) => [{ kind: 'UNLOCK_KEY', name: `unlock key of ${cluster}` }],
  resolve: async ({ cluster: id }: Input, requester: Parameters<SpecDeps['scopeOf']>[0]) => {
    const cluster = findCluster(clusters, id, scopeOf, requester);
    return {
      clusterId: id,
      /** As judged: another rotation may be before this one in the queue. */
      plan: { cluster: id, digestBefore: null as string | null },
      targets: [{ kind: 'UNLOCK_KEY', id, name: `unlock key of ${cluster.name}` }],
      locks: [`spec:${id}`],
    };
  },
});

/** Null in the answer with autolock off. Also of a cluster that is only discovered: reading changes nothing. */
export const revealUnlockKeyAction = (deps: SpecDeps) =>
  defineAction({
    ...aboutKey('revealUnlockKey', 'secret:reveal', deps),
    validate: async ({ cluster: id }) => {
      const cluster = deps.clusters.find(id);
      if (cluster) deps.managers.first(cluster);
    },
    execute: (run, { cluster: id }) =>
      answerOfOne(run, async () => {
        refuseUnanswered(run, 'key');
        await run.secretRead();
        const unlockKey = await readUnlockKey(deps, id);
        if (unlockKey === '') return null;
        await noteUnlockKey(deps.clusters, id, 'revealedAt', deps.clock.now(), run.operation.id);
        return { unlockKey };
      }),
  });

/** The new key is told by revealUnlockKey alone. */
export const rotateUnlockKeyAction = (deps: SpecDeps) =>
  defineAction({
    ...aboutKey('rotateUnlockKey', 'secret:rotate', deps),
    reachable: ({ cluster: id }) => deps.read.reachable(id),
    validate: async (plan) => {
      const { cluster: id } = plan;
      const { swarm, nodes } = await readToChange(deps, id);
      plan.digestBefore = swarm.unlockKeyDigest ?? null;
      if (!isAutolocked(swarm.spec))
        throw new Failure(
          'AUTOLOCK_OFF',
          'autolock is off, so there is no unlock key',
          'turn autolock on: skep swarm update --autolock yes',
        );
      const away = nodes.filter((node) => node.managerStatus !== null && !isReachable(node));
      return {
        warnings: [
          keepTheKey(id),
          ...away.map((node) => ({
            code: 'OLD_UNLOCK_KEY_TO_KEEP',
            message: `manager ${node.hostname} is not reachable; it may still need the old key when it comes back`,
            target: node.id,
          })),
        ],
      };
    },
    execute: (run, { cluster: id, digestBefore }) =>
      run.each(async () => {
        const answer = await run.step('rotate', id, () =>
          sendSpec(deps, run, id, { rotateUnlockKey: true }, [{ path: 'unlockKey', value: anyValue }]),
        );
        await run.step('observe', id, async () => {
          const wanted = answer?.unlockKeyDigest;
          await untilSeen(
            run,
            async () => {
              const now = (await deps.read.fresh(id)).swarm.unlockKeyDigest;
              return now !== null && (wanted ? now === wanted : now !== digestBefore);
            },
            () =>
              new Failure(
                'OUTCOME_UNKNOWN',
                'the unlock key did not change in time',
                'compare its fingerprint, then try again',
              ),
          );
          await noteUnlockKey(deps.clusters, id, 'rotatedAt', deps.clock.now(), run.operation.id);
        });
      }),
  });
