// The stacks of a cluster, also those that docker deployed.
import { useMemo } from 'react';
import { Link } from 'wouter';
import { useCluster } from '../frame/cluster.ts';
import { NoSwarm } from '../overview/no-swarm.tsx';
import { CpuCores, MemoryUsage } from '../services/columns.tsx';
import { ServicesUnavailable } from '../services/unreadable.tsx';
import { useServices } from '../services/use-services.ts';
import { LinkButton } from '../ui/button.tsx';
import { compareNames } from '../ui/columns.ts';
import { useFilter } from '../ui/filter.tsx';
import { Empty, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { State, type StateName, urgency } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { Span } from '../ui/time.tsx';
import { type ListedService, stateOf, tasksText } from './state.ts';

type Row = {
  id: string;
  href: string;
  services: readonly ListedService[];
  /** Of the service that needs attention first. */
  state: readonly [StateName, string];
  changedAt: string;
  /** Null: not known. */
  cpuPercent: number | null;
  memoryBytes: number | null;
};

const sum = (values: readonly (number | null | undefined)[]): number | null =>
  values.every((value) => value == null)
    ? null
    : values.reduce<number>((all, value) => all + (value ?? 0), 0);

/** The worst service comes first. A finished job says nothing of the others. */
const stateOfAll = (services: readonly ListedService[]): readonly [StateName, string] => {
  const states = services.map(stateOf);
  return states.find(([, text]) => text !== 'Completed') ?? states[0] ?? ['ok', ''];
};

const rowOf = (name: string, services: readonly ListedService[]): Row => ({
  id: name,
  href: `/stacks/${services[0]?.clusterId}/${encodeURIComponent(name)}`,
  services,
  state: stateOfAll(services),
  changedAt: services.reduce((last, { updatedAt }) => (updatedAt > last ? updatedAt : last), ''),
  cpuPercent: sum(services.map(({ usage }) => usage?.cpuPercent)),
  memoryBytes: sum(services.map(({ usage }) => usage?.memoryUsedBytes)),
});

const urgencyOf = ({ state: [is] }: Row): number => urgency[is];

/** The worst first, then by name. */
const stacksOf = (services: readonly ListedService[]): Row[] => {
  const stacks = new Map<string, ListedService[]>();
  for (const service of services) {
    if (service.stack === null) continue;
    const own = stacks.get(service.stack);
    if (own) own.push(service);
    else stacks.set(service.stack, [service]);
  }
  return [...stacks]
    .map(([name, own]) => rowOf(name, own))
    .sort((a, b) => urgencyOf(a) - urgencyOf(b) || compareNames(a.id, b.id));
};

const columns: readonly Column<Row>[] = [
  { title: 'Name', cell: ({ id, href }) => <Link href={href}>{id}</Link>, order: ({ id }) => id },
  {
    title: 'Tasks',
    cell: ({ services, state: [is] }) => {
      const text = tasksText(services);
      return text.includes(' ') ? <b className={is}>{text}</b> : text;
    },
    order: ({ services }) => services.reduce((all, { desiredTasks }) => all + (desiredTasks ?? 0), 0),
    isNumber: true,
  },
  {
    title: 'State',
    cell: ({ state: [is, text] }) => <State is={is}>{text}</State>,
    order: urgencyOf,
  },
  {
    title: 'Services',
    cell: ({ services }) => services.length,
    order: ({ services }) => services.length,
    isNumber: true,
    from: 'm',
  },
  {
    title: 'CPU',
    cell: ({ cpuPercent }) => <CpuCores percent={cpuPercent} />,
    order: ({ cpuPercent }) => cpuPercent ?? -1,
    isNumber: true,
    from: 'm',
  },
  {
    title: 'Memory',
    cell: ({ memoryBytes }) => <MemoryUsage used={memoryBytes} />,
    order: ({ memoryBytes }) => memoryBytes ?? -1,
    isNumber: true,
    from: 'm',
  },
  {
    title: 'Changed',
    cell: ({ changedAt }) => (
      <span className="quiet nowrap">
        <Span at={changedAt} /> ago
      </span>
    ),
    order: ({ changedAt }) => -Date.parse(changedAt),
    from: 'm',
  },
];

const textOf = ({ id, services }: Row): string => [id, ...services.map(({ name }) => name)].join(' ');

export default () => {
  const cluster = useCluster();
  const { services, errors, loading, reload } = useServices(cluster?.id);
  const rows = useMemo(() => stacksOf(services ?? []), [services]);
  const { shown, filter } = useFilter({ items: rows, textOf, placeholder: 'Name of a stack or service' });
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
        <LinkButton href={`/deploy/${cluster.id}`} look="main" icon="plus">
          Deploy a stack
        </LinkButton>
      }
    >
      {errors.length > 0 && <ServicesUnavailable errors={errors} onRetry={reload} />}
      {loading && <Loading what="stacks" />}
      {services && rows.length === 0 && errors.length === 0 && (
        <Empty title="No stacks yet">
          <p>Deploy one here, or with “skep stack deploy”. Stacks that docker deploys appear as well.</p>
        </Empty>
      )}
      {rows.length > 0 && (
        <>
          {filter}
          <Table label="Stacks" items={shown} columns={columns} isDense={false} hasKeys />
        </>
      )}
    </Page>
  );
};
