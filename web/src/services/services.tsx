// The Services page. It lists a cluster's services in a dense table, where several can be selected and
// changed at once.
import { useState } from 'react';
import { useCluster } from '../frame/cluster.ts';
import { StaleBanner } from '../frame/staleness.tsx';
import { PinAllDialog } from '../local-data/pin-all-dialog.tsx';
import { NoSwarmPage } from '../overview/no-swarm.tsx';
import { toServicePlace, wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { describeRunningTasks, getServiceState, type ListedService } from '../stacks/state.ts';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { type FilterGroup, useFilter } from '../ui/filter.tsx';
import { plural } from '../ui/format.ts';
import { Menu } from '../ui/menu.tsx';
import { EmptyState, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { SelectionBar } from '../ui/selection.tsx';
import { Table } from '../ui/table.tsx';
import { Tabs } from '../ui/tabs.tsx';
import { formatPublishedPorts, getServiceUrgency, serviceColumns } from './columns.tsx';
import { CreateServiceDialog } from './create-dialog.tsx';
import { RebalanceDialog } from './rebalance-dialog.tsx';
import { ServiceActionDialog } from './service-action-dialog.tsx';
import { findServiceActionBlocker, type ServiceActionName } from './service-actions.ts';
import { useServiceMenu } from './service-menu.ts';
import { ServicesUnavailable } from './services-unavailable.tsx';
import { TasksByNode } from './tasks-by-node.tsx';
import { useServices } from './use-services.ts';

const groups: readonly FilterGroup<ListedService>[] = [
  { id: 'problems', title: 'Problems', includes: (service) => getServiceUrgency(service) < 2 },
  { id: 'busy', title: 'Changing', includes: (service) => getServiceState(service)[0] === 'busy' },
];

const getSearchText = (service: ListedService): string =>
  [
    ...[
      service.name,
      service.stack,
      service.image,
      service.id,
      getServiceState(service)[1],
      formatPublishedPorts(service),
    ],
    ...[service.mode, service.problem?.cause],
  ].join(' ');

const ServiceList = ({ rows }: { rows: readonly ListedService[] }) => {
  const { filteredItems, filter } = useFilter({
    items: rows,
    getSearchText,
    groups,
    placeholder: 'Name, stack, image or state',
  });
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const selectedServices = rows.filter(({ id }) => selected.has(id));
  const openDialog = useDialog();
  const menu = useServiceMenu(selectedServices);
  const permissionError = usePermission()('service:write', ...selectedServices.map(toServicePlace));
  const renderActionButton = (name: ServiceActionName, title: string) => (
    <Button
      disabledReason={permissionError ?? findServiceActionBlocker(name, selectedServices)}
      onClick={() =>
        openDialog((close) => <ServiceActionDialog name={name} services={selectedServices} onClose={close} />)
      }
    >
      {title}
    </Button>
  );
  return (
    <>
      {filter}
      <Table
        label="Services"
        items={filteredItems}
        columns={serviceColumns}
        selected={selected}
        onSelect={setSelected}
        getRowLabel={({ name }) => name}
        hasKeyboardNavigation
        isDense
      />
      <SelectionBar count={selectedServices.length} onClear={() => setSelected(new Set())}>
        {renderActionButton('scale', 'Scale')}
        {renderActionButton('remove', 'Remove')}
        <Menu label="More actions" items={menu} />
      </SelectionBar>
    </>
  );
};

/** Returns text such as `14 services, 209 of 212 tasks are running.` */
const summarizeServices = (rows: readonly ListedService[]): string | undefined =>
  rows.length === 0 ? undefined : `${plural(rows.length, 'service')}, ${describeRunningTasks(rows)}.`;

export default () => {
  const cluster = useCluster();
  const { services: rows = [], errors, loading, reload } = useServices(cluster?.id);
  const openDialog = useDialog();
  const permissionError = usePermission()('service:write', wholeCluster(cluster?.id));
  if (!cluster) return <NoSwarmPage title="Services" />;
  return (
    <Page
      title="Services"
      text={summarizeServices(rows)}
      actions={
        <>
          {cluster.protection !== 'FULL' && (
            <Button
              disabledReason={permissionError}
              onClick={() => openDialog((close) => <PinAllDialog cluster={cluster.id} onClose={close} />)}
            >
              Pin all
            </Button>
          )}
          <Button
            disabledReason={permissionError}
            onClick={() => openDialog((close) => <RebalanceDialog cluster={cluster} onClose={close} />)}
          >
            Rebalance
          </Button>
          <Button
            icon="plus"
            disabledReason={permissionError}
            onClick={() =>
              openDialog((close) => <CreateServiceDialog cluster={cluster.id} onClose={close} />)
            }
          >
            Create service
          </Button>
        </>
      }
    >
      {errors.length > 0 && <ServicesUnavailable errors={errors} onRetry={reload} />}
      <StaleBanner services={rows} />
      {loading && <Loading what="services" />}
      {!loading && rows.length === 0 && errors.length === 0 && (
        <EmptyState title="No services yet">
          <p>
            {permissionError
              ? 'The services of a stack appear here once it is deployed.'
              : 'Create one here or with Docker. It appears in this list by itself.'}
          </p>
        </EmptyState>
      )}
      {rows.length > 0 && (
        <Tabs
          label="View"
          tabs={[
            { id: 'services', title: 'Services', content: () => <ServiceList rows={rows} /> },
            { id: 'tasks', title: 'Tasks by node', content: () => <TasksByNode cluster={cluster.id} /> },
          ]}
        />
      )}
    </Page>
  );
};
