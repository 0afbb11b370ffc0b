// deployStack: docker stack deploy as one operation. Networks, secrets and configs first, then all services side by side.
// https://docs.docker.com/reference/cli/docker/stack/deploy/

import * as z from 'zod';
import type { Made, Stack } from '../../../stack-file/stack.ts';
import type { Action, ResolvedAction } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { Failure, interrupted } from '../../platform/failure.ts';
import { findWritableCluster, getWritableCluster } from '../../swarm/clusters/find.ts';
import { canQueryManager } from '../../swarm/clusters/managers/query-manager.ts';
import { getStackName } from '../../swarm/clusters/object-rules/stack-scope.ts';
import { deadlineInput } from '../../swarm/services/input.ts';
import { lockOf } from '../../swarm/services/parts.ts';
import { rightsOf } from '../../swarm/services/privileged.ts';
import type { SwarmState } from '../../swarm/services/state.ts';
import { isStuck } from '../../swarm/services/stuck.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';
import { mixedEngines } from '../../swarm/services/warnings.ts';
import { goOnAfterRestart, keptOf } from './after-restart.ts';
import { byName } from './by-name.ts';
import { carryOutPlan } from './carry-out.ts';
import { forbidden, lackingFor, mayWrite, type StacksDeps, warningsOf } from './checks.ts';
import { withConcurrencyLimits } from './concurrency.ts';
import type { DeployPlan, Given } from './deployment.ts';
import { planStack } from './make-plan.ts';
import { atPlace, type Step } from './plan.ts';
import { type ParseStack, readSource, sourceInput, sourceSecrets, stackName } from './source.ts';

const flag = optional(z.boolean(), false);
const input = z.object({
  cluster: z.string().min(1).max(255),
  stack: stackName,
  ...sourceInput,
  prune: flag,
  detach: flag,
  rollbackOnFailure: flag,
  deadlineSeconds: deadlineInput,
});
type Input = z.output<typeof input>;

type Targets = ResolvedAction<DeployPlan>['targets'];
/**
 * What the intent names, and what is locked before the cluster is read: with the ids of services as they were seen last. The
 * one read that counts is that of `judge`, which also knows what is new since.
 */
const intended = (stack: Stack, known: readonly Service[], prune: boolean): Targets => {
  const of = (kind: string, made: readonly Made[]) => made.map(({ name }) => ({ kind, id: null, name }));
  const own = known.filter((service) => getStackName(service) === stack.name);
  const [current, desired] = [byName(own), byName(stack.services)];
  return [
    ...of('NETWORK', stack.networks),
    ...of('SECRET', stack.secrets),
    ...of('CONFIG', stack.configs),
    ...stack.services.map(({ name }) => {
      const id = current.get(name)?.id ?? null;
      return { kind: 'SERVICE', id, name };
    }),
    ...own
      .filter((service) => prune && !desired.has(service.name))
      .map(({ id, name }) => ({ kind: 'SERVICE', id, name })),
  ];
};

/** Those that the file has, and what is removed with `prune`. */
const targetsOf = (steps: readonly Step[]): Targets => {
  const isService = ({ kind }: Step): boolean => kind === 'SERVICE';
  const inFile = steps.filter(({ place }) => place);
  return [
    ...inFile.filter((step) => !isService(step)),
    ...inFile.filter(isService),
    ...steps.filter((step) => !step.place && step.does === 'REMOVE' && isService(step)),
  ].map(({ kind, id, name }) => ({ kind, id, name }));
};

const locksOf = (targets: Targets): string[] =>
  targets.flatMap(({ kind, id }) => (kind === 'SERVICE' && id ? [lockOf(id)] : []));
/** For a service that another deployment has made since, and that is being changed. */
const serviceWaitMs = 60_000;

/** Two deployments of a stack, and its removal, run one after the other. */
export const stackLock = (clusterId: string, stack: string): string => `stack:${clusterId}:${stack}`;

export const deployStackAction = (
  deps: { state: Pick<SwarmState, 'services'>; parseStack: ParseStack } & StacksDeps,
): Action<Input, DeployPlan> => {
  /** What was read of the caller's files lives as long as its operation, in memory alone. */
  const held = new WeakMap<DeployPlan, Given>();
  return {
    name: 'deployStack',
    permission: 'service:write',
    input: input as unknown as z.ZodType<Input>,
    secrets: sourceSecrets,
    namedTargets: ({ stack }) => [{ kind: 'STACK', name: stack }],
    resolve: async (
      { cluster: ref, stack: name, prune, detach, rollbackOnFailure, deadlineSeconds, ...source },
      requester,
    ) => {
      if (detach && rollbackOnFailure)
        throw new Failure(
          'BAD_USER_INPUT',
          'rollbackOnFailure waits for the tasks, and detach does not',
          'leave one of them out',
        );
      const { id: clusterId } = findWritableCluster(deps, ref, requester);
      const stack = await readSource(deps, clusterId, name, source);
      const may = (permission: string): boolean => deps.authorize(requester.actor, permission, clusterId);
      const given: Given = {
        stack,
        credentials: source.credentials,
        may,
        mayWrite: mayWrite(may),
        within: deps.holders.stacksOf(requester.actor),
      };
      const plan = {
        clusterId,
        stack: name,
        prune,
        detach,
        rollbackOnFailure,
        deadlineSeconds,
        ...rightsOf(deps, requester, clusterId),
        kept: [],
        done: [],
      };
      held.set(plan, given);
      const known = deps.services.isCurrent(clusterId)
        ? deps.state.services(clusterId)
        : await deps.services.all(clusterId);
      const targets = intended(stack, known, prune);
      return { clusterId, plan, targets, locks: [stackLock(clusterId, name), ...locksOf(targets)] };
    },
    interrupts: isStuck(deps),
    isReachable: ({ clusterId }) => canQueryManager(deps, clusterId),
    validate: async (plan, operation) => {
      const given = held.get(plan);
      if (!given) throw interrupted('the server restarted before this began, and does not store stack files');
      const cluster = getWritableCluster(deps, plan.clusterId);
      const { stack, steps, refusal, present } = await planStack(deps, plan.clusterId, given.stack, {
        ...plan,
        ...given,
      });
      const lacking = lackingFor(steps, given.may);
      if (lacking.length > 0) throw forbidden(lacking);
      given.judged = { stack, present, steps };
      plan.kept = keptOf(deps, plan.clusterId, steps, given);
      // Another deployment of this stack may have ended since.
      operation.targets = targetsOf(steps).map((target) => ({ ...target, state: 'PENDING', failure: null }));
      if (refusal) {
        const { code, message, hint } = refusal.failure;
        throw new Failure(code, atPlace(refusal.step.place, message), hint);
      }
      const wrong = steps.flatMap(({ place, problems }) =>
        problems.map((problem) => atPlace(place, problem)),
      );
      if (wrong.length > 0) throw new Failure('INVALID_ARGUMENT', wrong.join('\n'));
      const waiting = steps.flatMap(({ name, place, waits }) =>
        waits ? [{ code: 'NO_NODE_FITS', message: atPlace(place, `${name}: ${waits}`), target: null }] : [],
      );
      return { warnings: [...warningsOf(stack), ...waiting, ...mixedEngines(cluster)] };
    },
    execute: async (run, plan) => {
      const given = held.get(plan);
      await run.acquireLocks(locksOf(run.operation.targets), serviceWaitMs);
      const limited = withConcurrencyLimits(deps);
      if (given) await carryOutPlan(limited, run, plan, given);
      else await goOnAfterRestart(limited, run, plan);
    },
  };
};
