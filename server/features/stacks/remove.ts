// removeStack: docker stack rm. Its services, secrets, configs and networks; volumes stay, as with docker.
import * as z from 'zod';
import type { Action } from '../../operations/action.ts';
import { Failure } from '../../platform/failure.ts';
import { findWritableCluster, getWritableCluster } from '../../swarm/clusters/find.ts';
import { canQueryManager } from '../../swarm/clusters/managers/query-manager.ts';
import { lockOf } from '../../swarm/services/parts.ts';
import { isStuck } from '../../swarm/services/stuck.ts';
import { mixedEngines } from '../../swarm/services/warnings.ts';
import { forbidden, lackingFor, type StacksDeps } from './checks.ts';
import { stackLock } from './deploy.ts';
import { type Step, step } from './plan.ts';
import { readPresent, stackOf } from './present.ts';
import { removeOne } from './remove-one.ts';

const input = z.object({
  cluster: z.string().min(1),
  stack: z.string().trim().min(1, 'must not be empty').max(255),
});
type Input = z.output<typeof input>;
type Plan = { clusterId: string };

export const removeStackAction = (deps: StacksDeps): Action<Input, Plan> => ({
  name: 'removeStack',
  permission: 'service:write',
  input: input as z.ZodType<Input>,
  namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
  resolve: async ({ cluster: ref, stack }, requester) => {
    const { id: clusterId } = findWritableCluster(deps, ref, requester);
    const { services, secrets, configs, networks } = await readPresent(deps, clusterId, stack);
    const of = (kind: Step['kind'], all: readonly { id: string; name: string }[]): Step[] =>
      all.map(({ id, name }) => ({ ...step(kind, name, null), id, does: 'REMOVE' }));
    const isOwn = (each: { labels: Record<string, string> }): boolean => stackOf(each) === stack;
    const steps = [
      ...of('SERVICE', services),
      ...of('SECRET', secrets.filter(isOwn)),
      ...of('CONFIG', configs.filter(isOwn)),
      ...of('NETWORK', networks.filter(isOwn)),
    ];
    if (steps.length === 0)
      throw new Failure('NOT_FOUND', `nothing found in stack ${stack}`, 'see: skep stack ls');
    const lacking = lackingFor(steps, (each) => deps.authorize(requester.actor, each, clusterId));
    if (lacking.length > 0) throw forbidden(lacking);
    return {
      clusterId,
      plan: { clusterId },
      targets: steps.map(({ kind, id, name }) => ({ kind, id, name })),
      locks: [stackLock(clusterId, stack), ...services.map(({ id }) => lockOf(id))],
    };
  },
  interrupts: isStuck(deps),
  isReachable: ({ clusterId }) => canQueryManager(deps, clusterId),
  validate: async ({ clusterId }) => ({ warnings: mixedEngines(getWritableCluster(deps, clusterId)) }),
  execute: async (run, { clusterId }) => {
    await run.forEachTarget((target) => removeOne(deps, run, clusterId, target));
    run.observed(deps.clock.now());
  },
});
