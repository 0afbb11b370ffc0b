// Adds `Service.pin`, and the mutations that pin and unpin a service.
import { followsPin, isPinHeld } from '../../../../shared/service-pins.ts';
import { builder } from '../../../graphql/builder.ts';
import { dependsOn, projectionFields } from '../../../graphql/projection.ts';
import { operationMutation } from '../../../operations/schema/operation-mutation.ts';
import { hasPinLabel, listNodeIdsOfHosts } from '../data/pins/labels.ts';
import { pinServiceMutation } from '../data/pins/pin.ts';
import { unpinServiceMutation } from '../data/pins/unpin.ts';
import { ServiceRef } from './swarm-service.ts';

type PinnedHost = { id: string; name: string; nodeId: string | null; isHeld: boolean };

const PinnedHostRef = builder.objectRef<PinnedHost>('PinnedHost').implement({
  description: 'A host to which a service is pinned.',
  ...projectionFields({ now: ['hostId', 'name', 'nodeId', 'isHeld'] }),
  fields: (t) => ({
    hostId: t.exposeID('id'),
    name: t.exposeString('name'),
    nodeId: t.exposeID('nodeId', {
      nullable: true,
      description: 'Null while the host is not in the cluster.',
    }),
    isHeld: t.exposeBoolean('isHeld', {
      description:
        'The pin is held, so no new task starts on this host. A hold lasts from when the node is Down until the old task there has stopped.',
    }),
  }),
});

const ServicePinRef = builder
  .objectRef<{ hosts: PinnedHost[]; isInEffect: boolean; isAutomatic: boolean }>('ServicePin')
  .implement({
    description: 'Keeps a service on certain hosts, with a node label `skep.pin.*` and a constraint on it.',
    ...projectionFields({ now: ['hosts', 'isInEffect', 'isAutomatic'] }),
    fields: (t) => ({
      hosts: t.expose('hosts', { type: [PinnedHostRef] }),
      isInEffect: t.exposeBoolean('isInEffect', {
        description:
          'False if the service lacks the constraint, or a label is missing. A problem then says what to do.',
      }),
      isAutomatic: t.exposeBoolean('isAutomatic', {
        description:
          'The cluster’s protection has added the pin, and removes it when the service no longer needs local data. `pinService` makes it an ordinary pin.',
      }),
    }),
  });

builder.objectField(ServiceRef, 'pin', (t) =>
  t.field({
    ...dependsOn('now'),
    type: ServicePinRef,
    nullable: true,
    description: 'Null if the service is not pinned.',
    resolve: (service, _, { pins, hosts, clusters }) => {
      const pin = pins.find(service.clusterId, service.name);
      if (!pin) return null;
      const nodes = clusters.find(service.clusterId)?.nodes;
      const pinned = pin.hostIds.map((id) => ({
        id,
        name: hosts.find(id)?.name ?? id,
        node: nodes?.get(listNodeIdsOfHosts(hosts, [id])[0] ?? ''),
      }));
      return {
        hosts: pinned
          .map(({ node, ...host }) => ({
            ...host,
            nodeId: node?.id ?? null,
            isHeld: isPinHeld(node?.labels ?? {}, service.name),
          }))
          .sort((a, b) => (a.name < b.name ? -1 : 1)),
        isAutomatic: pin.isAutomatic ?? false,
        isInEffect:
          followsPin(service) && pinned.every(({ node }) => !node || hasPinLabel(node, service.name)),
      };
    },
  }),
);

const serviceDescription =
  'Id or name. It can also be the name of a removed service that has left data or a pin.';

operationMutation(pinServiceMutation, {
  description:
    'Keeps a service on the hosts that have its data. Deployments, rollbacks and updates keep the pin, and a service that is created with the same name gets it. Tasks on those hosts keep running; for any other, it waits for the replacement. It needs no host access. A pin on several hosts allows one replica on each, with the warning REPLICAS_MAY_SWAP. Safety check LOCAL_DATA: the hosts lack data of the service. INVALID_ARGUMENT: it is a global service, a job, or a periodic or one-time service with replicas; a constraint rules out a host; or it has several hosts and start-first or too many replicas. It stays queued with the warning WAITS_FOR_UPDATE while an update replaces tasks or Docker monitors it. BUSY: that update has not ended within `waitSeconds`, or is paused with old tasks. A pin that moves a task, or whose task finds no node, does not wait for the monitor period, and warns with UPDATE_INTERRUPTED. Warning PREVIOUS_SPEC_REPLACED: only rollbackService still returns to the previous release.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    service: t.string({ required: true, description: serviceDescription }),
    hosts: t.stringList({
      description:
        'Ids or names of hosts or of their nodes. They replace those of an existing pin. Default: the hosts with its data.',
    }),
    deadlineSeconds: t.int({ description: 'Limit for the whole operation: 1 to 86,400. Default 600.' }),
  }),
});

operationMutation(unpinServiceMutation, {
  description:
    'Removes the pin of a service. Its tasks keep running, but their replacements may start on any node. A cluster with the protection level FULL remembers this, and does not pin the service again. Safety check LOCAL_DATA: a task waits for the host with its data, and would start without it. During an update, it waits or warns like pinService.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    service: t.string({ required: true, description: serviceDescription }),
  }),
});
