// The state of a node in one word, and how urgent it is.
import type { NodeSummaryFragment, UsagePartsFragment } from '../../generated/documents.ts';
import type { StateName } from '../ui/state.tsx';
import { stateOfUse } from '../ui/state.tsx';
import { words } from '../ui/words.ts';

export type NodeSeen = NodeSummaryFragment;
export type Usage = UsagePartsFragment;
export type NodeWithUsage = NodeSeen & { usage: Usage | null };

const percent = (used: number | null, all: number | null): number => (used && all ? (used / all) * 100 : 0);

export const stateOf = ({
  status,
  availability,
  managerStatus,
  usage,
}: Pick<NodeWithUsage, 'status' | 'availability' | 'managerStatus'> & {
  usage?: Usage | null;
}): readonly [StateName, string] => {
  if (status.state !== 'READY')
    return ['bad', words(status.state).replace(/^./, (first) => first.toUpperCase())];
  if (managerStatus && managerStatus.reachability !== 'REACHABLE') return ['bad', 'Manager unreachable'];
  const full = [
    ['Disk', percent(usage?.diskUsedBytes ?? null, usage?.diskTotalBytes ?? null)],
    ['Memory', percent(usage?.memoryUsedBytes ?? null, usage?.memoryTotalBytes ?? null)],
  ] as const;
  for (const [what, value] of full) {
    const is = stateOfUse(value);
    if (is !== 'ok') return [is, `${what} nearly full`];
  }
  if (availability === 'DRAIN') return ['off', 'Drained'];
  if (availability === 'PAUSE') return ['off', 'Paused'];
  return ['ok', 'Ready'];
};

export const roleText = ({ role, observedRole, managerStatus }: NodeSeen): string => {
  if (role !== observedRole) return role === 'MANAGER' ? 'Becoming a manager' : 'Becoming a worker';
  if (observedRole === 'WORKER') return 'Worker';
  return managerStatus?.leader ? 'Manager, leads' : 'Manager';
};

export const labelText = ({ key, value }: { key: string; value: string }): string =>
  value === '' ? key : `${key}=${value}`;
