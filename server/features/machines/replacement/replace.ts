// The replaceHost action: a new machine takes the place of one that is gone.

import * as z from 'zod';
import type { Host } from '../../../hosts/host.ts';
import { toHostName } from '../../../hosts/host-name.ts';
import { defineAction } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { writesThroughChildren } from '../../../operations/writes.ts';
import type { Database } from '../../../platform/database/database.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { ReplacementDeps } from './deps.ts';
import { executeReplacement } from './execute.ts';
import { type ReplacementPlan, stepPermissions } from './plan.ts';
import { findHostPair } from './resolve.ts';
import { validateReplacement } from './validate.ts';

export const replaceHostMutation = defineMutation(
  'replaceHost',
  'host:update',
  z.object({
    hostId: referenceSchema,
    replacementId: referenceSchema,
    role: optional(z.enum(['WORKER', 'MANAGER']), 'WORKER' as const),
  }),
);

/** Returns the cluster that a replacement of this host joins. */
const findLastClusterId = (clusters: Clusters, { membership }: Host): string | null => {
  const cluster = clusters.find(membership?.clusterId ?? '');
  return cluster && !cluster.dissolvedAt ? cluster.id : null;
};

export const replaceHostAction = (deps: ReplacementDeps & { db: Database }) => {
  const { hosts, clusters } = deps;
  return defineAction({
    ...replaceHostMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never', checksDataItself: true },
    stepPermissions,
    writesServerData: true,
    namedTargets: ({ hostId, replacementId }) =>
      [hostId, replacementId].map((name) => ({ kind: 'HOST', name })),
    resolve: async (input, requester) => {
      const { old, replacement } = await findHostPair(deps, input, deps.scopeOf(requester));
      const oldHost = hosts.find(old.id);
      // A repeat does not bring back a replacement that has left since.
      const currentCluster = clusters.findByNode(replacement.report?.swarm?.nodeId ?? '');
      const clusterId = oldHost ? findLastClusterId(clusters, oldHost) : (currentCluster?.id ?? null);
      const plan: ReplacementPlan = {
        hostId: old.id,
        replacementId: replacement.id,
        name: toHostName(old.name),
        clusterId,
        role: input.role,
        predecessors: [],
        oldNodeIds: [],
        labels: [],
        availability: null,
      };
      return {
        clusterId,
        plan,
        targets: [old, replacement].map(({ id, name }) => ({ kind: 'HOST', id, name })),
        // The children lock the new host and the nodes.
        locks: [`host:${old.id}`, `replace:${replacement.id}`],
      };
    },
    isReachable: async ({ replacementId, clusterId }) =>
      deps.agentConnections.get(replacementId) !== null &&
      (clusterId === null || (await deps.read.isReachable(clusterId))),
    writes: writesThroughChildren,
    validate: (plan, operation) => validateReplacement(deps, plan, operation),
    execute: (run, plan) => executeReplacement(deps, run, plan),
  });
};
