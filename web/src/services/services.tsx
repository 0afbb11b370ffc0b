// All services of a cluster in one dense table. Several can be selected and changed at once.
import { useState } from 'react';
import { useCluster } from '../frame/cluster.ts';
import { NoSwarm } from '../overview/no-swarm.tsx';
import { usePermission } from '../session/viewer.tsx';
import { type ListedService, runningText, stateOf } from '../stacks/state.ts';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { type Group, useFilter } from '../ui/filter.tsx';
import { Menu } from '../ui/menu.tsx';
import { Empty, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { SelectionBar } from '../ui/selection.tsx';
import { Table } from '../ui/table.tsx';
import { Tabs } from '../ui/tabs.tsx';
import { plural } from '../ui/words.ts';
import { formatPublishedPorts, getServiceUrgency, serviceColumns } from './columns.tsx';
import { CreateServiceDialog } from './create-dialog.tsx';
import { ServiceActionDialog } from './service-action-dialog.tsx';
import { findServiceActionBlocker, type ServiceActionName } from './service-actions.ts';
import { useServiceMenu } from './service-menu.ts';
import { TasksByNode } from './tasks-by-node.tsx';
import { Unreadable } from './unreadable.tsx';
import { useServices } from './use-services.ts';

const groups: readonly Group<ListedService>[] = [
  { id: 'problems', title: 'Problems', has: (service) => getServiceUrgency(service) < 2 },
  { id: 'busy', title: 'Changing', has: (service) => stateOf(service)[0] === 'busy' },
];

const textOf = (service: ListedService): string =>
  [
    ...[
      service.name,
      service.stack,
      service.image,
      service.id,
      stateOf(service)[1],
      formatPublishedPorts(service),
    ],
    ...[service.mode, service.problem?.cause],
  ].join(' ');

const List = ({ rows }: { rows: readonly ListedService[] }) => {
  const { shown, filter } = useFilter({
    items: rows,
    textOf,
    groups,
    placeholder: 'Name, stack, image or state',
  });
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const chosen = rows.filter(({ id }) => selected.has(id));
  const open = useDialog();
  const menu = useServiceMenu(chosen);
  const whyNot = usePermission()('service:write');
  const button = (name: ServiceActionName, title: string) => (
    <Button
      whyNot={whyNot ?? findServiceActionBlocker(name, chosen)}
      onClick={() => open((close) => <ServiceActionDialog name={name} services={chosen} onClose={close} />)}
    >
      {title}
    </Button>
  );
  return (
    <>
      {filter}
      <Table
        label="Services"
        items={shown}
        columns={serviceColumns}
        selected={selected}
        onSelect={setSelected}
        nameOf={({ name }) => name}
        hasKeys
      />
      <SelectionBar count={chosen.length} onClear={() => setSelected(new Set())}>
        {button('scale', 'Scale')}
        {button('remove', 'Remove')}
        <Menu label="More actions" items={menu} />
      </SelectionBar>
    </>
  );
};

/** `14 services, 209 of 212 tasks are running.` */
const summary = (rows: readonly ListedService[]): string | undefined =>
  rows.length === 0 ? undefined : `${plural(rows.length, 'service')}, ${runningText(rows)}.`;

export default () => {
  const cluster = useCluster();
  const { services: rows = [], errors, loading, reload } = useServices(cluster?.id);
  const open = useDialog();
  const whyNot = usePermission()('service:write');
  if (!cluster)
    return (
      <Page title="Services">
        <NoSwarm />
      </Page>
    );
  return (
    <Page
      title="Services"
      text={summary(rows)}
      actions={
        <Button
          icon="plus"
          whyNot={whyNot}
          onClick={() => open((close) => <CreateServiceDialog cluster={cluster.id} onClose={close} />)}
        >
          Create service
        </Button>
      }
    >
      {errors.length > 0 && <Unreadable errors={errors} onRetry={reload} />}
      {loading && <Loading what="services" />}
      {!loading && rows.length === 0 && errors.length === 0 && (
        <Empty title="No services yet">
          <p>Create one here or with Docker. It appears in this list by itself.</p>
        </Empty>
      )}
      {rows.length > 0 && (
        <Tabs
          label="View"
          tabs={[
            { id: 'services', title: 'Services', content: () => <List rows={rows} /> },
            { id: 'tasks', title: 'Tasks by node', content: () => <TasksByNode cluster={cluster.id} /> },
          ]}
        />
      )}
    </Page>
  );
};
