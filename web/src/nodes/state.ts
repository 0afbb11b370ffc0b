// Derives a node's display state and formats its role and labels.
import type { NodeSummaryFragment, UsagePartsFragment } from '../../generated/documents.ts';
import { formatEnum } from '../ui/format.ts';
import type { StateName } from '../ui/state.tsx';
import { getUsageState } from '../ui/state.tsx';

export type NodeSummary = NodeSummaryFragment;
export type NodeResourceUsage = UsagePartsFragment;
export type NodeWithUsage = NodeSummary & { usage: NodeResourceUsage | null };

const toPercent = (used: number | null, total: number | null): number =>
  used && total ? (used / total) * 100 : 0;

export const getNodeState = ({
  status,
  availability,
  managerStatus,
  usage,
}: Pick<NodeWithUsage, 'availability' | 'managerStatus'> & {
  status: Pick<NodeSummary['status'], 'state'>;
  usage?: NodeResourceUsage | null;
}): readonly [StateName, string] => {
  if (status.state !== 'READY')
    return ['bad', formatEnum(status.state).replace(/^./, (first) => first.toUpperCase())];
  if (managerStatus && managerStatus.reachability !== 'REACHABLE') return ['bad', 'Manager unreachable'];
  const usagePercents = [
    ['Disk', toPercent(usage?.diskUsedBytes ?? null, usage?.diskTotalBytes ?? null)],
    ['Memory', toPercent(usage?.memoryUsedBytes ?? null, usage?.memoryTotalBytes ?? null)],
  ] as const;
  for (const [resource, value] of usagePercents) {
    const stateName = getUsageState(value);
    if (stateName !== 'ok') return [stateName, `${resource} nearly full`];
  }
  if (availability === 'DRAIN') return ['off', 'Drained'];
  if (availability === 'PAUSE') return ['off', 'Paused'];
  return ['ok', 'Ready'];
};

export const describeNodeRole = ({ role, observedRole, managerStatus }: NodeSummary): string => {
  if (role !== observedRole) return role === 'MANAGER' ? 'Becoming a manager' : 'Becoming a worker';
  if (observedRole === 'WORKER') return 'Worker';
  return managerStatus?.leader ? 'Manager, leader' : 'Manager';
};

export const formatLabel = ({ key, value }: { key: string; value: string }): string =>
  value === '' ? key : `${key}=${value}`;
