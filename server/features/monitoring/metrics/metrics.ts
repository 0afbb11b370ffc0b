// Combines all metrics: the gauges that are read at each scrape, and the counters since the server started.
import type { HeadSigner } from '../../../audit/heads.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Operations } from '../../../operations/operations.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { Declarations } from '../../machines/fleet/declarations.ts';
import type { Problems } from '../problems/watch.ts';
import { createClusterMetrics } from './clusters.ts';
import type { HistogramFamily, MetricSource } from './family.ts';
import { createHostMetrics } from './hosts.ts';
import { createNodeMetrics } from './nodes.ts';
import { createProblemMetrics } from './problems.ts';
import type { MetricRecorders } from './recorders.ts';
import { createScrape, type Scrape } from './scrape.ts';
import { createUsageMetrics, type UsageReader } from './usage.ts';

export const createMetrics = ({
  counts: { audit, callers, commands, operations: operationMetrics },
  clusters,
  hosts,
  declarations,
  operations,
  heads,
  usage,
  problems,
}: {
  counts: MetricRecorders;
  clusters: Pick<Clusters, 'list' | 'onForgotten' | 'getUnrecordedSince'>;
  hosts: Pick<Hosts, 'list'>;
  declarations: Pick<Declarations, 'list'>;
  operations: Pick<Operations, 'listOpen'>;
  heads: Pick<HeadSigner, 'newest'>;
  usage: UsageReader;
  problems: Pick<Problems, 'list'>;
}): { families: readonly (MetricSource | HistogramFamily)[]; scrape: Scrape } => {
  clusters.onForgotten((id) => {
    for (const counter of operationMetrics.counters) counter.removeWhere(({ cluster }) => cluster === id);
  });
  const sources = [
    ...createNodeMetrics(clusters),
    ...createHostMetrics(hosts, clusters),
    ...createUsageMetrics(hosts, usage),
    ...createProblemMetrics(clusters, problems),
    ...createClusterMetrics(clusters, declarations),
    operationMetrics.open(operations.listOpen),
    ...operationMetrics.counters,
    ...audit.sources(heads),
    ...callers.sources,
    ...commands.counters,
  ];
  const histograms = [operationMetrics.duration, commands.duration];
  return { families: [...sources, ...histograms], scrape: createScrape(sources, histograms) };
};
