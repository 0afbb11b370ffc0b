// The forgetFleet action: stops watching a cluster's declaration. The cluster itself is not changed.
import * as z from 'zod';
import type { GetClusterScope } from '../../../hosts/actions.ts';
import { defineAction } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { Failure } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { findCluster } from '../../../swarm/clusters/find.ts';
import { fleetLockKey } from './apply.ts';
import type { ApplyFleetDeps } from './execute-step.ts';

export const forgetFleetMutation = defineMutation(
  'forgetFleet',
  'fleet:apply',
  z.object({ cluster: referenceSchema }),
);

export const forgetFleetAction = ({
  declarations,
  clusters,
  scopeOf,
}: Pick<ApplyFleetDeps, 'declarations' | 'clusters'> & { scopeOf: GetClusterScope }) =>
  defineAction({
    ...forgetFleetMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ cluster }) => [{ kind: 'CLUSTER', name: cluster }],
    resolve: async ({ cluster: ref }, requester) => {
      const { id, name } = findCluster(clusters, ref, scopeOf, requester);
      return {
        clusterId: id,
        plan: { clusterId: id, name },
        targets: [{ kind: 'CLUSTER', id, name }],
        locks: [fleetLockKey(name)],
      };
    },
    validate: async ({ clusterId, name }) => {
      if (!declarations.find(clusterId))
        throw new Failure('NOT_FOUND', `${name} has no fleet document`, 'there is nothing to forget');
    },
    execute: (run, { clusterId }) =>
      run.forEachTarget(() => declarations.forget(clusterId, run.operation.id)),
  });
