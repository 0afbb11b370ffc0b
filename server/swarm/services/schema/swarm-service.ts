// The GraphQL types of a Docker service.

import { builder, deprecateId } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { totalCountField } from '../../../graphql/pagination.ts';
import { projectionFields } from '../../../graphql/projection.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import { findDownSince } from '../../clusters/health/node-presence.ts';
import { getServicePlace } from '../../clusters/object-rules/stack-scope.ts';
import { LabelRef } from '../../nodes/schema/node.ts';
import { TaskRef } from '../../nodes/schema/task.ts';
import type { Task } from '../../tasks/tasks.ts';
import { toInspectOutput } from '../read.ts';
import type { CachedService, SwarmState } from '../state.ts';
import { getEnvName, type Service } from '../swarm-service.ts';
import { ServiceModeEnum } from './enums.ts';

/** `staleState` is the state that a service was taken from because the caller accepts stale data. */
export type ServiceView = CachedService & { staleState?: SwarmState };

export const listStaleServices = (staleState: SwarmState, clusterId: string): ServiceView[] =>
  staleState.services(clusterId).map((service) => ({ ...service, staleState }));

const nullable = { nullable: true } as const;
type ServiceField<Name extends keyof Service> = NonNullable<Service[Name]>;

const mayReadValues = ({ principals, requester }: Context, service: ServiceView): boolean =>
  principals.authorize(requester.actor, 'service:write', getServicePlace(service.clusterId, service));

const EnvRef = builder.objectRef<{ name: string; value: string | null }>('EnvironmentVariable').implement({
  description: 'An environment variable of a service.',
  fields: (t) => ({
    name: t.exposeString('name'),
    value: t.exposeString('value', {
      nullable: true,
      description: 'Null without the permission service:write, and always in `ServiceEvent.service`.',
    }),
  }),
});
const MountRef = builder.objectRef<ServiceField<'mounts'>[number]>('Mount').implement({
  description: 'A volume, host path or tmpfs in the containers of a service.',
  fields: (t) => ({
    type: t.string({
      description: 'BIND, VOLUME, TMPFS, or another of Docker’s types in capitals.',
      resolve: ({ type }) => type.toUpperCase(),
    }),
    source: t.exposeString('source', nullable),
    target: t.exposeString('target'),
    readOnly: t.exposeBoolean('readOnly'),
  }),
});
const FileRef = builder.objectRef<ServiceField<'secrets'>[number]>('ServiceFileReference').implement({
  description: 'A secret or config that tasks get as a file. Does not include the value.',
  fields: (t) => ({
    id: t.exposeID('id', deprecateId('objectId')),
    objectId: t.exposeID('id'),
    name: t.exposeString('name'),
    fileName: t.exposeString('fileName', nullable),
    uid: t.exposeString('uid', nullable),
    gid: t.exposeString('gid', nullable),
    mode: t.exposeInt('mode', { nullable: true, description: 'File mode as a decimal number: 292 is 0444.' }),
  }),
});
const ResourcesRef = builder.objectRef<ServiceField<'resources'>>('ServiceResourceAmounts').implement({
  description: 'Limits and reservations per task. Null: none.',
  fields: (t) => ({
    cpuLimit: t.exposeFloat('cpuLimit', { nullable: true, description: 'Number of CPUs.' }),
    memoryLimitBytes: t.exposeFloat('memoryLimitBytes', nullable),
    cpuReservation: t.exposeFloat('cpuReservation', {
      nullable: true,
      description: 'Number of CPUs reserved.',
    }),
    memoryReservationBytes: t.exposeFloat('memoryReservationBytes', nullable),
  }),
});
const RestartRef = builder.objectRef<ServiceField<'restartPolicy'>>('RestartPolicy').implement({
  description: 'How Swarm replaces the tasks of a service that have ended.',
  fields: (t) => ({
    condition: t.string({
      nullable: true,
      description: 'NONE, ON_FAILURE or ANY.',
      resolve: ({ condition }) => condition?.toUpperCase().replaceAll('-', '_') ?? null,
    }),
    delaySeconds: t.exposeFloat('delaySeconds', nullable),
    maxAttempts: t.exposeInt('maxAttempts', nullable),
    windowSeconds: t.exposeFloat('windowSeconds', nullable),
  }),
});
const PolicyRef = builder.objectRef<ServiceField<'updateConfig'>>('UpdatePolicy').implement({
  description: 'https://docs.docker.com/engine/swarm/services/#configure-a-services-update-behavior',
  fields: (t) => ({
    parallelism: t.exposeInt('parallelism', {
      nullable: true,
      description: 'Number of tasks to update at once. 0: all.',
    }),
    delaySeconds: t.exposeFloat('delaySeconds', nullable),
    failureAction: t.string({
      nullable: true,
      description: 'PAUSE, CONTINUE or ROLLBACK.',
      resolve: ({ failureAction }) => failureAction?.toUpperCase() ?? null,
    }),
    monitorSeconds: t.exposeFloat('monitorSeconds', nullable),
    maxFailureRatio: t.exposeFloat('maxFailureRatio', nullable),
    order: t.string({
      nullable: true,
      description: 'STOP_FIRST or START_FIRST.',
      resolve: ({ order }) => order?.toUpperCase().replaceAll('-', '_') ?? null,
    }),
  }),
});
export const PortRef = builder.objectRef<ServiceField<'ports'>[number]>('PublishedPort').implement({
  description: 'A port that a service publishes.',
  ...projectionFields({ itself: ['target', 'published', 'protocol', 'mode'] }),
  fields: (t) => ({
    target: t.exposeInt('target', { description: 'Port in the container.' }),
    published: t.exposeInt('published', { nullable: true, description: 'Null: Docker chooses.' }),
    protocol: t.string({ resolve: ({ protocol }) => protocol.toUpperCase() }),
    mode: t.string({ description: 'INGRESS or HOST.', resolve: ({ mode }) => mode.toUpperCase() }),
  }),
});
const UpdateStatusRef = builder.objectRef<ServiceField<'updateStatus'>>('ServiceUpdateStatus').implement({
  description: 'State of the latest update or rollback.',
  ...projectionFields({ itself: ['state', 'startedAt', 'completedAt', 'message'] }),
  fields: (t) => ({
    state: t.string({
      description: 'UPDATING, PAUSED, COMPLETED, ROLLBACK_STARTED, ROLLBACK_PAUSED or ROLLBACK_COMPLETED.',
      resolve: ({ state }) => state.toUpperCase(),
    }),
    startedAt: t.expose('startedAt', { type: 'DateTime', nullable: true }),
    completedAt: t.expose('completedAt', { type: 'DateTime', nullable: true }),
    message: t.exposeString('message', nullable),
  }),
});

