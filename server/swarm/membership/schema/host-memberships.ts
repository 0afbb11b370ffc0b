// The Host.memberships field, which lists the nodes that a host has been.
import { wholeCluster } from '../../../../shared/grants.ts';
import { toLabelList } from '../../../../shared/labels.ts';
import { builder } from '../../../graphql/builder.ts';
import type { HostMembership } from '../../../hosts/host.ts';
import { maxMemberships } from '../../../hosts/memberships.ts';
import { HostRef } from '../../../hosts/schema/host.ts';
import { NodeRoleEnum } from '../../clusters/schema/enums.ts';
import { AvailabilityEnum } from '../../nodes/schema/enums.ts';
import { LabelRef } from '../../nodes/schema/node.ts';
import { listMemberships } from '../host-memberships.ts';

const HostMembershipRef = builder.objectRef<HostMembership>('HostMembership').implement({
  description:
    'A node that a host is or was, with its last known settings. The drain and the demotion of a decommission do not count. Settings can be unknown for a node that was removed under Skep 0.3.0 or earlier.',
  fields: (t) => ({
    nodeId: t.exposeID('nodeId'),
    clusterId: t.exposeID('clusterId'),
    joinedAt: t.expose('joinedAt', { type: 'DateTime', nullable: true, description: 'Null if unknown.' }),
    leftAt: t.expose('leftAt', {
      type: 'DateTime',
      nullable: true,
      description: 'When Skep saw that the host had left or the node was removed. Null for the current node.',
    }),
    hostname: t.string({ nullable: true, resolve: ({ settings }) => settings?.hostname ?? null }),
    role: t.field({ type: NodeRoleEnum, nullable: true, resolve: ({ settings }) => settings?.role ?? null }),
    availability: t.field({
      type: AvailabilityEnum,
      nullable: true,
      resolve: ({ settings }) => settings?.availability ?? null,
    }),
    labels: t.field({
      type: [LabelRef],
      description: 'Sorted by key. Empty if unknown.',
      resolve: ({ settings }) => toLabelList(settings?.labels ?? {}),
    }),
  }),
});

builder.objectField(HostRef, 'memberships', (t) =>
  t.field({
    type: [HostMembershipRef],
    description: `The nodes that the host has been, newest first, at most ${maxMemberships}. Only those of clusters in which you have cluster:read.`,
    resolve: (host, _, { clusters, principals, requester }) =>
      listMemberships(clusters, host).filter(({ clusterId }) =>
        principals.authorize(requester.actor, 'cluster:read', wholeCluster(clusterId)),
      ),
  }),
);
