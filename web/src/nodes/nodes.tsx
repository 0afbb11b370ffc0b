// The Nodes page. It lists a cluster's nodes and the hosts that are in no swarm. Several can be selected and
// changed at once. A second view shows what runs where.

import './nodes.css';
import { useState } from 'react';
import { useCluster } from '../frame/cluster.ts';
import { useSituation } from '../frame/situation.tsx';
import { StaleBanner } from '../frame/staleness.tsx';
import { AddHostButton, JoinButton } from '../hosts/buttons.tsx';
import { OpenEnrolments } from '../hosts/open-enrolments.tsx';
import { RejectedAgents } from '../hosts/rejected.tsx';
import { isAvailableToJoin } from '../hosts/state.ts';
import { MaintenanceBanner } from '../maintenance/banner.tsx';
import { StartMaintenanceDialog } from '../maintenance/start-dialog.tsx';
import { NoSwarm } from '../overview/no-swarm.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Choice } from '../ui/field.tsx';
import { type FilterGroup, useFilter } from '../ui/filter.tsx';
import { plural } from '../ui/format.ts';
import { Menu } from '../ui/menu.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { SelectionBar } from '../ui/selection.tsx';
import { Table } from '../ui/table.tsx';
import { useQueryParam } from '../ui/use-query-param.ts';
import { columns, getSearchText } from './columns.tsx';
import { JoinTokenMenu } from './join-token-menu.tsx';
import { LabelsDialog } from './labels-dialog.tsx';
import { getHosts, getNodes, isOutsideSwarm, type Machine } from './machine.ts';
import { getWhatIfHref, useMachineMenu } from './machine-menu.tsx';
import { NodeActionDialog } from './node-action-dialog.tsx';
import { nodeActions } from './node-actions.ts';
import type { NodeSummary } from './state.ts';
import { getUrgencyRank, isManager, type MachineRow, useMachines } from './use-machines.ts';
import { WhatRunsWhere } from './what-runs-where.tsx';

const views = [
  ['', 'Table'],
  ['cards', 'What runs where'],
] as const;

const groups: readonly FilterGroup<MachineRow>[] = [
  { id: 'problems', title: 'Problems', includes: (row) => getUrgencyRank(row) < 2 },
  { id: 'managers', title: 'Managers', includes: isManager },
  { id: 'drained', title: 'Drained', includes: ({ node }) => node?.availability === 'DRAIN' },
  { id: 'paused', title: 'Paused', includes: ({ node }) => node?.availability === 'PAUSE' },
  { id: 'free', title: 'Not in a swarm', includes: isOutsideSwarm },
];

/** Returns text such as `3 managers, one can fail.` */
const describeManagers = (nodes: readonly NodeSummary[]): string => {
  const managers = nodes.filter(({ managerStatus }) => managerStatus);
  if (managers.length === 0) return '';
  const reachable = managers.filter(({ managerStatus }) => managerStatus?.reachability === 'REACHABLE');
  const faultTolerance = reachable.length - Math.floor(managers.length / 2) - 1;
  const toleranceText =
    faultTolerance < 0
      ? 'too few answer'
      : `${faultTolerance === 0 ? 'none' : faultTolerance === 1 ? 'one' : faultTolerance} can fail`;
  return `${plural(managers.length, 'manager')}, ${toleranceText}.`;
};

/** Each action applies to those of the selected machines for which it exists. Its dialog names them. */
const SelectionActions = ({ machines }: { machines: readonly Machine[] }) => {
  const cluster = useCluster();
  const openDialog = useDialog();
  const checkPermission = usePermission(wholeCluster(cluster?.id));
  const menu = useMachineMenu(machines);
  const nodes = getNodes(machines);
  return (
    <>
      <JoinButton hosts={getHosts(machines).filter(isAvailableToJoin)} />
      {cluster && nodes.length > 0 && (
        <>
          {(['drain', 'pause'] as const).map((name) => (
            <Button
              key={name}
              disabledReason={checkPermission(nodeActions[name].permission)}
              onClick={() =>
                openDialog((close) => <NodeActionDialog name={name} nodes={nodes} onClose={close} />)
              }
            >
              {nodeActions[name].title}
            </Button>
          ))}
          <Button
            disabledReason={checkPermission('node:label')}
            onClick={() => openDialog((close) => <LabelsDialog nodes={nodes} onClose={close} />)}
          >
            Edit labels
          </Button>
          <LinkButton href={getWhatIfHref(nodes)}>What if</LinkButton>
        </>
      )}
      <Menu label="More actions" items={menu} />
    </>
  );
};

