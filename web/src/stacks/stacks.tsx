// The Stacks page. It lists a cluster's stacks, including those deployed with the Docker CLI.
import { useCluster } from '../frame/cluster.ts';
import { StaleBanner } from '../frame/staleness.tsx';
import { NoSwarmPage } from '../overview/no-swarm.tsx';
import { ServicesUnavailable } from '../services/services-unavailable.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { LinkButton } from '../ui/button.tsx';
import { useFilter } from '../ui/filter.tsx';
import { EmptyState, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { Table } from '../ui/table.tsx';
import type { StackRow } from './columns.tsx';
import { getFollowPath } from './git/sources.ts';
import { useStacks } from './use-stacks.ts';

const getSearchText = ({ id, services }: StackRow): string =>
  [id, ...services.map(({ name }) => name)].join(' ');

export default () => {
  const cluster = useCluster();
  const permissionError = usePermission()('service:write', { cluster: cluster?.id });
  const { services, errors, loading, reload, rows, columns } = useStacks(cluster?.id);
  const followError = usePermission()('repository:write', wholeCluster(cluster?.id));
  const { filteredItems, filter } = useFilter({
    items: rows,
    getSearchText,
    placeholder: 'Name of a stack or service',
  });
  if (!cluster) return <NoSwarmPage title="Stacks" />;
  return (
    <Page
      title="Stacks"
      text="Services that were deployed together from a file."
      actions={
        <>
          <LinkButton href={getFollowPath(cluster.id)} disabledReason={followError}>
            Follow git
          </LinkButton>
          <LinkButton
            href={`/deploy/${cluster.id}`}
            variant="main"
            icon="plus"
            disabledReason={permissionError}
          >
            Deploy a stack
          </LinkButton>
        </>
      }
    >
      {errors.length > 0 && <ServicesUnavailable errors={errors} onRetry={reload} />}
      <StaleBanner services={services} />
      {loading && <Loading what="stacks" />}
      {services && rows.length === 0 && errors.length === 0 && (
        <EmptyState title="No stacks yet">
          <p>Deploy one here. Stacks that were deployed with Docker appear as well.</p>
        </EmptyState>
      )}
      {rows.length > 0 && (
        <>
          {filter}
          <Table label="Stacks" items={filteredItems} columns={columns} hasKeyboardNavigation />
        </>
      )}
    </Page>
  );
};
