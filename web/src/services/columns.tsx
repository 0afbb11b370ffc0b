// The columns of services, the same in the list of all and on the page of a stack.
import { Link } from 'wouter';
import { capitalize } from '../activity/verbs.ts';
import { completedText, type ListedService, stateOf, tasksText, versionOf } from '../stacks/state.ts';
import { State, type StateName, urgency } from '../ui/state.tsx';
import type { Column } from '../ui/table.tsx';
import { Span } from '../ui/time.tsx';
import { bytes } from '../ui/words.ts';

const unknown = <span className="quiet">–</span>;

/** Other columns already show the name and the number of tasks. */
const shownStateOf = (service: ListedService): readonly [StateName, string] => {
  const [is, text] = stateOf(service);
  return [is, capitalize(service.problem?.summary ?? text)];
};

export const urgencyOf = (service: ListedService): number => urgency[stateOf(service)[0]];

export const portsOf = ({ ports }: Pick<ListedService, 'ports'>): string =>
  ports.flatMap(({ published }) => published ?? []).join(', ');

/** `0.9 cores`. Null: not known. */
export const Cores = ({ percent }: { percent: number | null | undefined }) =>
  percent == null
    ? unknown
    : percent > 0 && percent < 5
      ? '< 0.1 cores'
      : `${(percent / 100).toFixed(1)} cores`;

export const Memory = ({ used }: { used: number | null | undefined }) =>
  used == null ? unknown : bytes(used);

/** `shop_web`, with the name of its stack in grey. */
export const ServiceName = ({ name, stack }: Pick<ListedService, 'name' | 'stack'>) => {
  const start = stack !== null && name.startsWith(`${stack}_`) ? stack.length + 1 : 0;
  return (
    <>
      {start > 0 && <span className="prefix">{name.slice(0, start)}</span>}
      {name.slice(start)}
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
      const [is, text] = shownStateOf(service);
      return (
        <span title={service.problem?.cause}>
          <State is={is}>{text}</State>
        </span>
      );
    },
    order: (service) => `${urgencyOf(service)} ${shownStateOf(service)[1]}`,
  },
  {
    title: 'CPU',
    cell: ({ usage }) => <Cores percent={usage?.cpuPercent} />,
    order: ({ usage }) => usage?.cpuPercent ?? -1,
    isNumber: true,
    from: 'm',
  },
  {
    title: 'Memory',
    cell: ({ usage }) => <Memory used={usage?.memoryUsedBytes} />,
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
    cell: (service) => portsOf(service) || unknown,
    order: portsOf,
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
