// The Stacks page. It lists a cluster's stacks, including those deployed with the Docker CLI.
import { useMemo } from 'react';
import { Link } from 'wouter';
import { useCluster } from '../frame/cluster.ts';
import { NoSwarm } from '../overview/no-swarm.tsx';
import { CpuCores, MemoryUsage } from '../services/columns.tsx';
import { ServicesUnavailable } from '../services/services-unavailable.tsx';
import { StaleBanner } from '../services/stale-banner.tsx';
import { useServices } from '../services/use-services.ts';
import { usePermission } from '../session/viewer.tsx';
import { LinkButton } from '../ui/button.tsx';
import { compareNames } from '../ui/columns.ts';
import { useFilter } from '../ui/filter.tsx';
import { EmptyState, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { State, type StateName, urgencyRanks } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { TimeSpan } from '../ui/time.tsx';
import { formatTaskCounts, getEditorPath, getServiceState, type ListedService } from './state.ts';

type StackRow = {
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
const groupIntoStacks = (services: readonly ListedService[]): StackRow[] => {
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
    disabledReason={usePermission()('service:write')}
  >
    Edit
  </LinkButton>
);

const columns: readonly Column<StackRow>[] = [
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

const getSearchText = ({ id, services }: StackRow): string =>
  [id, ...services.map(({ name }) => name)].join(' ');

export default () => {
  const cluster = useCluster();
  const permissionError = usePermission()('service:write');
  const { services, errors, loading, reload } = useServices(cluster?.id);
  const rows = useMemo(() => groupIntoStacks(services ?? []), [services]);
  const { filteredItems, filter } = useFilter({
    items: rows,
    getSearchText,
    placeholder: 'Name of a stack or service',
  });
  if (!cluster)
    return (
      <Page title="Stacks">
        <NoSwarm />
      </Page>
    );
  return (
    <Page
      title="Stacks"
      text="Services that were deployed together from a file."
      actions={
        <LinkButton
          href={`/deploy/${cluster.id}`}
          variant="main"
          icon="plus"
          disabledReason={permissionError}
        >
          Deploy a stack
        </LinkButton>
      }
    >
      {errors.length > 0 && <ServicesUnavailable errors={errors} onRetry={reload} />}
      <StaleBanner services={services} />
      {loading && <Loading what="stacks" />}
      {services && rows.length === 0 && errors.length === 0 && (
        <EmptyState title="No stacks yet">
          <p>Deploy one here, or with “skep stack deploy”. Stacks that docker deploys appear as well.</p>
        </EmptyState>
      )}
      {rows.length > 0 && (
        <>
          {filter}
          <Table
            label="Stacks"
            items={filteredItems}
            columns={columns}
            isDense={false}
            hasKeyboardNavigation
          />
        </>
      )}
    </Page>
  );
};
