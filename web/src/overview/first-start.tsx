// Guides a new user from the first host to the first stack, with one primary button at each step.
import '../style/guide.css';
import { Link } from 'wouter';
import { ServiceCountDocument } from '../../generated/documents.ts';
import { type ClusterSummary, useSituation } from '../frame/situation.tsx';
import { AddHostButton, JoinButton } from '../hosts/buttons.tsx';
import { HostChecks } from '../hosts/host-checks.tsx';
import { isAvailableToJoin } from '../hosts/state.ts';
import { useHosts } from '../hosts/use-hosts.ts';
import { useLiveQuery } from '../live/live.tsx';
import { useHasWholeCluster, usePermission } from '../session/viewer.tsx';
import { LinkButton } from '../ui/button.tsx';
import { formatItemNames } from '../ui/format.ts';
import { Banner, ErrorList, Loading } from '../ui/notice.tsx';
import { Page } from '../ui/page.tsx';
import { ProblemsSection } from './problems.tsx';

/** The overview while there is no cluster. */
export const FirstStart = () => {
  const { problems } = useSituation();
  const { hosts, loading, errors, reload } = useHosts();
  if (loading) return <Loading what="hosts" />;
  const freeHosts = hosts.filter(isAvailableToJoin);
  const canCreate = freeHosts.length > 0;
  const names = formatItemNames(canCreate ? freeHosts : hosts, 'host');
  return (
    <Page
      documentTitle="Overview"
      title={canCreate ? 'Create your swarm' : hosts.length > 0 ? 'No swarm yet' : 'Connect your first host'}
      text="Three steps lead to a running stack."
    >
      <ErrorList errors={errors} onRetry={reload} />
      <ProblemsSection problems={problems.filter(({ severity }) => severity !== 'NOTE')} />
      <ol className="guide">
        <li data-n="1">
          <h2>Add hosts</h2>
          <p className="quiet">
            {hosts.length === 0 ? (
              'Paste one command on each machine. It installs an agent; your tasks are not touched.'
            ) : (
              <>
                Added: <Link href="/nodes">{names}</Link>.{' '}
                {!canCreate && 'Skep needs a connected host that is a manager, or that is in no swarm.'}
              </>
            )}
          </p>
          <AddHostButton isPrimary={!canCreate} />
        </li>
        <li data-n="2" className={canCreate ? undefined : 'later'}>
          <h2>Create a swarm, or find yours</h2>
          <p className="quiet">If you already have a swarm, add one of its managers and Skep finds it.</p>
          {canCreate && <HostChecks hosts={freeHosts} cluster={null} />}
          <JoinButton hosts={freeHosts} />
        </li>
        <li data-n="3" className="later">
          <h2>Deploy a stack</h2>
          <p className="quiet">Paste a stack file and check its plan.</p>
        </li>
      </ol>
    </Page>
  );
};

/** The last step. Renders nothing once the cluster has a service. */
export const FirstStackBanner = ({ cluster: { id, name, state } }: { cluster: ClusterSummary }) => {
  const permissionError = usePermission()('service:write', { cluster: id });
  const hasWholeCluster = useHasWholeCluster(id);
  const { data } = useLiveQuery(ServiceCountDocument, { cluster: id }, { topics: ['service'] });
  if (state === 'DISCOVERED' || data?.services?.totalCount !== 0) return null;
  return (
    <Banner
      is="off"
      title={hasWholeCluster ? `Nothing runs in ${name} yet` : `You have no stack in ${name} yet`}
      actions={
        <LinkButton href={`/deploy/${id}`} variant="main" icon="plus" disabledReason={permissionError}>
          Deploy a stack
        </LinkButton>
      }
    >
      Paste a stack file and check its plan.
    </Banner>
  );
};
