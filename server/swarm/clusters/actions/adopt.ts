// What Skep itself keeps of a cluster: adopting one that it did not make, its name, forgetting it.

import * as z from 'zod';
import { defineAction, type Run } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { Failure, nameTaken } from '../../../platform/failure.ts';
import type { Cluster } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import { findCluster, knownCluster } from '../find.ts';
import type { ReadCluster } from '../observe/read.ts';
import { clusterName } from './init.ts';

type Deps = Pick<ClusterDeps, 'clusters' | 'managers' | 'scopeOf' | 'clock'> & { read: ReadCluster };

const checkName = ({ clusters }: Deps, id: string, name: string | null): void => {
  if (clusters.list().some((other) => other.id !== id && other.name === name))
    throw nameTaken(name, 'cluster');
};

/** An action on one cluster by its id. */
const onCluster = <Extra>(
  { clusters, scopeOf }: Deps,
  {
    name,
    extra,
    validate,
    work,
  }: {
    name: string;
    /** Further fields of the input. */
    extra: z.ZodType<Extra>;
    validate: (cluster: Cluster, extra: Extra) => Promise<undefined>;
    work: (id: string, extra: Extra, run: Run) => Promise<void>;
  },
) =>
  defineAction({
    name,
    permission: 'cluster:update',
    ownData: true,
    input: z.intersection(z.object({ cluster: z.string().min(1) }), extra),
    named: ({ cluster }) => [{ kind: 'CLUSTER', name: cluster }],
    resolve: async (plan, requester) => {
      const { id, name } = findCluster(clusters, plan.cluster, scopeOf, requester);
      return { clusterId: id, plan, targets: [{ kind: 'CLUSTER', id, name }], locks: [`spec:${id}`] };
    },
    validate: (plan) => validate(knownCluster(clusters, plan.cluster), plan),
    execute: (run, plan) => run.each(() => work(plan.cluster, plan, run)),
  });

/** From now on changes are sent to it; its CA digest is pinned. */
export const adoptClusterAction = (deps: Deps) => ({
  reachable: ({ cluster }: { cluster: string }) => deps.read.reachable(cluster),
  ...onCluster(deps, {
    name: 'adoptCluster',
    extra: z.object({
      name: optional(clusterName),
      caDigest: optional(z.string().regex(/^[0-9a-f]{64}$/, 'must be a SHA-256 in hex')),
    }),
    validate: async ({ id }, { name, caDigest }) => {
      checkName(deps, id, name);
      const { swarm } = await deps.read.fresh(id);
      if (caDigest !== null && caDigest !== swarm.caDigest)
        throw new Failure(
          'CLUSTER_CHANGED',
          `the cluster’s CA digest is ${swarm.caDigest}, not the one you gave`,
          'check that this is really your cluster',
        );
    },
    work: async (id, { name }, run) => {
      const { swarm, began } = await deps.read.fresh(id);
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
    },
  }),
});

export const renameClusterAction = (deps: Deps) =>
  onCluster(deps, {
    name: 'renameCluster',
    extra: z.object({ name: clusterName }),
    validate: async ({ id }, { name }) => void checkName(deps, id, name),
    work: (id, { name }, run) => deps.clusters.change(id, () => ({ name }), run.operation.id),
  });

/** Skep no longer knows it; the swarm stays as it is, and so does the history. */
export const forgetClusterAction = (deps: Deps) =>
  onCluster(deps, {
    name: 'forgetCluster',
    extra: z.object({}),
    validate: async (cluster) => {
      if (deps.managers.of(cluster).length > 0)
        throw new Failure(
          'HOST_CONNECTED',
          `agents of managers of ${cluster.name} are still connected, so Skep would find it again at once`,
          'revoke or forget those hosts first: skep host revoke HOST',
        );
    },
    work: (id) => deps.clusters.forget(id),
  });
