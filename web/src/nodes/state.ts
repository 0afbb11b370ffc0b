// Derives a node's display state and formats its role and labels.
import { getPinnedNameOfLabel } from '../../../shared/service-pins.ts';
import type { NodeSummaryFragment, UsagePartsFragment } from '../../generated/documents.ts';
import type { StateName } from '../ui/state.tsx';
import { getUsageState } from '../ui/state.tsx';

export type NodeSummary = NodeSummaryFragment;
export type NodeResourceUsage = UsagePartsFragment;

const toPercent = (used: number | null, total: number | null): number =>
  used && total ? (used / total) * 100 : 0;

type Health = Pick<NodeSummary['health'], 'state' | 'cause'>;

const downLabels: Readonly<Partial<Record<NonNullable<Health['cause']>, string>>> = {
  SWARM_LOCKED: 'Locked',
  WRONG_CLOCK: 'Wrong clock',
  LEFT_SWARM: 'Left the swarm',
};

const impairedLabels: typeof downLabels = {
  NO_QUORUM: 'No quorum',
  DATA_PATH_BLOCKED: 'Network blocked',
  GOSSIP_BROKEN: 'Network broken',
  OVERLAY_NOT_STARTED: 'Network not started',
  ADDRESS_CHANGED: 'Address changed',
  PATH_MTU_LOW: 'Loses large packets',
  SOURCE_ADDRESS_MISMATCH: 'Wrong source address',
  TASKS_REJECTED: 'Rejects tasks',
  PULL_STALLED: 'Pull stalled',
  DISK_FULL: 'Disk full',
};

/** Returns null for a healthy node. */
export const getHealthState = ({ state, cause }: Health): readonly [StateName, string] | null => {
  if (cause === null) return null;
  if (state === 'DOWN') return ['bad', downLabels[cause] ?? 'Down'];
  const isSilent = cause === 'AGENT_SILENT' || cause === 'ENGINE_DOWN';
  if (state === 'UNKNOWN') return isSilent ? ['bad', 'Not responding'] : ['off', 'Unknown'];
  if (isSilent) return ['warn', cause === 'AGENT_SILENT' ? 'Agent not connected' : 'Engine unreachable'];
  return ['bad', impairedLabels[cause] ?? 'Manager unreachable'];
};

/** The last usage of a machine that has just failed is still returned for a minute. */
export const hasCurrentUsage = ({ health: { state, cause } }: { health: Health }): boolean =>
  state !== 'DOWN' && cause !== 'AGENT_SILENT';

export const inactiveLabels = { DRAIN: 'Drained', PAUSE: 'Paused' } as const;

export const getNodeState = (
  node: Pick<NodeSummary, 'availability'> & {
    health: Health;
    usage?: NodeResourceUsage | null;
    isSuperseded?: boolean;
  },
): readonly [StateName, string] => {
  const { availability, usage } = node;
  if (node.isSuperseded) return ['warn', 'Old node'];
  const healthState = getHealthState(node.health);
  if (healthState) return healthState;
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

/** Leaves out the labels of pins. */
export const listUserLabels = ({ labels }: Pick<NodeSummary, 'labels'>): NodeSummary['labels'] =>
  labels.filter((label) => getPinnedNameOfLabel(label) === null);

/** Skep's own label for a pin is shown by its meaning. */
export const describeLabel = (label: { key: string; value: string }): string => {
  const service = getPinnedNameOfLabel(label);
  return service === null ? formatLabel(label) : `Holds the data of ${service}`;
};
