// Measures the size of a week of usage history, and the queries of the console's charts on it.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { namespaceLabel } from '../../stack-file/conversion.ts';
import { at } from '../../test/support/at.ts';
import { callDocker } from '../../test/support/docker.ts';
import { waitForAgents } from '../../test/support/operations.ts';
import { writeUsageWeek } from '../../test/support/usage-week.ts';
import {
  NodeUsageDocument,
  ServiceUsageChartDocument,
  StackUsageChartDocument,
} from '../../web/generated/documents.ts';
import type { Measure, Sample } from '../measure.ts';
import { startBenchServer } from '../server.ts';

export const usageHistory: Measure = {
  rows: [
    {
      id: 'usageSize',
      what: 'A week of usage of 20 nodes, 200 services and 50 stacks in SQLite, with 3,000 deployments',
      unit: 'MB',
      compare: 'ours',
      goal: 30,
    },
    {
      id: 'usageQuery',
      what: 'Slowest of the chart queries for a node, a service and a stack, in all three ranges',
      unit: 'ms',
      compare: 'ours',
      goal: 100,
    },
  ],
  run: async (context) => {
    const size = context.short ? { hosts: 2, services: 4 } : { hosts: 20, services: 200 };
    const { system, cluster, request } = await startBenchServer(context, { nodes: 1 });
    const { host, hostId } = at(system.members, 0);
    await callDocker(host, 'POST', '/services/create', {
      Name: 'web0',
      Labels: { [namespaceLabel]: 'app0' },
      TaskTemplate: { ContainerSpec: { Image: 'bb:1' } },
      Mode: { Replicated: { Replicas: 0 } },
    });
    await system.server.stop();
    const file = join(system.dir, 'data/skep.db');
    const bytesBefore = statSync(file).size;
    await writeUsageWeek(file, {
      hostIds: Array.from({ length: size.hosts }, (_, index) => (index === 0 ? hostId : `host_${index}`)),
      services: Array.from({ length: size.services }, (_, index) => ({
        clusterId: cluster,
        name: `web${index}`,
        labels: [{ key: namespaceLabel, value: `app${Math.floor(index / 4)}` }],
      })),
    });
    const usageSize = [{ ours: (statSync(file).size - bytesBefore) / 1e6, reference: 0 }];
    await system.server.start();
    await waitForAgents(request);

    const queries = [
      [NodeUsageDocument, { id: host.hostname }],
      [ServiceUsageChartDocument, { cluster, id: 'web0' }],
      [StackUsageChartDocument, { cluster, stack: 'app0' }],
    ] as const;
    const usageQuery: Sample[] = [];
    while (usageQuery.length < context.rounds) {
      let maxMs = 0;
      for (const [document, variables] of queries)
        for (const range of ['HOUR', 'DAY', 'WEEK']) {
          const startedAt = performance.now();
          const data = await request(String(document), { ...variables, range });
          maxMs = Math.max(maxMs, performance.now() - startedAt);
          const { peaks } = (data.stackUsageChart ?? (data.node ?? data.service).usageChart).memoryUsedBytes;
          if (peaks.filter(Boolean).length < peaks.length * 0.9)
            throw new Error(`the chart of the ${range} has gaps`);
        }
      usageQuery.push({ ours: maxMs, reference: 0 });
    }
    return { usageSize, usageQuery };
  },
};
