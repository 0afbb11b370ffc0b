// The rebuildCluster action: restores a cluster whose managers are all lost in a new, empty one.

import { defineAction } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Target } from '../../../operations/operation.ts';
import { noEffect } from '../../../operations/task-effect.ts';
import { toNodeTargets } from '../../../operations/writes.ts';
import { Failure } from '../../../platform/failure.ts';
import { remedies } from '../../../platform/remedies.ts';
import { checkConfirmed, findCluster, requireCluster } from '../../../swarm/clusters/find.ts';
import type { RebuildDeps } from './deps.ts';
import { executeRebuild, type StoredPlan } from './execute.ts';
import { parseFileValues, rebuildInputSchema } from './input.ts';
import { waitForOldNetworksUnlisted } from './leftovers.ts';
import { planRebuild } from './plan.ts';
import { checkLost, validateRebuild } from './validate.ts';

export const rebuildClusterMutation = defineMutation('rebuildCluster', 'cluster:force', rebuildInputSchema, [
  'node:label',
]);

const toTarget = (kind: string, name: string, id: string | null = null): Target => ({
  kind,
  id,
  name,
  state: 'PENDING',
  failure: null,
});

export const rebuildClusterAction = (deps: RebuildDeps) => {
  const { clusters, hosts, principals, scopeOf } = deps;
  return defineAction({
    ...rebuildClusterMutation,
    traits: {
      stackAccess: 'none',
      outOfService: null,
      waitsForTasks: 'never',
      checksDataItself: true,
      wholeCluster: 'rebuilds',
    },
    secrets: ['secrets', 'configs'],
    writesServerData: true,
    namedTargets: ({ cluster }) => [{ kind: 'CLUSTER', name: cluster }],
    resolve: async ({ secrets, configs, ...options }, requester) => {
      const from = findCluster(clusters, options.cluster, scopeOf, requester);
      const into = findCluster(clusters, options.into, scopeOf, requester);
      if (from.id === into.id)
        throw new Failure(
          'INVALID_ARGUMENT',
          `${from.name} cannot be rebuilt into itself`,
          remedies.createCluster,
        );
      if (!principals.isOwner(requester.actor))
        throw new Failure(
          'FORBIDDEN',
          'only an owner can rebuild a cluster, because that moves the access of others',
          principals.getOwnerHint(),
        );
      const plan: StoredPlan = { options, steps: [] };
      return {
        clusterId: into.id,
        plan,
        transient: { values: parseFileValues({ secrets, configs }) },
        targets: [{ kind: 'CLUSTER', id: from.id, name: from.name }],
        locks: [`rebuild:${from.id}`, `rebuild:${into.id}`],
      };
    },
    // After a restart, a host whose agent has not reconnected yet would count as lost.
    isReachable: async ({ options }) =>
      (await deps.read.isReachable(options.into)) &&
      hosts
        .list()
        .filter(
          ({ membership }) =>
            membership?.clusterId === options.cluster || membership?.clusterId === options.into,
        )
        .every(
          ({ status, name, report }) =>
            status === 'CONNECTED' ||
            [name, report?.hostname].some((item) => options.poweredOff.includes(item ?? '')),
        ),
    // It writes the labels of pins itself. The children that join the hosts have met the rule for clones by then.
    writes: ({ options }) => ({
      nodes: {
        targets: toNodeTargets([...(clusters.find(options.into)?.nodes.keys() ?? [])]),
        allowsClones: true,
      },
    }),
    validate: async (plan, operation, { values }) => {
      const from = requireCluster(clusters, plan.options.cluster);
      checkConfirmed(from, plan.options.confirm);
      checkLost(deps, from);
      await waitForOldNetworksUnlisted(deps, plan.options);
      const planned = await planRebuild(deps, plan.options, values ?? parseFileValues({}));
      const result = await validateRebuild(deps, planned, operation);
      plan.steps = planned.steps.map(({ stage, key }) => ({ stage, key }));
      plan.lostNodeIds = planned.context.machines
        .filter(({ state }) => state === 'SILENT')
        .map(({ node }) => node.id);
      operation.targets = [
        ...planned.steps.map(({ kind, name }) => toTarget(kind, name)),
        toTarget(
          'CLUSTER',
          `take over the name, versions, grants, approvals, channels and repositories of ${from.name}`,
          from.id,
        ),
      ];
      // Each step predicts its own effect.
      return { ...result, effect: noEffect };
    },
    execute: (run, plan) => executeRebuild(deps, run, plan),
  });
};
