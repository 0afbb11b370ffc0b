// What Skep itself keeps of a cluster: adopting one that it did not make, its name, forgetting it.

import * as z from 'zod';
import { defineAction, type Run } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { Failure, nameTaken } from '../../../platform/failure.ts';
import type { Cluster } from '../cluster.ts';
import type { ClusterParts } from '../deps.ts';
import { findCluster, knownCluster } from '../find.ts';
import type { ReadCluster } from '../observe/read.ts';
import { clusterName } from './init.ts';

type Parts = Pick<ClusterParts, 'clusters' | 'managers' | 'scopeOf' | 'clock'> & { read: ReadCluster };

const checkName = ({ clusters }: Parts, id: string, name: string | null): void => {
  if (clusters.list().some((other) => other.id !== id && other.name === name))
    throw nameTaken(name, 'cluster');
};

/** An action on one cluster by its id. */
const onCluster = <Extra>(
  { clusters, scopeOf }: Parts,
  {
    name,
    extra,
    judge,
    work,
  }: {
    name: string;
    /** Further fields of the input. */
    extra: z.ZodType<Extra>;
    judge: (cluster: Cluster, extra: Extra) => Promise<undefined>;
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
    judge: (plan) => judge(knownCluster(clusters, plan.cluster), plan),
    act: (run, plan) => run.each(() => work(plan.cluster, plan, run)),
  });

/** From now on changes are sent to it; its CA digest is pinned. */
export const adoptClusterAction = (parts: Parts) => ({
  reachable: ({ cluster }: { cluster: string }) => parts.read.reachable(cluster),
  ...onCluster(parts, {
    name: 'adoptCluster',
    extra: z.object({
      name: optional(clusterName),
      caDigest: optional(z.string().regex(/^[0-9a-f]{64}$/, 'must be a SHA-256 in hex')),
    }),
    judge: async ({ id }, { name, caDigest }) => {
      checkName(parts, id, name);
      const { swarm } = await parts.read.fresh(id);
      if (caDigest !== null && caDigest !== swarm.caDigest)
        throw new Failure(
          'CLUSTER_CHANGED',
          `the cluster’s CA digest is ${swarm.caDigest}, not the one you gave`,
          'check that this is really your cluster',
        );
    },
    work: async (id, { name }, run) => {
      const { swarm, began } = await parts.read.fresh(id);
      await parts.clusters.change(
        id,
        (before) => ({
          name: name ?? before.name,
          adoptedAt: before.adoptedAt ?? parts.clock.now(),
          caDigest: swarm.caDigest,
        }),
        run.operation.id,
      );
      run.observed(began);
    },
  }),
});

export const renameClusterAction = (parts: Parts) =>
  onCluster(parts, {
    name: 'renameCluster',
    extra: z.object({ name: clusterName }),
    judge: async ({ id }, { name }) => void checkName(parts, id, name),
    work: (id, { name }, run) => parts.clusters.change(id, () => ({ name }), run.operation.id),
  });

/** Skep no longer knows it; the swarm stays as it is, and so does the history. */
export const forgetClusterAction = (parts: Parts) =>
  onCluster(parts, {
    name: 'forgetCluster',
    extra: z.object({}),
    judge: async (cluster) => {
      if (parts.managers.of(cluster).length > 0)
        throw new Failure(
          'HOST_CONNECTED',
          `agents of managers of ${cluster.name} are still connected, so Skep would find it again at once`,
          'revoke or forget those hosts first: skep host revoke HOST',
        );
    },
    work: (id) => parts.clusters.forget(id),
  });
