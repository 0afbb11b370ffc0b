// GraphQL fields for the stored usage history of hosts, nodes, services and stacks.

import { isInStackScope } from '../../../../../shared/grants.ts';
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { HostRef } from '../../../../hosts/schema/host.ts';
import { listClustersInScope } from '../../../../swarm/clusters/find.ts';
import { NodeRef } from '../../../../swarm/nodes/schema/node.ts';
import { ServiceRef } from '../../../../swarm/services/schema/swarm-service.ts';
import type { UsageChart } from '../history/history.ts';
import { maxMarksPerChart, type UsageMark } from '../history/mark-store.ts';
import type { StoredSeries } from '../history/sample-store.ts';
import { toHostSubject, toServiceSubject, toStackSubject, type UsageMetric } from '../history/subjects.ts';

const UsageRangeRef = builder.enumType('UsageRange', {
  description: 'The period of a usage chart, which ends now.',
  values: {
    HOUR: { description: 'One hour, in steps of a minute.' },
    DAY: { description: '24 hours, in steps of ten minutes.' },
    WEEK: { description: 'Seven days, in steps of an hour.' },
  },
});

const UsageMarkKindRef = builder.enumType('UsageMarkKind', {
  description: 'What a mark in a usage chart stands for.',
  values: {
    DEPLOYMENT: {
      description:
        'A service was created, or an update or rollback replaced its tasks. Scaling and restarts do not count.',
    },
    OUT_OF_MEMORY: { description: 'A process of a task was killed for lack of memory.' },
  },
});

const UsageMarkRef = builder.objectRef<UsageMark>('UsageMark').implement({
  description: 'An event that can explain a change in usage.',
  fields: (t) => ({
    kind: t.expose('kind', { type: UsageMarkKindRef }),
    at: t.expose('at', { type: 'DateTime' }),
    serviceName: t.exposeString('serviceName'),
    image: t.exposeString('image', { nullable: true, description: 'Without its digest. Null if unknown.' }),
  }),
});

const valueList = { nullable: { list: false, items: true }, extensions: { cost: 50 } } as const;

const UsageSeriesRef = builder.objectRef<StoredSeries & { current: number | null }>('UsageSeries').implement({
  description: 'One metric, with an entry for each of the chart’s `times`. Null: nothing was reported.',
  fields: (t) => ({
    current: t.exposeFloat('current', { nullable: true }),
    averages: t.field({ type: ['Float'], ...valueList, resolve: ({ averages }) => averages }),
    peaks: t.field({
      type: ['Float'],
      ...valueList,
      description: 'The highest sample of each step.',
      resolve: ({ peaks }) => peaks,
    }),
  }),
});

const UsageChartRef = builder.objectRef<UsageChart>('UsageChart').implement({
  description: 'The stored usage of a host, or of all running tasks of a service or stack together.',
  fields: (t) => {
    const seriesField = (metric: UsageMetric, description: string) =>
      t.field({
        type: UsageSeriesRef,
        nullable: true,
        description,
        resolve: ({ series, current }) => {
          const stored = series.get(metric);
          return stored && { ...stored, current: current?.[metric] ?? null };
        },
      });
    const hostNote = 'Null for services and stacks.';
    const limitNote = 'Null for hosts. It has no value while a task has no limit.';
    return {
      times: t.expose('times', {
        type: ['DateTime'],
        extensions: valueList.extensions,
        description: 'The start of each step, oldest first. Empty with `SKEP_USAGE_HISTORY=no`.',
      }),
      stepSeconds: t.exposeInt('stepSeconds'),
      cpuPercent: seriesField(
        'cpuPercent',
        '100 is all cores of a host, or one core for a service or stack.',
      ),
      cpuLimitPercent: seriesField('cpuLimitPercent', limitNote),
      memoryUsedBytes: seriesField('memoryUsedBytes', 'Without caches.'),
      memoryLimitBytes: seriesField('memoryLimitBytes', limitNote),
      memoryTotalBytes: seriesField('memoryTotalBytes', hostNote),
      diskUsedBytes: seriesField('diskUsedBytes', hostNote),
      diskTotalBytes: seriesField('diskTotalBytes', hostNote),
      receivedBytesPerSecond: seriesField('receivedBytesPerSecond', hostNote),
      sentBytesPerSecond: seriesField('sentBytesPerSecond', hostNote),
      marks: t.field({
        type: [UsageMarkRef],
        extensions: { cost: 500 },
        description: `The newest ${maxMarksPerChart} of each kind, oldest first. Hosts have no deployments.`,
        resolve: ({ readMarks }) => readMarks(),
      }),
    };
  },
});

const chartField = { type: UsageChartRef, extensions: { cost: 500 } };
const rangeArg = { type: UsageRangeRef, required: true } as const;
const description = 'Averages and peaks of up to a week.';

builder.objectField(HostRef, 'usageChart', (t) =>
  t.field({
    ...chartField,
    description,
    args: { range: t.arg(rangeArg) },
    resolve: ({ id }, { range }, { usageHistory }) => usageHistory.readChart(toHostSubject(id), range),
  }),
);

builder.objectField(NodeRef, 'usageChart', (t) =>
  t.field({
    ...chartField,
    nullable: true,
    description: `${description} Null for a node without an agent.`,
    args: { range: t.arg(rangeArg) },
    resolve: ({ id }, { range }, { usageHistory, hosts }) => {
      const host = hosts.findByNode(id);
      return host && usageHistory.readChart(toHostSubject(host.id), range);
    },
  }),
);

builder.objectField(ServiceRef, 'usageChart', (t) =>
  t.field({
    ...chartField,
    description: `${description} Includes earlier services with this name in the same stack.`,
    args: { range: t.arg(rangeArg) },
    resolve: (service, { range }, { usageHistory }) =>
      usageHistory.readChart(toServiceSubject(service), range),
  }),
);

builder.queryField('stackUsageChart', (t) =>
  t.field({
    ...chartField,
    nullable: true,
    ...withPermission(
      'cluster:read',
      `The usage of a stack, also of a removed one. ${description} Null if the cluster does not exist or you may not see the stack.`,
    ),
    args: {
      cluster: t.arg.id({ required: true }),
      stack: t.arg.string({ required: true }),
      range: t.arg(rangeArg),
    },
    resolve: (_, { cluster, stack, range }, { clusters, scopeOf, requester, principals, usageHistory }) => {
      const isVisible =
        listClustersInScope(clusters, scopeOf(requester)).some(({ id }) => id === cluster) &&
        isInStackScope(principals.getStackScope(requester.actor, 'cluster:read', cluster), stack);
      return isVisible ? usageHistory.readChart(toStackSubject(cluster, stack), range) : null;
    },
  }),
);