const AllNodesMenu = () => {
  const cluster = useCluster();
  const openDialog = useDialog();
  const noSwarm = cluster ? null : 'There is no swarm yet';
  const items = [
    {
      title: 'Start maintenance',
      text: 'Update or restart nodes, a few at a time',
      disabledReason: usePermission(wholeCluster(cluster?.id))('maintenance:run') ?? noSwarm,
      onChoose: () =>
        cluster && openDialog((close) => <StartMaintenanceDialog cluster={cluster} onClose={close} />),
    },
    { title: 'Past maintenance', onChoose: '/nodes/maintenance' },
    null,
    { title: 'Readiness', text: 'Ports, clocks and versions', onChoose: '/nodes/readiness' },
    {
      title: 'What if',
      text: 'What a failure would do',
      disabledReason: noSwarm,
      onChoose: '/nodes/what-if',
    },
  ];
  return (
    <Menu label="Maintenance and checks" items={items}>
      Maintenance and checks
    </Menu>
  );
};

export default () => {
  const [group] = useQueryParam('show');
  const [view, setView] = useQueryParam('view');
  const cluster = useCluster();
  const showsCards = view === 'cards' && cluster !== null;
  const { isLoading } = useSituation();
  const { machines, errors, loading, reload } = useMachines(cluster?.id);
  const { filteredItems, filter } = useFilter({
    items: machines,
    getSearchText,
    groups,
    placeholder: 'Name, label, address or state',
  });
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const selectedMachines = machines.filter(({ id }) => !showsCards && selected.has(id));
  if (isLoading || (!cluster && machines.length === 0))
    return (
      <Page title="Nodes">
        <NoSwarm />
        <RejectedAgents />
        <OpenEnrolments />
      </Page>
    );
  return (
    <Page
      title="Nodes"
      text={
        cluster?.staleSince
          ? `${plural(cluster.counts?.nodes ?? 0, 'node')}. How many are up is unknown.`
          : cluster?.counts
            ? `${cluster.counts.ready} of ${cluster.counts.nodes} are up. ${describeManagers(getNodes(machines))}`
            : 'There is no swarm yet.'
      }
      actions={
        <>
          <AllNodesMenu />
          {cluster && <JoinTokenMenu cluster={cluster} />}
          <AddHostButton />
          {(!cluster || group === 'free') && selectedMachines.length === 0 && (
            <JoinButton hosts={getHosts(machines).filter(isAvailableToJoin)} />
          )}
        </>
      }
    >
      <StaleBanner />
      {cluster && <MaintenanceBanner cluster={cluster.id} />}
      <ErrorList errors={errors} onRetry={reload} />
      {loading ? (
        <Loading what="nodes" />
      ) : (
        <>
          <div className="view-tools">
            {filter}
            {cluster && (
              <Choice label="View" value={showsCards ? 'cards' : ''} choices={views} onChange={setView} />
            )}
          </div>
          {showsCards ? (
            <WhatRunsWhere clusterId={cluster.id} machines={machines} visibleMachines={filteredItems} />
          ) : (
            <Table
              label="Nodes"
              items={filteredItems}
              columns={columns}
              selected={selected}
              onSelect={setSelected}
              getRowLabel={({ name }) => name}
              hasKeyboardNavigation
              isDense
            />
          )}
        </>
      )}
      <SelectionBar count={selectedMachines.length} onClear={() => setSelected(new Set())}>
        <SelectionActions machines={selectedMachines} />
      </SelectionBar>
      <RejectedAgents />
      <OpenEnrolments />
    </Page>
  );
};
