// The rebuildCluster mutation.
import { builder } from '../../../../graphql/builder.ts';
import { operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { ValueEncodingEnum } from '../../../../swarm/secrets/schema/enums.ts';
import { rebuildClusterMutation } from '../rebuild.ts';

const RebuildValueInput = builder.inputType('RebuildValueInput', {
  description: 'The value of a secret or config of the lost cluster. Skep does not store, log or return it.',
  fields: (t) => ({
    name: t.string({ required: true }),
    value: t.string({ required: true }),
    encoding: t.field({ type: ValueEncodingEnum, description: 'Default UTF8.' }),
  }),
});
const RebuildPlacementInput = builder.inputType('RebuildPlacementInput', {
  description: 'The node on which a service runs. It replaces the constraints that rule this node out.',
  fields: (t) => ({
    service: t.string({ required: true, description: 'The name of the service.' }),
    node: t.string({ required: true, description: 'The hostname of the node, or the name of its host.' }),
  }),
});

operationMutation(rebuildClusterMutation, {
  description:
    'Restores a cluster whose managers are all lost in a new, empty one. Only for owners. It creates the settings, secrets, configs and networks, moves the remaining hosts, which stops their tasks, and creates the services on the hosts that have their data. One-time services are not created, except scheduled ones, with 0 replicas. Each step is an operation of its own. Finally, the new cluster takes over the name, versions, grants, approvals, channels and repositories. The targets list the steps, and the warnings what is not restored. `Cluster.stepsAfterRebuild` lists what is left to do. Run it again to continue. Safety check: LOCAL_DATA, for anonymous volumes. Codes: NOT_CONFIRMED, HAS_QUORUM, CLUSTER_NOT_EMPTY; NOT_FOUND for a missing value; LOCAL_DATA for a service that would start without its data; STALE_NETWORK if a host has kept a network of the old swarm.',
  fields: (t) => ({
    cluster: t.id({ required: true, description: 'The lost cluster.' }),
    into: t.id({ required: true, description: 'The new cluster.' }),
    confirm: t.string({ required: true, description: 'The name of the lost cluster, to confirm.' }),
    poweredOff: t.stringList({
      description: 'The names of the silent hosts that are off for good. Any other counts as running.',
    }),
    secrets: t.field({ type: [RebuildValueInput] }),
    configs: t.field({ type: [RebuildValueInput], description: 'For configs that no stored version has.' }),
    placements: t.field({
      type: [RebuildPlacementInput],
      description: 'For data that you restored on a node.',
    }),
    startEmpty: t.stringList({ description: 'The services that may start without their data.' }),
    skip: t.stringList({ description: 'The services to leave out.' }),
  }),
});
