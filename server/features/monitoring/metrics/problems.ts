// Gauges for problems: their number by cluster and severity, and one series for each that needs attention.
import type { Clusters } from '../../../swarm/clusters/registry.ts';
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
  gauge(
    {
      name: 'skep_problem_info',
      help: 'Always 1. An error or warning that is not silenced, planned or listed under another.',
      labels: ['cluster', 'problem', 'kind', 'severity', 'subject', 'stack'],
    },
    () =>
      problems
        .list()
        .filter(
          ({ severity, causedBy, isPlanned, silencedUntil }) =>
            severity !== 'NOTE' && !causedBy && !isPlanned && !silencedUntil,
        ),
    ({ id, clusterId, kind, severity, subject, stack = '' }) => [
      {
        labels: {
          cluster: clusterId ?? '',
          problem: id,
          kind,
          severity: severity.toLowerCase(),
          subject: subject.name,
          stack,
        },
        value: 1,
      },
    ],
  ),
];
