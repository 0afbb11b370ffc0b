// Adds the places of its data to the GraphQL type of a service.
import { builder } from '../../../../graphql/builder.ts';
import type { DataRecord } from '../../../../swarm/services/data/inventory/record.ts';
import { ServiceRef } from '../../../../swarm/services/schema/swarm-service.ts';

const ServiceDataRef = builder.objectRef<DataRecord>('ServiceData').implement({
  description: 'A volume or bind-mounted folder on one node that a service uses, or did.',
  fields: (t) => ({
    source: t.exposeString('source', { description: 'The volume’s name, or the path on the host.' }),
    anonymousPath: t.exposeString('path', {
      nullable: true,
      description: 'Where an anonymous volume is mounted.',
    }),
    nodeId: t.exposeID('nodeId'),
    hostname: t.exposeString('hostname'),
    isShared: t.boolean({
      description: 'The host reported it as storage that other nodes can mount too.',
      resolve: ({ isShared }) => isShared === true,
    }),
    movedTo: t.string({
      nullable: true,
      description: 'Hostname of the node where the service now runs without this data.',
      resolve: ({ move }) => move?.hostname,
    }),
  }),
});

/** A bind that counts as shared may be a socket or a device. */
const isListed = ({ kind, role, isEmpty, isShared }: DataRecord): boolean =>
  kind === 'BIND' ? role === 'HOME' && !isShared : role !== 'STALE' && (role !== 'ANONYMOUS' || !isEmpty);

builder.objectField(ServiceRef, 'data', (t) =>
  t.field({
    type: [ServiceDataRef],
    description:
      'Its volumes and local data folders, from the inventory of data, so also on nodes that are down. Without empty anonymous volumes and stale copies.',
    resolve: ({ id, clusterId }, _, { dataTracker }) =>
      dataTracker.listOfService(clusterId, id).filter(isListed),
  }),
);
