// The Hosts page. It lists the machines that run an agent, whether or not they are in a swarm.
import { useMemo, useState } from 'react';
import { Link } from 'wouter';
import { HostListDocument } from '../../generated/documents.ts';
import { useLiveList } from '../live/live.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { compareNames } from '../ui/columns.ts';
import { useDialog } from '../ui/dialog.tsx';
import { type FilterGroup, useFilter } from '../ui/filter.tsx';
import { Menu } from '../ui/menu.tsx';
import { EmptyState, ErrorList, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { SelectionBar } from '../ui/selection.tsx';
import { State } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { Timestamp } from '../ui/time.tsx';
import { useHostMenu } from './host-menu.tsx';
import { JoinDialog } from './join-dialog.tsx';
import { RejectedAgents } from './rejected.tsx';
import {
  describeHostCluster,
  getHostState,
  getReachableAddresses,
  type HostSummary,
  isAvailableToJoin,
} from './state.ts';

const urgencyRanks = { bad: 0, warn: 1, busy: 2, off: 4, ok: 3 } as const;
const getUrgencyRank = (host: HostSummary): number => urgencyRanks[getHostState(host)[0]];

const compareHosts = (a: HostSummary, b: HostSummary): number =>
  getUrgencyRank(a) - getUrgencyRank(b) ||
  Number(isAvailableToJoin(b)) - Number(isAvailableToJoin(a)) ||
  compareNames(a.name, b.name);

const columns: readonly Column<HostSummary>[] = [
  {
    title: 'Name',
    cell: ({ id, name }) => <Link href={`/hosts/${id}`}>{name}</Link>,
    sortValue: ({ name }) => name,
  },
  {
    title: 'Agent',
    cell: (host) => {
      const [is, text] = getHostState(host);
      return <State is={is}>{text}</State>;
    },
    sortValue: (host) => `${getUrgencyRank(host)} ${getHostState(host)[1]}`,
  },
  {
    title: 'Cluster',
    cell: (host) =>
      host.node ? (
        <Link href={`/nodes/${host.node.id}`}>{host.node.cluster.name}</Link>
      ) : (
        <span className="quiet">{describeHostCluster(host)}</span>
      ),
    sortValue: describeHostCluster,
  },
  {
    title: 'Address',
    cell: (host) => <span className="quiet">{getReachableAddresses(host)[0]?.address ?? '–'}</span>,
    sortValue: (host) => getReachableAddresses(host)[0]?.address ?? '',
    breakpoint: 'w',
  },
  {
    title: 'System',
    cell: ({ engine }) => <span className="quiet">{engine?.operatingSystem ?? '–'}</span>,
    sortValue: ({ engine }) => engine?.operatingSystem ?? '',
    breakpoint: 'm',
  },
  {
    title: 'Engine',
    cell: ({ engine }) => <span className="quiet">{engine?.version ?? '–'}</span>,
    sortValue: ({ engine }) => engine?.version ?? '',
    breakpoint: 'w',
  },
  {
    title: 'Last heard',
    cell: ({ status, lastSeenAt }) => (
      <span className="quiet">
        {status === 'CONNECTED' ? 'now' : lastSeenAt ? <Timestamp at={lastSeenAt} /> : 'never'}
      </span>
    ),
    sortValue: ({ status, lastSeenAt }) =>
      status === 'CONNECTED' ? 0 : -Date.parse(lastSeenAt ?? '2000-01-01'),
    breakpoint: 'm',
  },
];

const groups: readonly FilterGroup<HostSummary>[] = [
  { id: 'problems', title: 'Problems', includes: (host) => getUrgencyRank(host) < 2 },
  { id: 'free', title: 'In no swarm', includes: isAvailableToJoin },
];

const getSearchText = (host: HostSummary): string =>
  [
    ...[
      host.name,
      host.hostname,
      host.id,
      getHostState(host)[1],
      describeHostCluster(host),
      host.engine?.operatingSystem,
    ],
    ...host.addresses.map(({ address }) => address),
  ].join(' ');

export default () => {
  const { items, errors, loading, reload } = useLiveList(HostListDocument, {}, ({ hosts }) => hosts, {
    topics: ['host', 'node'],
    partialTopic: 'host',
  });
  const hosts = useMemo(() => [...(items ?? [])].sort(compareHosts), [items]);
  const { filteredItems, filter } = useFilter({
    items: hosts,
    getSearchText,
    groups,
    placeholder: 'Name, address, cluster or state',
  });
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const selectedHosts = hosts.filter(({ id }) => selected.has(id));
  const openDialog = useDialog();
  const menu = useHostMenu(selectedHosts);
  return (
    <Page
      title="Hosts"
      text="Machines with an agent, whether or not they are in a swarm."
      actions={
        <LinkButton href="/hosts/add" variant="main" icon="plus">
          Add a host
        </LinkButton>
      }
    >
      <ErrorList errors={errors} onRetry={reload} />
      {loading && <Loading what="hosts" />}
      {!loading && hosts.length === 0 && errors.length === 0 && (
        <EmptyState title="No hosts yet">
          <p>Add one with a line that you paste on the machine.</p>
        </EmptyState>
      )}
      {hosts.length > 0 && (
        <>
          {filter}
          <Table
            label="Hosts"
            items={filteredItems}
            columns={columns}
            selected={selected}
            onSelect={setSelected}
            getRowLabel={({ name }) => name}
            hasKeyboardNavigation
          />
        </>
      )}
      <SelectionBar count={selectedHosts.length} onClear={() => setSelected(new Set())}>
        {selectedHosts.every(isAvailableToJoin) && (
          <Button onClick={() => openDialog((close) => <JoinDialog hosts={selectedHosts} onClose={close} />)}>
            Join swarm
          </Button>
        )}
        <Menu label="More actions" items={menu} />
      </SelectionBar>
      <RejectedAgents />
    </Page>
  );
};
