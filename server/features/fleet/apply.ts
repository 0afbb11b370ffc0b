// applyFleet: takes a cluster to what a fleet document says, by the mutations that are there, each an operation of its own.

import * as z from 'zod';
import { hints } from '../../../shared/hints.ts';
import { scrub } from '../../../shared/secrets.ts';
import { type Authorize, defineAction, type Run } from '../../operations/action.ts';
import type { Operation, Target } from '../../operations/operation.ts';
import { skipRest } from '../../operations/skip-rest.ts';
import { Failure } from '../../platform/failure.ts';
import { type ApplyFleetDeps, type ApplyPlan, carryStep, filesOf, observeAll, planOnce } from './carry.ts';
import { requesterOf } from './child.ts';
import type { Step } from './fleet-plan.ts';
import { judgeSteps } from './judge.ts';
import { readStackFiles, stackFilesInput } from './stack-files.ts';

const input = z.object({ document: z.string().min(1), stacks: stackFilesInput });

/** Ids of the operations that an applyFleet has begun, in their order; of every other operation none. */
export const childrenOf = ({ action, plan }: Operation): string[] =>
  action === 'applyFleet' && plan != null
    ? Object.values((plan as ApplyPlan).begun).flatMap(({ id }) => id ?? [])
    : [];

/** Two applies of one cluster never run side by side; also before it exists, so it goes by the name. */
export const fleetLock = (clusterName: string): string => `fleet:${clusterName}`;

/** @throws Failure FORBIDDEN: it does what these allow. */
const checkRights = (
  { authorize }: ApplyFleetDeps,
  actor: Parameters<Authorize>[0],
  clusterId: string | null,
  steps: readonly Step[],
): void => {
  const needed = [...new Set(steps.map(({ permission }) => permission))];
  const lacking = needed.filter((permission) => !authorize(actor, permission, clusterId));
  if (lacking.length > 0)
    throw new Failure(
      'FORBIDDEN',
      `for this document you also need the permission ${lacking.join(', ')}`,
      'ask an admin',
    );
};

const isOnTheWay = (state: Target['state']): boolean =>
  state === 'PENDING' || state === 'RUNNING' || state === 'SUCCEEDED';

/** By the first word of their keys: steps that do not rest on each other. */
const sideBySide: ReadonlySet<string> = new Set(['labels', 'network']);
const maxSideBySide = 16;

const carryAll = async (deps: ApplyFleetDeps, run: Run, plan: ApplyPlan): Promise<void> => {
  const { targets } = run.operation;
  const isWorth = (): boolean => !run.cancel.aborted && targets.every(({ state }) => isOnTheWay(state));
  const tellProgress = (): void =>
    run.progress({
      done: targets.filter(({ state }) => state === 'SUCCEEDED').length,
      total: targets.length,
      unit: 'steps',
    });
  const kindOf = (index: number): string | undefined => plan.keys[index]?.split(':', 1)[0];
  for (let first = 0; first < targets.length; ) {
    const kind = kindOf(first);
    let end = first + 1;
    while (end < targets.length && sideBySide.has(kind ?? '') && kindOf(end) === kind) end += 1;
    const left = targets.slice(first, end).entries();
    const planned = planOnce(deps, run, plan);
    const carry = async (): Promise<void> => {
      for (const [index, target] of left) {
        // One that was begun before a restart is gone on with: its child is there.
        if (!isWorth() && target.state !== 'RUNNING') continue;
        const key = plan.keys[first + index] ?? '';
        await run.runTarget(target, (one) => carryStep(deps, run, plan, planned, key, one));
        tellProgress();
      }
    };
    await Promise.all(Array.from({ length: maxSideBySide }, carry));
    first = end;
  }
  skipRest(run);
};

export const applyFleetAction = (deps: ApplyFleetDeps) => {
  const { planFleet } = deps;
  return defineAction({
    name: 'applyFleet',
    permission: 'fleet:apply',
    input,
    secrets: ['stacks'],
    namedTargets: ({ document }) => {
      const parsed = planFleet.cached(document);
      return parsed ? [{ kind: 'CLUSTER', name: parsed.cluster }] : [];
    },
    resolve: async ({ document, stacks }, requester) => {
      // Parsing comes first, because it refuses a document that is too long to search.
      const parsed = await planFleet.parse(document);
      if (scrub(document) !== document)
        throw new Failure(
          'BAD_USER_INPUT',
          'input.document seems to contain a token, key or enrolment secret',
          'remove it; everyone who can read the cluster can see the document',
        );
      if (!planFleet.knowsCluster(parsed, requester))
        throw new Failure('NOT_FOUND', `no cluster ${parsed.cluster}`, hints.listClusters.api);
      const files = readStackFiles(stacks);
      const { clusterId, steps } = await planFleet.plan(parsed, requester, files);
      checkRights(deps, requester.actor, clusterId, steps);
      const plan: ApplyPlan = { document, clusterId, keys: steps.map(({ key }) => key), begun: {} };
      filesOf.set(plan, files);
      return {
        clusterId,
        plan,
        targets: steps.map(({ kind, id, mutation, name }) => ({ kind, id, name: `${mutation} ${name}` })),
        locks: [fleetLock(deps.clusters.find(clusterId ?? '')?.name ?? parsed.cluster)],
      };
    },
    isReachable: async ({ clusterId }) => clusterId === null || deps.change.reachable(clusterId),
    validate: async (plan, operation) => {
      const document = await planFleet.parse(plan.document);
      const now = await planFleet.plan(document, requesterOf(operation), filesOf.get(plan));
      return judgeSteps(deps.operations(), now, operation);
    },
    execute: async (run, plan) => {
      await carryAll(deps, run, plan);
      if (run.operation.targets.some(({ state }) => state !== 'SUCCEEDED')) return;
      const clusterId = await observeAll(deps, run, plan);
      await run.step('declare', null, () =>
        deps.declarations.declare({
          clusterId,
          document: plan.document,
          operationId: run.operation.id,
          actor: run.operation.actor,
        }),
      );
    },
  });
};
