// Reads how much of a host's disk the logs of containers use, by service.
import type { ContainerLog } from '../../../../protocol/results/disk.ts';
import type { Commands } from '../../../hosts/agents/commands.ts';
import type { Host } from '../../../hosts/host.ts';
import { sumBytes } from './disk.ts';

/** The logs of a service's containers on one host, or of one container that belongs to no service. */
export type LogUsage = {
  name: string;
  isService: boolean;
  containers: readonly ContainerLog[];
  /** Null if none of the logs could be measured. */
  bytes: number | null;
  /** The part in containers that have stopped. */
  reclaimableBytes: number;
  isExtrapolated: boolean;
  /** Whether the logs of its running containers have a size limit, or of all if none runs. */
  isRotated: boolean;
};
/** `omitted` counts the containers beyond the agent's limit. */
export type HostLogs = { owners: LogUsage[]; bytes: number; countedBytes: number; omitted: number };

const readTimeoutMs = 900_000;

/** A burst of lines makes an extrapolation far too large, but logs cannot exceed the space that is in use. */
const fitInto = (logs: readonly ContainerLog[], countedBytes: number, maxBytes: number): ContainerLog[] => {
  const extrapolatedBytes = sumBytes(logs) - countedBytes;
  const factor = Math.min(1, Math.max(0, maxBytes - countedBytes) / Math.max(1, extrapolatedBytes));
  return logs.map((log) => ({
    ...log,
    bytes: log.bytes && Math.round(log.countedBytes + (log.bytes - log.countedBytes) * factor),
  }));
};

const toLogUsage = (containers: readonly ContainerLog[]): LogUsage => {
  const [{ service = null, name = '' } = {}] = containers;
  const running = containers.filter(({ isRunning }) => isRunning);
  return {
    name: service ?? name,
    isService: service !== null,
    containers,
    bytes: containers.some(({ bytes }) => bytes !== null) ? sumBytes(containers) : null,
    reclaimableBytes: sumBytes(containers) - sumBytes(running),
    isExtrapolated: containers.some(({ bytes, countedBytes }) => (bytes ?? 0) > countedBytes),
    isRotated: (running.length > 0 ? running : containers).every(({ maxBytes }) => maxBytes !== null),
  };
};

/**
 * Groups the logs, the largest first.
 * @param maxBytes the space that is in use and not explained otherwise.
 */
export const summarizeLogs = (
  { logs, omitted }: { logs: readonly ContainerLog[]; omitted: number },
  maxBytes: number,
): HostLogs => {
  const countedBytes = logs.reduce((sum, log) => sum + log.countedBytes, 0);
  const groups = new Map<string, ContainerLog[]>();
  for (const log of fitInto(logs, countedBytes, maxBytes)) {
    const key = log.service === null ? log.id : `service ${log.service}`;
    groups.set(key, [...(groups.get(key) ?? []), log]);
  }
  const owners = [...groups.values()]
    .map(toLogUsage)
    .sort((a, b) => (b.bytes ?? -1) - (a.bytes ?? -1) || a.name.localeCompare(b.name));
  return { owners, bytes: sumBytes(owners), countedBytes, omitted };
};

/**
 * @returns null if the agent is too old for this, or does not allow it.
 * @throws Failure HOST_OFFLINE, or the engine's failure.
 */
export const readLogSizes = async (commands: Pick<Commands, 'read'>, { id, report }: Host) =>
  report?.allow.includes('ReadLogSizes') ? commands.read(id, { kind: 'ReadLogSizes' }, readTimeoutMs) : null;
