// Samples the usage of all services and stacks. A stack needs its own samples, because the peaks of its services
// need not coincide.
import { mapInSlices } from '../../../../platform/time-slices.ts';
import { getStackName } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import type { SwarmState } from '../../../../swarm/services/state.ts';
import type { Measurements } from '../series.ts';
import { addAmounts, addLimits } from '../totals.ts';
import type { Usage } from '../usage.ts';
import { toServiceSubject, toStackSubject, type UsageSubject, type WorkloadMetric } from './subjects.ts';

type WorkloadAmounts = Measurements<WorkloadMetric>;
export type WorkloadSample = { subject: UsageSubject<WorkloadMetric>; values: WorkloadAmounts };

const addWorkloads = (a: WorkloadAmounts, b: WorkloadAmounts): WorkloadAmounts => ({
  cpuPercent: addAmounts(a.cpuPercent, b.cpuPercent),
  memoryUsedBytes: addAmounts(a.memoryUsedBytes, b.memoryUsedBytes),
  cpuLimitPercent: addLimits(a.cpuLimitPercent, b.cpuLimitPercent),
  memoryLimitBytes: addLimits(a.memoryLimitBytes, b.memoryLimitBytes),
});

/** @returns the samples by the key of their subject. */
export const sampleWorkloads = async (
  usage: Usage,
  state: SwarmState,
): Promise<Map<string, WorkloadSample>> => {
  const samples = new Map<string, WorkloadSample>();
  const add = (subject: WorkloadSample['subject'], values: WorkloadAmounts): void => {
    const before = samples.get(subject.key);
    samples.set(subject.key, { subject, values: before ? addWorkloads(before.values, values) : values });
  };
  await mapInSlices(await usage.listServiceUsageInSlices(), ({ usage: total, labels }) => {
    // Only services that the managers know get a history, so an agent cannot fill the database.
    const service =
      state.hasService(labels.cluster, labels.service) && state.service(labels.cluster, labels.service);
    if (!service) return;
    const cpus = service.resources.cpuLimit;
    const values = { ...total, cpuLimitPercent: cpus ? cpus * 100 * total.tasks : null };
    add(toServiceSubject(service), values);
    const stack = getStackName(service);
    if (stack !== null) add(toStackSubject(labels.cluster, stack), values);
  });
  return samples;
};
