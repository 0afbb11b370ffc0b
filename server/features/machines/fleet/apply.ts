// The applyFleet action: brings a cluster to the state that a fleet document declares. Each step runs an
// existing mutation as a child operation.

import * as z from 'zod';
import { scrubSecrets } from '../../../../shared/secrets.ts';
import { suggestName } from '../../../../shared/similar-names.ts';
import type { Requester } from '../../../audit/actor.ts';
import { getHostClusterId } from '../../../hosts/host.ts';
import { defineAction, type Run } from '../../../operations/action.ts';
import { getRequester } from '../../../operations/child.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Target } from '../../../operations/operation.ts';
import { skipPendingTargets } from '../../../operations/skip-targets.ts';
import { writesThroughChildren } from '../../../operations/writes.ts';
import { createConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import { Failure, invalidInput } from '../../../platform/failure.ts';
import { remedies } from '../../../platform/remedies.ts';
import { limitHeapGrowth } from '../../../platform/v8-flags.ts';
import { type StepValidationDeps, validateSteps } from '../../../swarm/child-operations/validate-steps.ts';
import { listClustersInScope } from '../../../swarm/clusters/find.ts';
import { clusterNotFoundError } from '../../../swarm/clusters/reference.ts';
import { describeDifferences } from './describe-differences.ts';
import { executeLabelGroup } from './execute-label-group.ts';
import {
  type ApplyFleetDeps,
  type ApplyPlan,
  createSharedPlanner,
  executeStep,
  type StepDeps,
  waitForConvergence,
} from './execute-step.ts';
import type { FleetStep } from './fleet-plan.ts';
import { groupLabelSteps, withMergedLabelSteps } from './label-groups.ts';
import { warnAboutSkippedHosts } from './skipped-hosts.ts';
import { parseStackFiles, stackFilesInputSchema } from './stack-files.ts';
import type { FleetDeps } from './state.ts';

const inputSchema = z.object({ document: z.string(), stacks: stackFilesInputSchema });

/**
 * Prevents concurrent applies to one cluster. The key uses the name, because the cluster may not exist yet.
 */
export const fleetLockKey = (clusterName: string): string => `fleet:${clusterName}`;

const listKeys = (steps: readonly FleetStep[]): string[] => steps.map(({ key }) => key);

const isPendingOrSuccessful = (state: Target['state']): boolean =>
  state === 'PENDING' || state === 'RUNNING' || state === 'SUCCEEDED';

/** The kinds of steps that do not depend on each other. A step's kind is the prefix of its key. */
const parallelStepKinds: ReadonlySet<string> = new Set(['labels', 'network']);
const maxParallelSteps = 16;
/** Each step leaves copies of the whole operation behind as garbage. */
const largePlanSteps = 100;

const runInParallel = async <Item>(
  items: readonly Item[],
  work: (item: Item) => Promise<void>,
): Promise<void> => {
  const limit = createConcurrencyLimit(maxParallelSteps);
  await Promise.all(items.map((item) => limit(() => work(item))));
};

const executeSteps = async (deps: StepDeps, run: Run, plan: ApplyPlan): Promise<void> => {
  const { targets } = run.operation;
  const shouldContinue = (): boolean =>
    !run.cancel.aborted && targets.every(({ state }) => isPendingOrSuccessful(state));
  const reportProgress = (): void =>
    run.progress({
      done: targets.filter(({ state }) => state === 'SUCCEEDED').length,
      total: targets.length,
      unit: 'steps',
    });
  const getStepKind = (index: number): string | undefined => plan.keys[index]?.split(':', 1)[0];
  for (let first = 0; first < targets.length;) {
    const kind = getStepKind(first);
    let end = first + 1;
    while (end < targets.length && parallelStepKinds.has(kind ?? '') && getStepKind(end) === kind) end += 1;
    const getPlan = createSharedPlanner(deps, run, plan);
    if (kind === 'labels') {
      const targetsByKey = new Map(targets.map((target, index) => [plan.keys[index], target]));
      await runInParallel(plan.labelGroups ?? [], async (keys) => {
        const members = new Map(keys.map((key) => [key, targetsByKey.get(key) as Target]));
        await executeLabelGroup(run, { getPlan, shouldContinue }, members);
        reportProgress();
      });
    }
    await runInParallel([...targets.slice(first, end).entries()], async ([index, target]) => {
      // A step that was started before a restart is resumed, because its child operation already exists.
      if (target.state !== 'RUNNING' && !(target.state === 'PENDING' && shouldContinue())) return;
      const key = plan.keys[first + index] ?? '';
      await run.runTarget(target, (one) => executeStep(deps, run, getPlan, key, one));
      reportProgress();
    });
    first = end;
  }
  skipPendingTargets(run);
};

/**
 * An unknown name creates a cluster. It is a typing error if the first manager is in a cluster with a similar name.
 * @throws Failure NOT_FOUND
 */
const assertNoSimilarCluster = (
  { clusters, hosts, scopeOf }: Pick<FleetDeps, 'clusters' | 'hosts' | 'scopeOf'>,
  [first]: readonly FleetStep[],
  requester: Requester,
): void => {
  if (first?.mutation !== 'initCluster') return;
  const host = hosts.find(first.input.host);
  const current = listClustersInScope(clusters, scopeOf(requester)).find(
    ({ id, dissolvedAt }) => host && id === getHostClusterId(host) && !dissolvedAt,
  );
  if (current && suggestName(first.name, [current.name])) throw clusterNotFoundError([current], first.name);
};

export const applyFleetMutation = defineMutation('applyFleet', 'fleet:apply', inputSchema);

export const applyFleetAction = (deps: ApplyFleetDeps & StepValidationDeps & Pick<FleetDeps, 'scopeOf'>) => {
  const { planFleet } = deps;
  return defineAction({
    ...applyFleetMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    secrets: ['stacks'],
    namedTargets: ({ document }) => {
      const parsed = planFleet.getCached(document);
      return parsed ? [{ kind: 'CLUSTER', name: parsed.cluster }] : [];
    },
    resolve: async ({ document, stacks }, requester) => {
      // Parsing comes first, because it rejects a document that is too long to scan for secrets.
      const parsed = await planFleet.parse(document);
      if (scrubSecrets(document) !== document)
        throw invalidInput(
          'input.document',
          'input.document seems to contain a token, key or enrolment secret',
          'remove it; everyone who can read the cluster can see the document',
        );
      if (!planFleet.canResolveCluster(parsed, requester))
        throw new Failure('NOT_FOUND', `no cluster ${parsed.cluster}`, remedies.listClusters);
      const stackFiles = parseStackFiles(stacks);
      const { clusterId, steps } = await planFleet.plan(parsed, requester, stackFiles);
      assertNoSimilarCluster(deps, steps, requester);
      if (steps.length > largePlanSteps) limitHeapGrowth();
      const plan: ApplyPlan = {
        document,
        clusterId,
        keys: listKeys(steps),
        labelGroups: groupLabelSteps(steps).map(listKeys),
      };
      return {
        clusterId,
        plan,
        transient: { stackFiles },
        targets: steps.map(({ kind, id, mutation, name }) => ({ kind, id, name: `${mutation} ${name}` })),
        locks: [fleetLockKey(deps.clusters.find(clusterId ?? '')?.name ?? parsed.cluster)],
      };
    },
    isReachable: async ({ clusterId }) => clusterId === null || deps.change.isReachable(clusterId),
    writes: writesThroughChildren,
    validate: async (plan, operation, { stackFiles }) => {
      const document = await planFleet.parse(plan.document);
      const currentPlan = await planFleet.plan(document, getRequester(operation), stackFiles);
      if (currentPlan.unchangeable.length > 0)
        throw new Failure(
          'FLEET_UNCHANGEABLE',
          describeDifferences(currentPlan.unchangeable),
          'change the document, or remove the object and apply the document again',
        );
      const result = await validateSteps(
        deps,
        { ...currentPlan, steps: withMergedLabelSteps(currentPlan.steps) },
        operation,
      );
      return {
        ...result,
        warnings: [...warnAboutSkippedHosts(currentPlan, deps.hosts.list()), ...result.warnings],
      };
    },
    execute: async (run, plan, { stackFiles }) => {
      const stepDeps = { ...deps, stackFiles };
      await executeSteps(stepDeps, run, plan);
      if (run.operation.targets.some(({ state }) => state !== 'SUCCEEDED')) return;
      const clusterId = await waitForConvergence(stepDeps, run, plan);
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
