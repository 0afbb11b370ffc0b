// rollbackStack: takes the last deployment of a stack back, service by service, as --rollback-on-failure does.
import * as z from 'zod';
import type { Action } from '../../operations/action.ts';
import { skipPendingTargets } from '../../operations/skip-rest.ts';
import type { Database } from '../../platform/database/database.ts';
import { Failure } from '../../platform/failure.ts';
import { findWritableCluster, getWritableCluster } from '../../swarm/clusters/find.ts';
import { canQueryManager } from '../../swarm/clusters/managers/query-manager.ts';
import { assertMayRollBack } from '../../swarm/services/authorize-rollback.ts';
import { deadlineInput } from '../../swarm/services/input.ts';
import { lockOf } from '../../swarm/services/parts.ts';
import { rightsOf } from '../../swarm/services/privileged.ts';
import { isStuck } from '../../swarm/services/stuck.ts';
import { createSum } from '../../swarm/services/sum.ts';
import { mixedEngines } from '../../swarm/services/warnings.ts';
import { forbidden, lackingFor, type StacksDeps } from './checks.ts';
import { withConcurrencyLimits } from './concurrency.ts';
import { stackLock } from './deploy.ts';
import { changedSince, lastDeployment, type Taken } from './last-deployment.ts';
import { type Done, type Restoring, restoreOne } from './restore.ts';

const input = z.object({
  cluster: z.string().min(1),
  stack: z.string().trim().min(1).max(255),
  deadlineSeconds: deadlineInput,
});
type Input = z.output<typeof input>;
type Plan = Restoring & Taken & { /** Id of the deployment. */ of: string };

/** A deployment's record has neither the specification of a removed service nor earlier labels. */
const isKept = ({ kind, did }: Done): boolean => did === 'CREATE' || (kind === 'SERVICE' && did === 'UPDATE');
const isService = ({ kind }: { kind: string }): boolean => kind === 'SERVICE';

export const rollbackStackAction = (deps: StacksDeps & { db: Database }): Action<Input, Plan> => ({
  name: 'rollbackStack',
  permission: 'service:write',
  input: input as unknown as z.ZodType<Input>,
  namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
  resolve: async ({ cluster: ref, stack, deadlineSeconds }, requester) => {
    const { id: clusterId } = findWritableCluster(deps, ref, requester);
    const { id: of, done } = await lastDeployment(deps.db, clusterId, stack);
    const kept = done.filter(isKept);
    const lacking = lackingFor(
      kept.map(({ kind }) => ({ kind, does: 'REMOVE' })),
      (permission) => deps.authorize(requester.actor, permission, clusterId),
    );
    if (lacking.length > 0) throw forbidden(lacking);
    const rights = rightsOf(deps, requester, clusterId);
    // Networks, secrets and configs are free when the tasks have ended.
    const targets = [...kept.filter(isService), ...kept.filter((each) => !isService(each)).reverse()];
    return {
      clusterId,
      plan: { clusterId, stack, of, done, deadlineSeconds, ...rights },
      targets: targets.map(({ kind, id, name }) => ({ kind, id, name })),
      locks: [stackLock(clusterId, stack), ...targets.filter(isService).map(({ id }) => lockOf(id))],
    };
  },
  interrupts: isStuck(deps),
  isReachable: ({ clusterId }) => canQueryManager(deps, clusterId),
  validate: async ({ clusterId, stack, of, done, ...rights }) => {
    const last = await lastDeployment(deps.db, clusterId, stack);
    // A rollback that was earlier in the queue may have restored some of the services.
    if (last.id !== of || last.done.length !== done.length)
      throw new Failure(
        'BUSY',
        `${stack} was ${last.id === of ? 'partly rolled back' : 'deployed again'} meanwhile`,
        'check it, then run the command again',
      );
    const updated = done.filter((each) => isService(each) && each.did === 'UPDATE');
    const { services } = withConcurrencyLimits(deps);
    for (const read of await Promise.all(updated.map(({ id }) => services.one(clusterId, id))))
      if (read) assertMayRollBack(deps, clusterId, read, rights);
    const left = done.filter((each) => !isKept(each));
    return {
      guards: (await changedSince(deps.db, last)).map((name) => ({
        guard: 'CHANGED_SINCE' as const,
        message: `${name} was changed after the deployment, and Docker keeps only the version before that change`,
      })),
      warnings: [
        ...left.map(({ id, name, did }) => ({
          code: 'NOT_RESTORED',
          message:
            did === 'REMOVE'
              ? `${name} was removed, and its specification is not stored; deploy the earlier stack file`
              : `the labels of ${name} stay as they are`,
          target: id,
        })),
        ...mixedEngines(getWritableCluster(deps, clusterId)),
      ],
    };
  },
  execute: async (run, plan) => {
    const limited = withConcurrencyLimits(deps);
    const sum = createSum((done, total) => run.progress({ done, total, unit: 'tasks' }));
    const { targets } = run.operation;
    const restore = (target: (typeof targets)[number]): Promise<void> =>
      run.runTarget(target, async (one) => {
        const done = plan.done.find(({ id }) => id === one.id);
        if (!done) return;
        await restoreOne(limited, run, plan, done, one, { told: (now, all) => sum(done.id, now, all) });
      });
    await Promise.all(targets.filter(isService).map(restore));
    if (targets.some(({ state }) => state === 'FAILED' || state === 'UNKNOWN')) skipPendingTargets(run);
    for (const target of targets) await restore(target);
    run.observed(deps.clock.now());
  },
});
