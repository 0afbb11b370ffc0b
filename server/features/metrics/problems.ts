// A gauge for the number of problems, by cluster and severity.
import type { Clusters } from '../../swarm/clusters/registry.ts';
import { severities } from '../problems/problem.ts';
import type { Problems } from '../problems/watch.ts';
import { gauge, type MetricSource } from './family.ts';

export const createProblemMetrics = (
  clusters: Pick<Clusters, 'list'>,
  problems: Pick<Problems, 'list'>,
): readonly MetricSource[] => [
  gauge(
    {
      name: 'skep_problems',
      help: 'Number of problems, as in `skep problems`; outside a cluster `cluster` is "".',
      labels: ['cluster', 'severity'],
    },
    () => [...clusters.list().map(({ id }) => id), null],
    (id) =>
      severities.map((severity) => ({
        labels: { cluster: id ?? '', severity: severity.toLowerCase() },
        value: problems.list().filter((problem) => problem.clusterId === id && problem.severity === severity)
          .length,
      })),
  ),
];