const downNodeIdsByCluster = new WeakMap<Cluster, ReadonlySet<string>>();
/** Returns the ids of the nodes that are down. The result is cached for each snapshot of a cluster. */
const getDownNodeIds = (cluster: Cluster | null): ReadonlySet<string> => {
  if (cluster === null) return new Set();
  const cached = downNodeIdsByCluster.get(cluster);
  if (cached) return cached;
  const down = new Set([...cluster.nodes.values()].flatMap((node) => (findDownSince(node) ? [node.id] : [])));
  downNodeIdsByCluster.set(cluster, down);
  return down;
};

const sortNewestFirst = (tasks: readonly Task[]): Task[] =>
  tasks.toSorted((a, b) => (a.createdAt < b.createdAt ? 1 : -1));

export const ServiceRef = builder.objectRef<ServiceView>('Service').implement({
  description: 'A service of a swarm.',
  // These are the fields that lists display.
  ...projectionFields({
    itself: [
      ...['id', 'name', 'clusterId', 'labels', 'mode', 'replicas', 'image', 'ports', 'updateStatus'],
      ...[
        'desiredTasks',
        'completedTasks',
        'maxReplicasPerNode',
        'canRollBack',
        'version',
        'createdAt',
        'updatedAt',
      ],
    ],
    now: ['runningTasks', 'tasks', 'stale'],
  }),
  fields: (t) => ({
    id: t.exposeID('id'),
    name: t.exposeString('name'),
    clusterId: t.exposeID('clusterId'),
    labels: t.expose('labels', { type: [LabelRef] }),
    mode: t.expose('mode', { type: ServiceModeEnum }),
    replicas: t.exposeInt('replicas', { nullable: true, description: 'Null for a global service.' }),
    image: t.exposeString('image', nullable),
    command: t.exposeStringList('command', { description: 'Replaces the image’s entrypoint.' }),
    args: t.exposeStringList('args'),
    hostname: t.exposeString('hostname', nullable),
    user: t.exposeString('user', nullable),
    workingDirectory: t.exposeString('workingDirectory', nullable),
    stopGraceSeconds: t.exposeFloat('stopGraceSeconds', nullable),
    env: t.field({
      type: [EnvRef],
      resolve: (service, _, context) => {
        const withValues = mayReadValues(context, service);
        return service.env.map((variable) => {
          const name = getEnvName(variable);
          return { name, value: withValues && variable !== name ? variable.slice(name.length + 1) : null };
        });
      },
    }),
    containerLabels: t.expose('containerLabels', { type: [LabelRef] }),
    mounts: t.expose('mounts', { type: [MountRef] }),
    secrets: t.expose('secrets', { type: [FileRef] }),
    configs: t.expose('configs', { type: [FileRef] }),
    capabilitiesAdd: t.exposeStringList('capabilitiesAdd'),
    privileged: t.exposeStringList('privileged', {
      description:
        'What gives the service access to its hosts: bind mounts, capabilities, the host network. Empty: nothing.',
    }),
    constraints: t.exposeStringList('constraints'),
    preferences: t.exposeStringList('preferences', { description: 'Labels that tasks are spread over.' }),
    maxReplicasPerNode: t.exposeInt('maxReplicasPerNode', {
      nullable: true,
      description: 'Null: no limit.',
    }),
    resources: t.expose('resources', { type: ResourcesRef }),
    restartPolicy: t.expose('restartPolicy', { type: RestartRef, nullable: true }),
    updateConfig: t.expose('updateConfig', { type: PolicyRef, nullable: true }),
    rollbackConfig: t.expose('rollbackConfig', { type: PolicyRef, nullable: true }),
    networks: t.exposeStringList('networks', { description: 'Network ids.' }),
    endpointMode: t.string({
      description: 'VIP or DNSRR.',
      resolve: ({ endpointMode }) => endpointMode.toUpperCase(),
    }),
    ports: t.field({
      type: [PortRef],
      description: 'With the ports that Docker chose.',
      resolve: ({ openPorts, ports }) => openPorts ?? ports,
    }),
    desiredTasks: t.exposeInt('desiredTasks', nullable),
    runningTasks: t.int({
      nullable: true,
      description: 'Without tasks on nodes that are down, which Docker counts as running.',
      resolve: ({ clusterId, id, runningTasks, staleState }, _, { clusters, state }) => {
        const down = getDownNodeIds(clusters.find(clusterId));
        if (!runningTasks || down.size === 0) return runningTasks;
        const isLost = ({ state: taskState, nodeId }: Task) =>
          taskState === 'RUNNING' && nodeId !== null && down.has(nodeId);
        return Math.max(0, runningTasks - (staleState ?? state).tasks(clusterId, id).filter(isLost).length);
      },
    }),
    completedTasks: t.exposeInt('completedTasks', {
      nullable: true,
      description: 'Completed tasks of a job. Null for other services.',
    }),
    updateStatus: t.expose('updateStatus', {
      type: UpdateStatusRef,
      nullable: true,
      description: 'Null if no change has needed new tasks yet.',
    }),
    canRollBack: t.exposeBoolean('canRollBack', {
      description:
        'Whether Docker has a previous spec. After a rollback you started, that is the spec you left. After an automatic rollback there is none.',
    }),
    docker: t.field({
      type: 'JSON',
      nullable: true,
      description:
        'The service as `docker service inspect` prints it, read live unless it is stale. Without the permission service:write, environment variables and options of drivers have no values. Null if it is gone.',
      extensions: { cost: 500 },
      resolve: (service, _, context) => {
        const { clusterId, id, staleState } = service;
        const { services, lastKnown } = context;
        const withValues = mayReadValues(context, service);
        const readLive = () => services.docker(clusterId, id, withValues);
        if (!staleState) return readLive();
        return lastKnown.readWithFallback(clusterId, readLive, async () => {
          const [raw] = await lastKnown.readEngineServices(clusterId, [id]);
          return raw ? toInspectOutput(raw, withValues) : readLive();
        });
      },
    }),
    version: t.exposeInt('version', { description: 'Docker’s Version.Index.' }),
    createdAt: t.expose('createdAt', { type: 'DateTime' }),
    updatedAt: t.expose('updatedAt', { type: 'DateTime' }),
    tasks: t.field({
      type: [TaskRef],
      nullable: true,
      description:
        'Tasks that Docker still lists, newest first. Null, with an error, if they are not known yet and cannot be read.',
      extensions: { cost: 500 },
      resolve: ({ clusterId, id, staleState }, _, { services, state }) => {
        const known = staleState ?? state;
        if (known.knowsTasks(clusterId, id)) return sortNewestFirst(known.tasks(clusterId, id));
        return services.one(clusterId, id).then((found) => sortNewestFirst(found?.tasks ?? []));
      },
    }),
    stale: t.boolean({
      description: 'The last read of the services failed, so this may be out of date.',
      resolve: ({ clusterId, staleState }, _, { services }) =>
        staleState !== undefined || !services.isCurrent(clusterId),
    }),
  }),
});

type ServicePageMeta = { clusterId: string; observedAt: Date | null; isStale: boolean };
export const ServiceConnection = builder.connectionObject(
  {
    type: ServiceRef,
    name: 'ServiceConnection',
    ...projectionFields({ itself: ['edges', 'pageInfo', 'totalCount', 'observedAt'], now: ['stale'] }),
    fields: (t) => ({
      totalCount: t.int(totalCountField),
      observedAt: t.field({
        type: 'DateTime',
        nullable: true,
        description:
          'When all services of the cluster were last read. Changes since then are in the list, too.',
        resolve: (page) => (page as unknown as ServicePageMeta).observedAt,
      }),
      stale: t.boolean({
        description: 'The last read of the services failed, so the list may be out of date.',
        resolve: (page, _, { services }) => {
          const { clusterId, isStale } = page as unknown as ServicePageMeta;
          return isStale || !services.isCurrent(clusterId);
        },
      }),
    }),
  },
  projectionFields({ itself: ['cursor', 'node'] }),
);
