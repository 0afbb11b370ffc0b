// Counts the tasks that a replicated service or job runs at a time.
import type { ServiceSpec } from '../../../../shared/service-spec.ts';

export const countReplicas = ({ Mode }: ServiceSpec): number => {
  const job = Mode?.ReplicatedJob;
  if (!job) return Mode?.Replicated?.Replicas ?? 1;
  return Math.min(job.MaxConcurrent ?? 1, job.TotalCompletions ?? Number.POSITIVE_INFINITY);
};
