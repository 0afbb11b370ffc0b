// The rollbackStack action: reverts the last deployment of a stack, service by service, as
// --rollback-on-failure does.
import * as z from 'zod';
import type { Action } from '../../operations/action.ts';
import { skipPendingTargets } from '../../operations/skip-targets.ts';
import type { Database } from '../../platform/database/database.ts';
import { Failure } from '../../platform/failure.ts';
import { findWritableCluster, getWritableCluster } from '../../swarm/clusters/find.ts';
import { canQueryManager } from '../../swarm/clusters/managers/query-manager.ts';
import { assertCanRollBack } from '../../swarm/services/authorize-rollback.ts';
import { getServiceLock } from '../../swarm/services/deps.ts';
import { deadlineSchema } from '../../swarm/services/input.ts';
import { getHostAccessGrants } from '../../swarm/services/privileged.ts';
import { createProgressAggregator } from '../../swarm/services/progress-aggregator.ts';
import { isStuck } from '../../swarm/services/stuck.ts';
import { warnOfMixedEngines } from '../../swarm/services/warnings.ts';
import { findMissingPermissions, missingPermissionsFailure, type StacksDeps } from './checks.ts';
import { withConcurrencyLimits } from './concurrency.ts';
import { stackLockKey } from './deploy.ts';
import { findLastDeployment, findServicesChangedSince, type StackChangeLog } from './last-deployment.ts';
import { type AppliedChange, type RollbackOptions, revertChange } from './restore.ts';

const inputSchema = z.object({
  cluster: z.string().min(1),
  stack: z.string().trim().min(1).max(255),
  deadlineSeconds: deadlineSchema,
});
type Input = z.output<typeof inputSchema>;
type Plan = RollbackOptions &
  StackChangeLog & { /** The id of the deployment that is rolled back. */ of: string };

/** A deployment's record contains neither the spec of a removed service nor earlier labels. */
const isRevertible = ({ kind, did }: AppliedChange): boolean =>
  did === 'CREATE' || (kind === 'SERVICE' && did === 'UPDATE');
const isService = ({ kind }: { kind: string }): boolean => kind === 'SERVICE';

export const rollbackStackAction = (deps: StacksDeps & { db: Database }): Action<Input, Plan> => ({
  name: 'rollbackStack',
  permission: 'service:write',
  input: inputSchema as unknown as z.ZodType<Input>,
  namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
  resolve: async ({ cluster: ref, stack, deadlineSeconds }, requester) => {
    const { id: clusterId } = findWritableCluster(deps, ref, requester);
    const { id: deploymentId, done } = await findLastDeployment(deps.db, clusterId, stack);
    const revertible = done.filter(isRevertible);
    const missing = findMissingPermissions(
      revertible.map(({ kind }) => ({ kind, does: 'REMOVE' })),
      (permission) => deps.authorize(requester.actor, permission, clusterId),
    );
    if (missing.length > 0) throw missingPermissionsFailure(missing);
    const permissions = getHostAccessGrants(deps, requester, clusterId);
    // Networks, secrets and configs come last, because they are in use until the tasks have ended.
    const targets = [
      ...revertible.filter(isService),
      ...revertible.filter((change) => !isService(change)).reverse(),
    ];
    return {
      clusterId,
      plan: { clusterId, stack, of: deploymentId, done, deadlineSeconds, ...permissions },
      targets: targets.map(({ kind, id, name }) => ({ kind, id, name })),
      locks: [
        stackLockKey(clusterId, stack),
        ...targets.filter(isService).map(({ id }) => getServiceLock(id)),
      ],
    };
  },
  interrupts: isStuck(deps),
  isReachable: ({ clusterId }) => canQueryManager(deps, clusterId),
  validate: async ({ clusterId, stack, of: deploymentId, done, ...permissions }) => {
    const last = await findLastDeployment(deps.db, clusterId, stack);
    // A rollback that was earlier in the queue may have restored some of the services.
    if (last.id !== deploymentId || last.done.length !== done.length)
      throw new Failure(
        'BUSY',
        `${stack} was ${last.id === deploymentId ? 'partly rolled back' : 'deployed again'} meanwhile`,
        'check it, then run the command again',
      );
    const updated = done.filter((change) => isService(change) && change.did === 'UPDATE');
    const { services } = withConcurrencyLimits(deps);
    for (const read of await Promise.all(updated.map(({ id }) => services.one(clusterId, id))))
      if (read) assertCanRollBack(deps, clusterId, read, permissions);
    const irreversible = done.filter((change) => !isRevertible(change));
    return {
      guards: (await findServicesChangedSince(deps.db, last)).map((name) => ({
        guard: 'CHANGED_SINCE' as const,
        message: `${name} was changed after the deployment, and Docker keeps only the version before that change`,
      })),
      warnings: [
        ...irreversible.map(({ id, name, did }) => ({
          code: 'NOT_RESTORED',
          message:
            did === 'REMOVE'
              ? `${name} was removed, and its specification is not stored; deploy the earlier stack file`
              : `the labels of ${name} stay as they are`,
          target: id,
        })),
        ...warnOfMixedEngines(getWritableCluster(deps, clusterId)),
      ],
    };
  },
  execute: async (run, plan) => {
    const limited = withConcurrencyLimits(deps);
    const reportProgress = createProgressAggregator((done, total) =>
      run.progress({ done, total, unit: 'tasks' }),
    );
    const { targets } = run.operation;
    const restore = (target: (typeof targets)[number]): Promise<void> =>
      run.runTarget(target, async (current) => {
        const done = plan.done.find(({ id }) => id === current.id);
        if (!done) return;
        await revertChange(limited, run, plan, done, current, {
          onProgress: (completed, total) => reportProgress(done.id, completed, total),
        });
      });
    await Promise.all(targets.filter(isService).map(restore));
    if (targets.some(({ state }) => state === 'FAILED' || state === 'UNKNOWN')) skipPendingTargets(run);
    for (const target of targets) await restore(target);
    run.observed(deps.clock.now());
  },
});
