// The page of a stack: its problems, its summary, its combined logs, and its history.
import { RemoveStackDocument, RollbackStackDocument } from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { findActionRefusal } from '../actions/find-action-refusal.ts';
import { ActiveOperationBanner, useActiveOperation } from '../activity/in-progress.tsx';
import { RemainingApprovals, StackApprovals } from '../approvals/stack-approvals.tsx';
import { useClusterId } from '../frame/cluster.ts';
import { useSituation } from '../frame/situation.tsx';
import { StaleBanner } from '../frame/staleness.tsx';
import { useRequest } from '../live/live.tsx';
import { Logs } from '../logs/logs.tsx';
import { ProblemList, ProblemsSection } from '../overview/problems.tsx';
import { useServices } from '../services/use-services.ts';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { StackSummary } from '../summary/stack-summary.tsx';
import { LinkButton } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Menu } from '../ui/menu.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import { Tabs } from '../ui/tabs.tsx';
import { FailedDeploymentBanner } from './failed-deployment-banner.tsx';
import { GitSourceSection } from './git/source-section.tsx';
import { getFollowPath, useGitSources } from './git/sources.ts';
import { StackHistory } from './history.tsx';
import RollbackStackDialog from './rollback-dialog.tsx';
import { describeRunningTasks, getEditorPath } from './state.ts';

const path = [{ title: 'Stacks', href: '/stacks' }];

export default ({ cluster, name }: { cluster: string; name: string }) => {
  const request = useRequest();
  const openDialog = useDialog();
  const place = { cluster: useClusterId(cluster), stack: name };
  const permissionError = usePermission()('service:write', place);
  const isVisible = usePermission()('cluster:read', place) === null;
  const { services = [], errors, loading, reload } = useServices(cluster, name);
  const running = useActiveOperation(
    cluster,
    (target) => target.name.startsWith(`${name}_`) || (target.kind === 'STACK' && target.name === name),
  );
  const followError = usePermission()('repository:write', wholeCluster(place.cluster));
  const git = useGitSources(cluster, name);
  const [source] = git.sources;
  // The other problems of a stack are about its syncs, which have a section of their own.
  const rebuildProblems = useSituation().problems.filter(
    ({ kind, clusterId, subject }) =>
      kind === 'REBUILD_UNFINISHED' &&
      clusterId === place.cluster &&
      subject.kind === 'STACK' &&
      subject.name === name,
  );
  const isMissing = services.length === 0;
  if (loading || git.loading || (isMissing && running === undefined)) return <Loading what="the stack" />;
  if (isMissing && running)
    return (
      <Page title={name} breadcrumbs={path}>
        <ActiveOperationBanner operation={running} />
      </Page>
    );
  if (isMissing)
    return (
      <Page
        title={source ? name : 'Stack not found'}
        breadcrumbs={path}
        text={source ? 'It follows git, and has no services.' : 'It was removed, or you cannot see it.'}
      >
        <ErrorList errors={errors} onRetry={reload} />
        <ProblemsSection problems={rebuildProblems} isOnSubjectPage />
        {isVisible && !source && <FailedDeploymentBanner place={place} hasProblems={false} />}
        {source && <GitSourceSection source={source} />}
        {isVisible && (
          <>
            <Section title="History">
              <StackHistory cluster={cluster} name={name} />
            </Section>
            <RemainingApprovals cluster={cluster} stack={name} />
          </>
        )}
      </Page>
    );
  const problems = services.flatMap(({ problem }) => problem ?? []);
  const input = { cluster, stack: name };
  const rollbackAction = createAction(request, RollbackStackDocument, input, {
    title: 'Roll back',
    subject: name,
    meaning: 'Deploys the last good version again.',
  });
  const removeAction = createAction(request, RemoveStackDocument, input, {
    title: 'Remove',
    subject: `the stack ${name}`,
    meaning: 'Removes its services, networks, secrets and configs. Volumes stay.',
    confirm: name,
  });
  const createClickHandler = (action: Action) => (): void =>
    openDialog((close) => <ActionDialog action={action} onClose={close} />);
  return (
    <Page
      title={name}
      breadcrumbs={path}
      text={`${describeRunningTasks(services)}.`}
      actions={
        <>
          <LinkButton
            href={getEditorPath(cluster, name)}
            variant="main"
            icon="edit"
            disabledReason={permissionError}
          >
            Edit
          </LinkButton>
          <Menu
            label="More actions"
            items={[
              {
                title: 'Roll back…',
                text: 'To the last good version',
                disabledReason:
                  permissionError ??
                  (running
                    ? 'Wait until the change in progress ends, or stop it'
                    : () => findActionRefusal(rollbackAction)),
                onChoose: () =>
                  openDialog((close) => (
                    <RollbackStackDialog cluster={cluster} name={name} onClose={close} />
                  )),
              },
              ...(source
                ? []
                : [
                    {
                      title: 'Follow git',
                      text: 'Deploy its commits from a repository',
                      disabledReason: followError,
                      onChoose: getFollowPath(cluster, name),
                    },
                  ]),
              null,
              {
                title: 'Remove the stack…',
                isRisky: true,
                disabledReason: permissionError,
                onChoose: createClickHandler(removeAction),
              },
            ]}
          />
        </>
      }
    >
      <ErrorList errors={errors} onRetry={reload} />
      <StaleBanner services={services} />
      {running && <ActiveOperationBanner operation={running} />}
      {!running && !source?.issue && (
        <FailedDeploymentBanner place={place} services={services} hasProblems={problems.length > 0} />
      )}
      <ProblemsSection problems={rebuildProblems} isOnSubjectPage />
      {source && <GitSourceSection source={source} />}
      {problems.length > 0 && (
        <Section title={problems.every(({ isPlanned }) => isPlanned) ? 'Maintenance' : 'Problems'}>
          <ProblemList problems={problems} />
        </Section>
      )}
      <Tabs
        label={`About ${name}`}
        tabs={[
          {
            id: 'summary',
            title: 'Summary',
            content: () => <StackSummary cluster={place.cluster} stack={name} services={services} />,
          },
          { id: 'logs', title: 'Logs', content: () => <Logs cluster={cluster} stack={name} place={place} /> },
          { id: 'history', title: 'History', content: () => <StackHistory cluster={cluster} name={name} /> },
          {
            id: 'approvals',
            title: 'Approvals',
            content: () => <StackApprovals cluster={cluster} stack={name} />,
          },
        ]}
      />
    </Page>
  );
};
