// The table columns for services, shared by the Services page and the page of a stack.
import { Link } from 'wouter';
import { capitalize } from '../activity/verbs.ts';
import { completedText, type ListedService, stateOf, tasksText, versionOf } from '../stacks/state.ts';
import { State, type StateName, urgency } from '../ui/state.tsx';
import type { Column } from '../ui/table.tsx';
import { Span } from '../ui/time.tsx';
import { bytes } from '../ui/words.ts';

const placeholder = <span className="quiet">–</span>;

/** Other columns already show the name and the number of tasks. */
const getDisplayedState = (service: ListedService): readonly [StateName, string] => {
  const [is, text] = stateOf(service);
  return [is, capitalize(service.problem?.summary ?? text)];
};

export const getServiceUrgency = (service: ListedService): number => urgency[stateOf(service)[0]];

export const formatPublishedPorts = ({ ports }: Pick<ListedService, 'ports'>): string =>
  ports.flatMap(({ published }) => published ?? []).join(', ');

/** Renders CPU usage as `0.9 cores`, or a dash if it is unknown. */
export const CpuCores = ({ percent }: { percent: number | null | undefined }) =>
  percent == null
    ? placeholder
    : percent > 0 && percent < 5
      ? '< 0.1 cores'
      : `${(percent / 100).toFixed(1)} cores`;

export const MemoryUsage = ({ used }: { used: number | null | undefined }) =>
  used == null ? placeholder : bytes(used);

/** Renders a name such as `shop_web` with the stack prefix in grey. */
export const ServiceName = ({ name, stack }: Pick<ListedService, 'name' | 'stack'>) => {
  const prefixLength = stack !== null && name.startsWith(`${stack}_`) ? stack.length + 1 : 0;
  return (
    <>
      {prefixLength > 0 && <span className="prefix">{name.slice(0, prefixLength)}</span>}
      {name.slice(prefixLength)}
    </>
  );
};

export const serviceColumns: readonly Column<ListedService>[] = [
  {
    title: 'Name',
    cell: ({ clusterId, name, stack }) => (
      <Link href={`/services/${clusterId}/${encodeURIComponent(name)}`} title={name}>
        <ServiceName name={name} stack={stack} />
      </Link>
    ),
    order: ({ name }) => name,
  },
  {
    title: 'Tasks',
    cell: (service) => {
      const completed = completedText(service);
      if (completed !== null) return completed;
      const text = tasksText([service]);
      return (
        <>
          {service.mode === 'GLOBAL' && <span className="quiet small w">every node </span>}
          {text.includes(' ') ? <b className={stateOf(service)[0]}>{text}</b> : text}
        </>
      );
    },
    order: ({ desiredTasks }) => desiredTasks ?? -1,
    isNumber: true,
  },
  {
    title: 'State',
    cell: (service) => {
      const [is, text] = getDisplayedState(service);
      return (
        <span title={service.problem?.cause}>
          <State is={is}>{text}</State>
        </span>
      );
    },
    order: (service) => `${getServiceUrgency(service)} ${getDisplayedState(service)[1]}`,
  },
  {
    title: 'CPU',
    cell: ({ usage }) => <CpuCores percent={usage?.cpuPercent} />,
    order: ({ usage }) => usage?.cpuPercent ?? -1,
    isNumber: true,
    from: 'm',
  },
  {
    title: 'Memory',
    cell: ({ usage }) => <MemoryUsage used={usage?.memoryUsedBytes} />,
    order: ({ usage }) => usage?.memoryUsedBytes ?? -1,
    isNumber: true,
    from: 'm',
  },
  {
    title: 'Version',
    cell: ({ image }) => (
      <span className="quiet" title={image ?? undefined}>
        {versionOf(image)}
      </span>
    ),
    order: ({ image }) => versionOf(image),
    from: 'm',
  },
  {
    title: 'Port',
    cell: (service) => formatPublishedPorts(service) || placeholder,
    order: formatPublishedPorts,
    isNumber: true,
    from: 'ww',
  },
  {
    title: 'Changed',
    cell: ({ updatedAt }) => (
      <span className="quiet nowrap">
        <Span at={updatedAt} /> ago
      </span>
    ),
    order: ({ updatedAt }) => -Date.parse(updatedAt),
    from: 'ww',
  },
];
