import { Link } from 'wouter';
import { CpuCores, MemoryUsage } from '../services/columns.tsx';
import { usePermission } from '../session/viewer.tsx';
import { LinkButton } from '../ui/button.tsx';
import { compareNames } from '../ui/columns.ts';
import { State, type StateName, urgencyRanks } from '../ui/state.tsx';
import type { Column } from '../ui/table.tsx';
import { TimeSpan } from '../ui/time.tsx';
import { formatTaskCounts, getEditorPath, getServiceState, type ListedService } from './state.ts';

export type StackRow = {
  id: string;
  href: string;
  services: readonly ListedService[];
  /** The state of the most urgent service. */
  state: readonly [StateName, string];
  changedAt: string;
  /** Null if unknown. */
  cpuPercent: number | null;
  memoryBytes: number | null;
};

const sum = (values: readonly (number | null | undefined)[]): number | null =>
  values.every((value) => value == null)
    ? null
    : values.reduce<number>((total, value) => total + (value ?? 0), 0);

/**
 * The services are sorted worst first. Those between runs are skipped, because they indicate nothing about the
 * other services.
 */
const getStackState = (services: readonly ListedService[]): readonly [StateName, string] => {
  const states = services.map(getServiceState);
  return states.find(([is, text]) => is !== 'ok' || text === 'Running') ?? states[0] ?? ['ok', ''];
};

const toStackRow = (name: string, services: readonly ListedService[]): StackRow => ({
  id: name,
  href: `/stacks/${services[0]?.clusterId}/${encodeURIComponent(name)}`,
  services,
  state: getStackState(services),
  changedAt: services.reduce((last, { updatedAt }) => (updatedAt > last ? updatedAt : last), ''),
  cpuPercent: sum(services.map(({ usage }) => usage?.cpuPercent)),
  memoryBytes: sum(services.map(({ usage }) => usage?.memoryUsedBytes)),
});

const getUrgencyRank = ({ state: [is] }: StackRow): number => urgencyRanks[is];

/** Sorts the stacks by urgency, then by name. */
export const groupIntoStacks = (services: readonly ListedService[]): StackRow[] => {
  const stacks = new Map<string, ListedService[]>();
  for (const service of services) {
    if (service.stack === null) continue;
    const stackServices = stacks.get(service.stack);
    if (stackServices) stackServices.push(service);
    else stacks.set(service.stack, [service]);
  }
  return [...stacks]
    .map(([name, stackServices]) => toStackRow(name, stackServices))
    .sort((a, b) => getUrgencyRank(a) - getUrgencyRank(b) || compareNames(a.id, b.id));
};

const EditLink = ({ cluster, stack }: { cluster: string; stack: string }) => (
  <LinkButton
    href={getEditorPath(cluster, stack)}
    variant="bare"
    label={`Edit ${stack}`}
    disabledReason={usePermission()('service:write', { cluster, stack })}
  >
    Edit
  </LinkButton>
);

export const stackColumns: readonly Column<StackRow>[] = [
  { title: 'Name', cell: ({ id, href }) => <Link href={href}>{id}</Link>, sortValue: ({ id }) => id },
  {
    title: 'Tasks',
    cell: ({ services, state: [is] }) => {
      const text = formatTaskCounts(services);
      return text.includes(' ') ? <b className={is}>{text}</b> : text;
    },
    sortValue: ({ services }) => services.reduce((total, { desiredTasks }) => total + (desiredTasks ?? 0), 0),
    isNumber: true,
  },
  {
    title: 'State',
    cell: ({ state: [is, text] }) => <State is={is}>{text}</State>,
    sortValue: getUrgencyRank,
  },
  {
    title: 'Services',
    cell: ({ services }) => services.length,
    sortValue: ({ services }) => services.length,
    isNumber: true,
    breakpoint: 'm',
  },
  {
    title: 'CPU',
    cell: ({ cpuPercent }) => <CpuCores percent={cpuPercent} />,
    sortValue: ({ cpuPercent }) => cpuPercent ?? -1,
    isNumber: true,
    breakpoint: 'm',
  },
  {
    title: 'Memory',
    cell: ({ memoryBytes }) => <MemoryUsage used={memoryBytes} />,
    sortValue: ({ memoryBytes }) => memoryBytes ?? -1,
    isNumber: true,
    breakpoint: 'm',
  },
  {
    title: 'Changed',
    cell: ({ changedAt }) => (
      <span className="quiet nowrap">
        <TimeSpan at={changedAt} /> ago
      </span>
    ),
    sortValue: ({ changedAt }) => -Date.parse(changedAt),
    breakpoint: 'm',
  },
  {
    title: 'File',
    cell: ({ id, services }) => <EditLink cluster={services[0]?.clusterId ?? ''} stack={id} />,
    breakpoint: 'm',
  },
];
