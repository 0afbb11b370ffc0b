// The Network type and its nested types.

import type { AttachedService, Network, Subnet } from '../../../../protocol/results/networks.ts';
import { toLabelList } from '../../../../shared/labels.ts';
import { builder, deprecateId, withPermission } from '../../../graphql/builder.ts';
import { totalCountField } from '../../../graphql/pagination.ts';
import { isClusterMember } from '../../../hosts/host.ts';
import { getKernelFeatureState } from '../../../hosts/kernel.ts';
import { HostRef } from '../../../hosts/schema/host.ts';
import { clusterField } from '../../clusters/schema/cluster.ts';
import { LabelRef } from '../../nodes/schema/node.ts';
import { type DiscoveryName, type discoveryKinds, listDiscoveryNames } from '../discovery.ts';
import { listAttachedServices } from '../network.ts';

/** A network with the services from the same read, so that its attachments are consistent with it. */
export type NetworkView = Network & { clusterId: string; services: readonly AttachedService[] };

const SubnetRef = builder.objectRef<Subnet>('NetworkSubnet').implement({
  description: 'An address range of a network.',
  fields: (t) => ({
    subnet: t.exposeString('subnet', { description: 'In CIDR notation.' }),
    gateway: t.exposeString('gateway', { nullable: true }),
    ipRange: t.exposeString('ipRange', {
      nullable: true,
      description: 'The part of the subnet that addresses are taken from. Null: all of it.',
    }),
  }),
});

const DiscoveryKindEnum = builder.enumType('DiscoveryKind', {
  description: 'What a service name resolves to.',
  values: {
    VIRTUAL_IP: {
      description:
        'One address for all tasks. The kernel spreads connections, which needs IPVS on the host that connects.',
    },
    DNS_ROUND_ROBIN: { description: 'The addresses of all tasks, in changing order.' },
    TASKS: { description: 'The addresses of all tasks, in any endpoint mode.' },
  } satisfies Record<(typeof discoveryKinds)[number], { description: string }>,
});

const DiscoveryRef = builder.objectRef<DiscoveryName & { clusterId: string }>('ServiceDiscovery').implement({
  description: 'A DNS name of a service. Works only in this network.',
  fields: (t) => ({
    name: t.exposeString('name', {
      description: 'The service’s name, an alias, or `tasks.` with one of them.',
    }),
    kind: t.expose('kind', { type: DiscoveryKindEnum }),
    missingOn: t.field({
      type: [HostRef],
      nullable: true,
      ...withPermission(
        'host:read',
        'Hosts where the name resolves but connections fail, because the kernel lacks IPVS.',
      ),
      resolve: ({ kind, clusterId }, _, { hosts }) =>
        kind === 'VIRTUAL_IP'
          ? hosts
              .sorted()
              .filter(
                (host) =>
                  isClusterMember(host, clusterId) && getKernelFeatureState(host, 'virtualIps') === 'MISSING',
              )
          : [],
    }),
  }),
});

const NetworkServiceRef = builder
  .objectRef<{ service: AttachedService; network: Network; clusterId: string }>('NetworkService')
  .implement({
    description: 'A service attached to a network.',
    fields: (t) => ({
      id: t.id({ ...deprecateId('serviceId'), resolve: ({ service }) => service.id }),
      serviceId: t.id({ resolve: ({ service }) => service.id }),
      name: t.string({ resolve: ({ service }) => service.name }),
      virtualIp: t.string({
        nullable: true,
        description: 'Null with DNS round robin, or if no address is assigned yet.',
        resolve: ({ service, network }) =>
          service.networks.find(({ id }) => id === network.id)?.virtualIp ?? null,
      }),
      discovery: t.field({
        type: [DiscoveryRef],
        description: 'Empty on the ingress network, which has no service discovery.',
        resolve: ({ service, network, clusterId }) =>
          listDiscoveryNames(service, network).map((found) => ({ ...found, clusterId })),
      }),
    }),
  });

export const NetworkRef = builder.objectRef<NetworkView>('Network').implement({
  description: 'A swarm network, which spans all hosts of the cluster. Read live from a manager.',
  fields: (t) => ({
    id: t.exposeID('id'),
    name: t.exposeString('name'),
    cluster: t.field(clusterField),
    driver: t.string({
      nullable: true,
      description:
        'Null if the swarm has assigned no addresses, for example because the subnet is taken. Services that use the network wait.',
      resolve: ({ driver }) => driver || null,
    }),
    scope: t.exposeString('scope'),
    attachable: t.exposeBoolean('attachable', { description: 'Containers without a service can join.' }),
    encrypted: t.exposeBoolean('encrypted', {
      description:
        'Traffic between hosts uses IPsec. Hosts whose kernel lacks ESP silently drop the packets.',
    }),
    ingress: t.exposeBoolean('ingress', {
      description: 'The routing mesh uses this network for published ports.',
    }),
    internal: t.exposeBoolean('internal', { description: 'No access to outside networks.' }),
    ipv6: t.exposeBoolean('ipv6'),
    subnets: t.expose('subnets', { type: [SubnetRef] }),
    labels: t.field({ type: [LabelRef], resolve: ({ labels }) => toLabelList(labels) }),
    services: t.field({
      type: [NetworkServiceRef],
      description: 'Attached services, sorted by name.',
      resolve: ({ services, ...network }) =>
        listAttachedServices(services, network.id).map((service) => ({
          service,
          network,
          clusterId: network.clusterId,
        })),
    }),
  }),
});

export const NetworkConnection = builder.connectionObject({
  type: NetworkRef,
  name: 'NetworkConnection',
  fields: (t) => ({
    totalCount: t.int(totalCountField),
  }),
});
