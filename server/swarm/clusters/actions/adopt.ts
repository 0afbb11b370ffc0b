// Actions that change only Skep's record of a cluster: adopt, rename and forget.

import * as z from 'zod';
import { defineAction, type Run, type ValidationResult } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation, type Mutation } from '../../../operations/mutation.ts';
import type { Traits } from '../../../operations/traits.ts';
import { markUnchanged, predictUnchanged } from '../../../operations/unchanged.ts';
import { Failure, nameTaken } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import type { Cluster } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import { findCluster, requireCluster } from '../find.ts';
import type { ClusterReader } from '../observe/read.ts';
import { clusterNameSchema } from './init.ts';
import type { ServiceProtection } from './protection.ts';
import {
  hasRequestedLevel,
  isConsistentProtection,
  previewProtection,
  protectionFields,
  protectionIssue,
  setProtection,
} from './protection.ts';

type Deps = Pick<ClusterDeps, 'clusters' | 'managers' | 'scopeOf' | 'clock'> & { read: ClusterReader };

const checkName = ({ clusters }: Deps, id: string, name: string | null): void => {
  if (clusters.list().some((other) => other.id !== id && other.name === name))
    throw nameTaken(name, 'cluster');
};

const clusterInputSchema = z.object({ cluster: referenceSchema });

/** Defines an action that targets one cluster by id. */
const defineClusterAction = <Input extends { cluster: string }>(
  { clusters, scopeOf }: Deps,
  {
    mutation,
    traits = { stackAccess: 'none' },
    validate,
    isApplied = () => false,
    work,
  }: {
    mutation: Mutation<z.ZodType<Input>>;
    traits?: Traits;
    validate: (cluster: Cluster, input: Input) => Promise<ValidationResult | undefined>;
    /** Whether the cluster is already as requested. It is called after a validation. */
    isApplied?: (cluster: Cluster, input: Input) => boolean;
    work: (id: string, input: Input, run: Run) => Promise<void>;
  },
) =>
  defineAction({
    ...mutation,
    traits,
    writes: null,
    writesServerData: true,
    namedTargets: ({ cluster }) => [{ kind: 'CLUSTER', name: cluster }],
    resolve: async (plan, requester) => {
      const { id, name } = findCluster(clusters, plan.cluster, scopeOf, requester);
      return { clusterId: id, plan, targets: [{ kind: 'CLUSTER', id, name }], locks: [`spec:${id}`] };
    },
    validate: async (plan, operation) => {
      const result = await validate(requireCluster(clusters, plan.cluster), plan);
      const cluster = requireCluster(clusters, plan.cluster);
      if (isApplied(cluster, plan)) predictUnchanged(operation, [cluster]);
      return result;
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        const before = clusters.find(plan.cluster);
        await work(plan.cluster, plan, run);
        if (before && isApplied(before, plan)) markUnchanged(run, target);
      }),
  });

export const adoptClusterMutation = defineMutation(
  'adoptCluster',
  'cluster:update',
  clusterInputSchema
    .extend({
      name: optional(clusterNameSchema),
      ...protectionFields,
      caDigest: optional(z.string().regex(/^[0-9a-f]{64}$/, 'must be a SHA-256 in hex')),
    })
    .refine(isConsistentProtection, protectionIssue),
);

/** Adopts a cluster that Skep did not create: allows changes to it and pins its CA digest. */
export const adoptClusterAction = (deps: Deps, serviceProtection: ServiceProtection) => ({
  isReachable: ({ cluster }: { cluster: string }) => deps.read.isReachable(cluster),
  ...defineClusterAction(deps, {
    mutation: adoptClusterMutation,
    validate: async ({ id }, { name, caDigest, ...input }) => {
      checkName(deps, id, name);
      const { swarm } = await deps.read.fresh(id);
      if (caDigest !== null && caDigest !== swarm.caDigest)
        throw new Failure(
          'CLUSTER_CHANGED',
          `the cluster’s CA digest is ${swarm.caDigest}, not the one you gave`,
          'check that this is really your cluster',
        );
      return {
        warnings: await previewProtection(serviceProtection, requireCluster(deps.clusters, id), input),
      };
    },
    isApplied: (cluster, input) =>
      cluster.adoptedAt !== null &&
      cluster.caDigest === cluster.swarm?.caDigest &&
      cluster.name === (input.name ?? cluster.name) &&
      hasRequestedLevel(cluster, input),
    work: async (id, { name, ...input }, run) => {
      const { swarm, began } = await deps.read.fresh(id);
      await setProtection(deps.clusters, run, id, input);
      await deps.clusters.change(
        id,
        (before) => ({
          name: name ?? before.name,
          adoptedAt: before.adoptedAt ?? deps.clock.now(),
          caDigest: swarm.caDigest,
        }),
        run.operation.id,
      );
      run.observed(began);
      if (input.protection === 'FULL') await serviceProtection.pinServices(run, id);
    },
  }),
});

export const renameClusterMutation = defineMutation(
  'renameCluster',
  'cluster:update',
  clusterInputSchema.extend({ name: clusterNameSchema }),
);

export const renameClusterAction = (deps: Deps) =>
  defineClusterAction(deps, {
    mutation: renameClusterMutation,
    validate: async ({ id }, { name }) => void checkName(deps, id, name),
    isApplied: (cluster, { name }) => cluster.name === name,
    work: (id, { name }, run) => deps.clusters.change(id, () => ({ name }), run.operation.id),
  });

export const forgetClusterMutation = defineMutation('forgetCluster', 'cluster:update', clusterInputSchema);

/** Removes the cluster from Skep. The swarm and the audit log are not affected. */
export const forgetClusterAction = (deps: Deps) =>
  defineClusterAction(deps, {
    mutation: forgetClusterMutation,
    traits: { stackAccess: 'none', removesTarget: true },
    validate: async (cluster): Promise<undefined> => {
      if (deps.managers.listConnected(cluster).length > 0)
        throw new Failure(
          'HOST_CONNECTED',
          `agents of managers of ${cluster.name} are still connected, so Skep would find it again at once`,
          'revoke or forget those hosts first: skep host revoke HOST',
        );
    },
    work: (id) => deps.clusters.forget(id),
  });
