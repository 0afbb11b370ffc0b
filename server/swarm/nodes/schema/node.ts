// The Node type and its nested types.

import { toLabelList } from '../../../../shared/labels.ts';
import { AuditRecordRef, readTargetAuditRecords } from '../../../audit/schema/record.ts';
import { builder, withPermission } from '../../../graphql/builder.ts';
import { eventCursorField, totalCountField } from '../../../graphql/pagination.ts';
import { projectionFields } from '../../../graphql/projection.ts';
import { getHostNodeId } from '../../../hosts/host.ts';
import { findVisibleHost, HostRef } from '../../../hosts/schema/host.ts';
import { isStale } from '../../clusters/cluster.ts';
import { getInitialHealth } from '../../clusters/health/node-health.ts';
import { clusterField } from '../../clusters/schema/cluster.ts';
import { NodeRoleEnum } from '../../clusters/schema/enums.ts';
import type { NodeView } from '../node.ts';
import { AvailabilityEnum, NodeStateEnum, ReachabilityEnum } from './enums.ts';
import { NodeHealthRef } from './health.ts';
import { TaskRef } from './task.ts';

export const LabelRef = builder.objectRef<{ key: string; value: string }>('Label').implement({
  description: 'A key and its value.',
  ...projectionFields({ itself: ['key', 'value'] }),
  fields: (t) => ({
    key: t.exposeString('key'),
    value: t.exposeString('value', { description: 'Empty for a label without a value.' }),
  }),
});

const ManagerStatusRef = builder
  .objectRef<NonNullable<NodeView['managerStatus']>>('ManagerStatus')
  .implement({
    ...projectionFields({ itself: ['leader', 'reachability', 'address'] }),
    description: 'A manager’s state in the raft group.',
    fields: (t) => ({
      leader: t.exposeBoolean('leader'),
      reachability: t.expose('reachability', { type: ReachabilityEnum }),
      address: t.exposeString('address'),
    }),
  });
const NodeStatusRef = builder.objectRef<NodeView['status']>('NodeStatus').implement({
  description: 'Whether the managers hear from a node.',
  ...projectionFields({ itself: ['state', 'message', 'address'] }),
  fields: (t) => ({
    state: t.expose('state', { type: NodeStateEnum }),
    message: t.exposeString('message'),
    address: t.exposeString('address', {
      description:
        'The address that the managers see. Where Docker lists a manager at 0.0.0.0, its earlier or advertised address.',
    }),
  }),
});
const PlatformRef = builder.objectRef<NodeView['platform']>('Platform').implement({
  description: 'The operating system and CPU architecture of a node.',
  ...projectionFields({ itself: ['os', 'architecture'] }),
  fields: (t) => ({ os: t.exposeString('os'), architecture: t.exposeString('architecture') }),
});
const ResourcesRef = builder.objectRef<NodeView['resources']>('Resources').implement({
  description: 'The CPUs and memory of a node.',
  ...projectionFields({ itself: ['cpus', 'memoryBytes'] }),
  fields: (t) => ({ cpus: t.exposeFloat('cpus'), memoryBytes: t.exposeFloat('memoryBytes') }),
});
const PluginRef = builder.objectRef<NodeView['plugins'][number]>('Plugin').implement({
  description: 'A plugin of a node’s engine.',
  ...projectionFields({ itself: ['type', 'name'] }),
  fields: (t) => ({
    type: t.exposeString('type', { description: 'Network, Volume, Log, Authorization.' }),
    name: t.exposeString('name'),
  }),
});
const TlsInfoRef = builder.objectRef<NonNullable<NodeView['tlsInfo']>>('TLSInfo').implement({
  ...projectionFields({ itself: ['trustRoot', 'certIssuerSubject', 'certIssuerPublicKey'] }),
  description: 'The root CA that the node trusts, and the issuer of its certificate.',
  fields: (t) => ({
    trustRoot: t.exposeString('trustRoot', { description: 'PEM.' }),
    certIssuerSubject: t.exposeString('certIssuerSubject', { description: 'DER, base64.' }),
    certIssuerPublicKey: t.exposeString('certIssuerPublicKey', { description: 'DER, base64.' }),
  }),
});

