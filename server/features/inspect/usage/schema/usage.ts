// GraphQL fields for the resource usage of hosts, nodes, services and tasks.
import { builder } from '../../../../graphql/builder.ts';
import { dependsOn, projectionFields } from '../../../../graphql/projection.ts';
import { HostRef } from '../../../../hosts/schema/host.ts';
import { NodeRef } from '../../../../swarm/nodes/schema/node.ts';
import { TaskRef } from '../../../../swarm/nodes/schema/task.ts';
import { ServiceRef } from '../../../../swarm/services/schema/swarm-service.ts';
import { toHostSubject, toServiceSubject } from '../history/subjects.ts';
import type { HostUsage, ServiceUsage, TaskUsage } from '../usage.ts';

const nullable = { nullable: true } as const;

const HostUsageRef = builder.objectRef<HostUsage>('HostUsage').implement({
  description: 'How full a host is. Null: its agent cannot tell.',
  fields: (t) => ({
    at: t.expose('at', { type: 'DateTime', description: 'In a history: the begin of the ten minutes.' }),
    cpuPercent: t.exposeFloat('cpuPercent', { ...nullable, description: '100: all cores are busy.' }),
    memoryUsedBytes: t.exposeFloat('memoryUsedBytes', { ...nullable, description: 'Without caches.' }),
    memoryTotalBytes: t.exposeFloat('memoryTotalBytes', nullable),
    diskUsedBytes: t.exposeFloat('diskUsedBytes', {
      ...nullable,
      description:
        'Of the file system with Docker’s data, or of the one with containerd’s images if that is fuller.',
    }),
    diskTotalBytes: t.exposeFloat('diskTotalBytes', {
      ...nullable,
      description: 'Without the part that is reserved for root.',
    }),
    inodesUsed: t.exposeFloat('inodesUsed', {
      ...nullable,
      description: 'Files on that file system. Without free inodes, it takes no new files.',
    }),
    inodesTotal: t.exposeFloat('inodesTotal', {
      ...nullable,
      description: 'Null also for file systems without a limit.',
    }),
    receivedBytesPerSecond: t.exposeFloat('receivedBytesPerSecond', {
      ...nullable,
      description: 'Over network cards, without traffic between containers of the host.',
    }),
    sentBytesPerSecond: t.exposeFloat('sentBytesPerSecond', nullable),
  }),
});

const taskCpuDescription = 'As in `docker stats`: 100 is one core.';
const TaskUsageRef = builder.objectRef<TaskUsage>('TaskUsage').implement({
  description: 'CPU and memory of a task. Null: the agent cannot tell.',
  fields: (t) => ({
    at: t.expose('at', { type: 'DateTime', description: 'In a history: the begin of the hour.' }),
    cpuPercent: t.exposeFloat('cpuPercent', { ...nullable, description: taskCpuDescription }),
    memoryUsedBytes: t.exposeFloat('memoryUsedBytes', { ...nullable, description: 'Without caches.' }),
    memoryLimitBytes: t.exposeFloat('memoryLimitBytes', { ...nullable, description: 'Null: no limit.' }),
  }),
});
const ServiceUsageRef = builder.objectRef<ServiceUsage>('ServiceUsage').implement({
  description: 'CPU and memory of all running tasks of a service together.',
  ...projectionFields({
    itself: ['at', 'tasks', 'cpuPercent', 'memoryUsedBytes', 'memoryLimitBytes'],
  }),
  fields: (t) => ({
    at: t.expose('at', { type: 'DateTime' }),
    tasks: t.exposeInt('tasks', {
      description: 'Number of tasks that are included. Tasks on nodes without a connected agent are not.',
    }),
    cpuPercent: t.exposeFloat('cpuPercent', { ...nullable, description: taskCpuDescription }),
    memoryUsedBytes: t.exposeFloat('memoryUsedBytes', { ...nullable, description: 'Without caches.' }),
    memoryLimitBytes: t.exposeFloat('memoryLimitBytes', {
      ...nullable,
      description: 'Null: at least one task has no limit.',
    }),
  }),
});

const currentDescription = 'Null if the agent has not reported it in the last minute.';
const historyDescription =
  'Averages of the last 24 hours, oldest first. `usageChart` also has peaks and a week.';
const historyCost = { extensions: { cost: 100 } };

builder.objectField(HostRef, 'usage', (t) =>
  t.field({
    type: HostUsageRef,
    nullable: true,
    description: currentDescription,
    resolve: ({ id }, _, { usage }) => {
      usage.markWatched([id]);
      return usage.getLiveHostUsage(id);
    },
  }),
);
builder.objectField(HostRef, 'usageHistory', (t) =>
  t.field({
    type: [HostUsageRef],
    description: historyDescription,
    ...historyCost,
    resolve: ({ id }, _, { usageHistory }) => usageHistory.readLastDay(toHostSubject(id), 10),
  }),
);

builder.objectField(NodeRef, 'usage', (t) =>
  t.field({
    type: HostUsageRef,
    nullable: true,
    description: `${currentDescription} Null also for a node without an agent.`,
    resolve: ({ id }, _, { usage, hosts }) => {
      const host = hosts.findByNode(id);
      if (!host) return null;
      usage.markWatched([host.id]);
      return usage.getLiveHostUsage(host.id);
    },
  }),
);
builder.objectField(NodeRef, 'usageHistory', (t) =>
  t.field({
    type: [HostUsageRef],
    description: historyDescription,
    ...historyCost,
    resolve: ({ id }, _, { usageHistory, hosts }) => {
      const host = hosts.findByNode(id);
      return host ? usageHistory.readLastDay(toHostSubject(host.id), 10) : [];
    },
  }),
);

builder.objectField(TaskRef, 'usage', (t) =>
  t.field({
    type: TaskUsageRef,
    nullable: true,
    description: `${currentDescription} Null also for a task that does not run.`,
    resolve: ({ id, nodeId }, _, { usage, hosts }) => {
      const host = nodeId === null ? null : hosts.findByNode(nodeId);
      if (!host) return null;
      usage.markWatched([host.id]);
      return usage.getTaskUsage(host.id, id);
    },
  }),
);
builder.objectField(TaskRef, 'usageHistory', (t) =>
  t.field({
    type: [TaskUsageRef],
    description:
      'Averages of the last 24 hours, oldest first. Kept in memory: a new start of the server empties it.',
    ...historyCost,
    resolve: ({ id, nodeId }, _, { usage, hosts }) =>
      usage.getTaskHistory(hosts.findByNode(nodeId ?? '')?.id ?? '', id),
  }),
);

builder.objectField(ServiceRef, 'usage', (t) =>
  t.field({
    type: ServiceUsageRef,
    nullable: true,
    ...dependsOn('now'),
    description: 'Null if no agent has reported a running task in the last minute.',
    resolve: ({ id, clusterId }, _, { usage }) => {
      const found = usage.getServiceUsage(clusterId, id);
      usage.markWatched(found?.hosts ?? []);
      return found;
    },
  }),
);
builder.objectField(ServiceRef, 'usageHistory', (t) =>
  t.field({
    type: [TaskUsageRef],
    description: historyDescription,
    ...historyCost,
    resolve: (service, _, { usageHistory }) => usageHistory.readLastDay(toServiceSubject(service), 60),
  }),
);
