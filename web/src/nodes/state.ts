// Derives a node's display state and formats its role and labels.
import type { NodeSummaryFragment, UsagePartsFragment } from '../../generated/documents.ts';
import { formatEnum } from '../ui/format.ts';
import type { StateName } from '../ui/state.tsx';
import { getUsageState } from '../ui/state.tsx';

export type NodeSummary = NodeSummaryFragment;
export type NodeResourceUsage = UsagePartsFragment;

const toPercent = (used: number | null, total: number | null): number =>
  used && total ? (used / total) * 100 : 0;

type ManagerFacts = Pick<NodeSummary, 'stale' | 'isResponding'> & {
  managerStatus: Pick<NonNullable<NodeSummary['managerStatus']>, 'reachability'> | null;
};

/** A cluster that cannot be read still lists its lost managers as Ready. Only their agents tell otherwise. */
export const isSilentManager = ({ managerStatus, stale, isResponding }: ManagerFacts): boolean =>
  stale && managerStatus !== null && isResponding === false;

export const inactiveLabels = { DRAIN: 'Drained', PAUSE: 'Paused' } as const;

export const getNodeState = (
  node: ManagerFacts &
    Pick<NodeSummary, 'availability'> & {
      status: Pick<NodeSummary['status'], 'state'>;
      usage?: NodeResourceUsage | null;
      isSuperseded?: boolean;
    },
): readonly [StateName, string] => {
  const { status, availability, managerStatus, usage } = node;
  if (node.isSuperseded) return ['warn', 'Old node'];
  if (isSilentManager(node)) return ['bad', 'Not responding'];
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
  if (availability !== 'ACTIVE') return ['off', inactiveLabels[availability]];
  return ['ok', 'Ready'];
};

export const describeNodeRole = ({ role, observedRole, managerStatus, stale }: NodeSummary): string => {
  if (role !== observedRole) return role === 'MANAGER' ? 'Becoming a manager' : 'Becoming a worker';
  if (observedRole === 'WORKER') return 'Worker';
  return managerStatus?.leader && !stale ? 'Manager, leader' : 'Manager';
};

export const formatLabel = ({ key, value }: { key: string; value: string }): string =>
  value === '' ? key : `${key}=${value}`;
