// Names the cluster in the commands of next steps, for a reader who can see several clusters.

import type { Place } from '../../shared/grants.ts';
import { nameClusterInText } from '../../shared/name-cluster.ts';
import { Failure } from '../platform/failure.ts';
import { nameClusterInFinding } from '../platform/finding.ts';
import { listClustersInScope } from '../swarm/clusters/find.ts';
import { findNameForCommands } from '../swarm/clusters/reference.ts';
import type { Context } from './context.ts';

/** The key under which an object has the cluster of its parent in the response (api/name-clusters.ts). */
export const parentClusterId = Symbol('parentClusterId');

export type InCluster = { place?: Place; [parentClusterId]?: string };

export const listVisibleClusters = ({ clusters, principals, requester }: Context) =>
  listClustersInScope(clusters, principals.getClusterScope(requester.actor, 'cluster:read'));

export const findStepCluster = (context: Context, id: unknown): string | null =>
  typeof id === 'string' ? findNameForCommands(listVisibleClusters(context), id) : null;

/** Runs a resolver. It stays synchronous for a synchronous one, which compiled queries require. */
export const nameClusterInFailure = (context: Context, id: unknown, resolve: () => unknown): unknown => {
  const rethrow = (error: unknown): never => {
    const name = findStepCluster(context, id);
    if (name === null || !(error instanceof Failure)) throw error;
    // Concurrent requests can share a failure, so it is copied.
    const { code, message, hint, details, retryAfterSeconds } = error;
    throw new Failure(code, nameClusterInText(message, name), hint && nameClusterInText(hint, name), {
      ...nameClusterInFinding(details, name),
      retryAfterSeconds,
    });
  };
  try {
    const result = resolve();
    return result instanceof Promise ? result.catch(rethrow) : result;
  } catch (error) {
    return rethrow(error);
  }
};
