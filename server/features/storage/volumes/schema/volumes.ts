// The volumes query and its types.
import { FailureRef } from '../../../../audit/schema/record.ts';
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { Failure, toFailureInfo } from '../../../../platform/failure.ts';
import { remedies } from '../../../../platform/remedies.ts';
import type { Cluster, ObservedNode } from '../../../../swarm/clusters/cluster.ts';
import { listQueriedClusters } from '../../../../swarm/clusters/query-scope.ts';
import type { VolumeUser } from '../volume-users.ts';
import { listVolumes, type Volume, type VolumeGap } from '../volumes.ts';

const maxVolumes = 10_000;

const VolumeServiceRef = builder.objectRef<VolumeUser>('VolumeService').implement({
  description: 'A service whose tasks mount a volume, or did.',
  fields: (t) => ({
    serviceId: t.exposeID('id'),
    name: t.exposeString('name'),
    movedTo: t.exposeString('movedTo', {
      nullable: true,
      description: 'Hostname of the node where it now runs without this volume’s data.',
    }),
  }),
});

const VolumeRef = builder.objectRef<Volume>('Volume').implement({
  description: 'A volume on one node. Volumes of the same name on other nodes can have other data.',
  fields: (t) => ({
    name: t.exposeString('name'),
    nodeId: t.id({ resolve: ({ node }) => node.id }),
    hostname: t.string({ resolve: ({ node }) => node.hostname }),
    hostId: t.exposeID('hostId', { description: 'For `pruneHosts`, which removes volumes.' }),
    driver: t.exposeString('driver', { nullable: true, description: 'Null: older agents do not report it.' }),
    stack: t.exposeString('stack', { nullable: true, description: 'The stack that created it.' }),
    bytes: t.exposeFloat('bytes', {
      nullable: true,
      description: 'Null: it was not measured, or its driver cannot tell.',
    }),
    inUse: t.exposeBoolean('isUsed', { description: 'A container has it, running or not.' }),
    isShared: t.exposeBoolean('isShared', { description: 'It is storage that other nodes can mount too.' }),
    lastService: t.exposeString('lastService', {
      nullable: true,
      description: 'The last service that used it, which may have been removed.',
    }),
    anonymousPath: t.exposeString('anonymousPath', {
      nullable: true,
      description: 'Where an anonymous volume is mounted.',
    }),
    isStale: t.boolean({
      description: 'Its data was moved to another node, so it is outdated. `removeStaleVolume` deletes it.',
      resolve: ({ stale }) => stale !== null,
    }),
    staleSince: t.field({ type: 'DateTime', nullable: true, resolve: ({ stale }) => stale?.since }),
    currentHostname: t.string({
      nullable: true,
      description: 'For a stale copy: the node with the current one, if Skep knows it.',
      resolve: ({ stale }) => stale?.currentHostname,
    }),
    services: t.expose('services', { type: [VolumeServiceRef] }),
    containers: t.exposeStringList('containers', { description: 'Those that belong to no service.' }),
  }),
});

const VolumeGapRef = builder.objectRef<VolumeGap>('VolumeGap').implement({
  description: 'A node whose volumes, or their sizes, could not be read.',
  fields: (t) => ({
    nodeId: t.id({ resolve: ({ node }) => node.id }),
    hostname: t.string({ resolve: ({ node }) => node.hostname }),
    isListed: t.exposeBoolean('isListed', { description: 'Only the sizes are missing.' }),
    failure: t.field({
      type: FailureRef,
      resolve: ({ failure }, _, { principals, requester }) => ({
        ...toFailureInfo(failure),
        // The hint can quote the agent's settings.
        ...(principals.isLimitedToStacks(requester.actor) && { hint: null }),
      }),
    }),
  }),
});

const VolumeListRef = builder.objectRef<{ volumes: Volume[]; gaps: VolumeGap[] }>('VolumeList').implement({
  description: 'The volumes of a cluster. It is complete if `gaps` is empty and `omitted` is 0.',
  fields: (t) => ({
    items: t.field({
      type: [VolumeRef],
      description: 'Sorted by name and hostname.',
      resolve: ({ volumes }) => volumes.slice(0, maxVolumes),
    }),
    omitted: t.int({
      description: 'The number of volumes beyond the first 10,000. Select a node to see them.',
      resolve: ({ volumes }) => Math.max(0, volumes.length - maxVolumes),
    }),
    gaps: t.expose('gaps', { type: [VolumeGapRef] }),
  }),
});

/** A machine that joined again has several nodes with its hostname. */
const selectNodes = ({ nodes, name }: Cluster, ref: string | null | undefined): ObservedNode[] => {
  const all = [...nodes.values()];
  if (ref == null) return all;
  const text = ref.trim().toLowerCase();
  const found = all.filter(({ id, hostname }) => id === text || hostname.toLowerCase() === text);
  if (found.length === 0) throw new Failure('NOT_FOUND', `${name} has no node ${ref}`, remedies.listNodes);
  return found;
};

const compareText = (a: string, b: string): number => (a < b ? -1 : Number(a > b));

builder.queryField('volumes', (t) =>
  t.field({
    type: VolumeListRef,
    nullable: true,
    ...withPermission(
      'cluster:read',
      'The volumes on the nodes of a cluster, read live from their agents. A key for stacks sees those that its stacks created or mount. Null if the cluster does not exist or you may not see it. Codes: NOT_FOUND.',
    ),
    extensions: { cost: 5_000 },
    args: {
      cluster: t.arg.id({ required: true }),
      node: t.arg.string({ description: 'Id or hostname. Default: all nodes.' }),
      withSizes: t.arg.boolean({
        description: 'Also measure them. Each engine walks its volumes, and gets 30 seconds for it.',
      }),
    },
    resolve: async (_, args, context) => {
      const [cluster] = listQueriedClusters(context, args.cluster);
      if (!cluster) return null;
      const { volumes, gaps } = await listVolumes(context, cluster, {
        nodes: selectNodes(cluster, args.node),
        withSizes: args.withSizes ?? false,
        withFormerNodes: args.node == null,
        stacks: context.principals.getStackScope(context.requester.actor, 'cluster:read', cluster.id),
      });
      volumes.sort((a, b) => compareText(a.name, b.name) || compareText(a.node.hostname, b.node.hostname));
      gaps.sort((a, b) => compareText(a.node.hostname, b.node.hostname));
      return { volumes, gaps };
    },
  }),
);