export const NodeRef = builder.objectRef<NodeView>('Node').implement({
  ...projectionFields({
    itself: [
      'id',
      'hostname',
      'role',
      'observedRole',
      'managerStatus',
      'availability',
      'status',
      'health',
      'downSince',
      'labels',
      'engineLabels',
      'platform',
      'resources',
      'engineVersion',
      'plugins',
      'tlsInfo',
      'joinedAt',
      'updatedAt',
      'version',
    ],
    clusters: ['cluster', 'stale'],
  }),
  description:
    'A member of a swarm, as in `docker node ls`. This is not Relay’s Node interface, which Skep does not support.',
  fields: (t) => ({
    id: t.exposeID('id', { description: 'Docker’s node id. A host that joins again gets a new one.' }),
    hostname: t.exposeString('hostname', { description: 'Two nodes can have the same hostname.' }),
    cluster: t.field(clusterField),
    host: t.field({
      type: HostRef,
      nullable: true,
      ...withPermission(
        'host:read',
        'The node’s host, also while its engine is down. Null if it has no agent or has left.',
      ),
      resolve: ({ id }, _, context) => {
        const host = context.hosts.findByMember(id);
        return host && getHostNodeId(host) === id ? findVisibleHost(host.id, context) : null;
      },
    }),
    role: t.expose('role', { type: NodeRoleEnum, description: 'The desired role (Spec.Role).' }),
    observedRole: t.expose('observedRole', {
      type: NodeRoleEnum,
      description: 'MANAGER if the node is in the raft group.',
    }),
    managerStatus: t.expose('managerStatus', {
      type: ManagerStatusRef,
      nullable: true,
      description: 'Null if the node is not in the raft group.',
    }),
    availability: t.expose('availability', { type: AvailabilityEnum }),
    status: t.expose('status', {
      type: NodeStatusRef,
      description: 'What Docker said last. It does not change while no manager responds, so prefer `health`.',
    }),
    health: t.field({
      type: NodeHealthRef,
      description:
        'Whether the node works, and why not. `nodeChanged(fields: [HEALTH])` sends each change. An election, or a short restart of the server or an agent, does not change it. But a drained node stops being HEALTHY as soon as its agent disconnects.',
      resolve: (node) => ({ ...(node.health ?? getInitialHealth(node)), name: node.hostname || node.id }),
    }),
    downSince: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'When the node went Down, by the managers’ clock. Null if it is not Down.',
      resolve: ({ downSince }) => (downSince ? new Date(downSince) : null),
    }),
    labels: t.field({
      type: [LabelRef],
      description: 'Labels set with `docker node update`, sorted by key.',
      resolve: ({ labels }) => toLabelList(labels),
    }),
    engineLabels: t.field({
      type: [LabelRef],
      description: 'Labels from the engine’s own configuration.',
      resolve: ({ engineLabels }) => toLabelList(engineLabels),
    }),
    platform: t.expose('platform', { type: PlatformRef }),
    resources: t.expose('resources', { type: ResourcesRef }),
    engineVersion: t.exposeString('engineVersion'),
    plugins: t.expose('plugins', { type: [PluginRef] }),
    tlsInfo: t.field({
      type: TlsInfoRef,
      nullable: true,
      description: 'Null if Docker does not report it, and always on a node of an event.',
      resolve: ({ tlsInfo }) => tlsInfo ?? null,
    }),
    joinedAt: t.expose('joinedAt', { type: 'DateTime' }),
    updatedAt: t.expose('updatedAt', { type: 'DateTime' }),
    version: t.exposeInt('version', {
      description: 'Docker’s Version.Index. Grows with every write, including status changes.',
    }),
    stale: t.boolean({
      description: 'The last read of the cluster failed or could not be stored, so this may be out of date.',
      resolve: ({ clusterId }, _, { clusters }) => {
        const cluster = clusters.find(clusterId);
        return cluster !== null && isStale(cluster);
      },
    }),
    isResponding: t.boolean({
      nullable: true,
      description:
        'Whether its engine answers through its agent. It is current also while the node is `stale`. Null without an agent.',
      resolve: ({ id }, _, { hosts, agentConnections }) => {
        const host = hosts.findByMember(id);
        if (!host) return null;
        const connection = host.status === 'CONNECTED' ? agentConnections.get(host.id) : null;
        return connection !== null && (connection.isEngineResponding ?? Boolean(host.report?.swarm));
      },
    }),
    tasks: t.field({
      type: [TaskRef],
      nullable: true,
      description: 'Read live from a manager. Null, with an error, if that fails.',
      extensions: { cost: 500 },
      resolve: ({ clusterId, id }, _, { clusters, workload }) =>
        clusters.find(clusterId) ? workload.ofNode(clusterId, id) : null,
    }),
    runningTaskCount: t.int({
      nullable: true,
      description:
        'As Skep last saw them, so it is cheap in lists. Null if the node is not Ready or the tasks could not be read.',
      resolve: ({ clusterId, id, status }, _, { state }) =>
        status.state === 'READY' ? state.countRunningTasks(clusterId, id) : null,
    }),
    history: t.field({
      type: [AuditRecordRef],
      nullable: true,
      ...withPermission('audit:read', 'Audit records about the node, newest first.'),
      extensions: { cost: 200 },
      args: { first: t.arg.int({ defaultValue: 20 }) },
      resolve: ({ id }, { first }, context) => readTargetAuditRecords(context, id, first),
    }),
  }),
});

export const NodeConnection = builder.connectionObject(
  {
    type: NodeRef,
    name: 'NodeConnection',
    ...projectionFields({ itself: ['edges', 'pageInfo', 'totalCount'], events: ['eventCursor'] }),
    fields: (t) => ({
      totalCount: t.int(totalCountField),
      eventCursor: t.string(eventCursorField),
    }),
  },
  projectionFields({ itself: ['cursor', 'node'] }),
);
