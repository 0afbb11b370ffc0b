// Maps URLs to pages. Each page is loaded lazily.
import { Suspense } from 'react';
import { Redirect, Route, Switch, useLocation, useSearch } from 'wouter';
import { useSuccessorUrl } from './frame/cluster.ts';
import { ErrorBoundary } from './frame/error-boundary.tsx';
import { lazyComponent } from './frame/lazy-component.tsx';
import { PageGuard } from './frame/page-guard.tsx';
import { useHasWholeCluster } from './session/viewer.tsx';
import { Loading } from './ui/notice.tsx';
import { Page } from './ui/page.tsx';

const Overview = lazyComponent(() => import('./overview/overview.tsx'));
const Nodes = lazyComponent(() => import('./nodes/nodes.tsx'));
const Node = lazyComponent(() => import('./nodes/node.tsx'));
const Services = lazyComponent(() => import('./services/services.tsx'));
const Activity = lazyComponent(() => import('./activity/activity.tsx'));
const ActivityDetail = lazyComponent(() => import('./activity/activity-detail.tsx'));
const AddHost = lazyComponent(() => import('./hosts/add-host.tsx'));
const Service = lazyComponent(() => import('./services/service.tsx'));
const Shell = lazyComponent(() => import('./shell/shell.tsx'));
const Stacks = lazyComponent(() => import('./stacks/stacks.tsx'));
const Stack = lazyComponent(() => import('./stacks/stack.tsx'));
const DeployStack = lazyComponent(() => import('./stacks/deploy.tsx'));
const FollowStacks = lazyComponent(() => import('./stacks/git/follow.tsx'));
const Networks = lazyComponent(() => import('./networks/networks.tsx'));
const Network = lazyComponent(() => import('./networks/network.tsx'));
const Volumes = lazyComponent(() => import('./volumes/volumes.tsx'));
const Secrets = lazyComponent(() => import('./secrets/secrets.tsx'));
const Users = lazyComponent(() => import('./settings/users.tsx'));
const Profile = lazyComponent(() => import('./session/profile.tsx'));
const Keys = lazyComponent(() => import('./settings/keys.tsx'));
const Notifications = lazyComponent(() => import('./settings/notifications.tsx'));
const Webhooks = lazyComponent(() => import('./settings/webhooks.tsx'));
const Registries = lazyComponent(() => import('./settings/registries.tsx'));
const Repositories = lazyComponent(() => import('./settings/repositories.tsx'));
const Readiness = lazyComponent(() => import('./readiness/readiness.tsx'));
const Graphiql = lazyComponent(() => import('./graphiql/graphiql.tsx'));
const Help = lazyComponent(() => import('./frame/help.tsx'));
const WhatIf = lazyComponent(() => import('./impact/what-if.tsx'));
const Fleet = lazyComponent(() => import('./fleet/fleet.tsx'));
const Maintenance = lazyComponent(() => import('./maintenance/maintenance.tsx'));

/** Pages that moved in version 0.2, from the old first path segment to what replaces it. */
const movedPaths: Readonly<Record<string, string>> = {
  operations: 'activity',
  audit: 'activity',
  access: 'settings',
  hosts: 'nodes',
  maintenance: 'nodes/maintenance',
  readiness: 'nodes/readiness',
  'what-if': 'nodes/what-if',
};

const FallbackRoute = () => {
  const [path] = useLocation();
  const search = useSearch();
  const [, firstSegment = '', ...rest] = path.split('/');
  const newSegment = Object.hasOwn(movedPaths, firstSegment) ? movedPaths[firstSegment] : undefined;
  if (newSegment !== undefined)
    return <Redirect to={`/${[newSegment, ...rest].join('/')}${search && `?${search}`}`} replace />;
  return (
    <Page title="Page not found">
      <p>The item may have been removed.</p>
    </Page>
  );
};

const Settings = () => (useHasWholeCluster() ? <Users /> : <Profile />);

const Pages = () => (
  <Suspense fallback={<Loading what="the page" />}>
    <Switch>
      <Route path="/" component={Overview} />
      <Route path="/nodes" component={Nodes} />
      <Route path="/nodes/add" component={AddHost} />
      <Route path="/nodes/maintenance" component={Maintenance} />
      <Route path="/nodes/readiness" component={Readiness} />
      <Route path="/nodes/what-if" component={WhatIf} />
      <Route path="/nodes/:id">{({ id }) => <Node key={id} id={id} />}</Route>
      <Route path="/services" component={Services} />
      <Route path="/services/:cluster/:id">
        {({ cluster, id }) => <Service key={`${cluster} ${id}`} cluster={cluster} id={id} />}
      </Route>
      <Route path="/services/:cluster/:id/shell">
        {({ cluster, id }) => <Shell key={`${cluster} ${id}`} cluster={cluster} id={id} />}
      </Route>
      <Route path="/stacks" component={Stacks} />
      <Route path="/deploy/:cluster">
        {({ cluster }) => <DeployStack key={cluster} cluster={cluster} />}
      </Route>
      <Route path="/deploy/:cluster/git">
        {({ cluster }) => <FollowStacks key={cluster} cluster={cluster} />}
      </Route>
      <Route path="/stacks/:cluster/:name">
        {({ cluster, name }) => <Stack key={`${cluster} ${name}`} cluster={cluster} name={name} />}
      </Route>
      <Route path="/networks" component={Networks} />
      <Route path="/networks/:cluster/:id">
        {({ cluster, id }) => <Network key={`${cluster} ${id}`} cluster={cluster} id={id} />}
      </Route>
      <Route path="/volumes" component={Volumes} />
      <Route path="/secrets" component={Secrets} />
      <Route path="/settings" component={Settings} />
      <Route path="/settings/keys" component={Keys} />
      <Route path="/settings/notifications" component={Notifications} />
      <Route path="/settings/webhooks" component={Webhooks} />
      <Route path="/settings/registries" component={Registries} />
      <Route path="/settings/repositories" component={Repositories} />
      <Route path="/graphiql" component={Graphiql} />
      <Route path="/help" component={Help} />
      <Route path="/fleet" component={Fleet} />
      <Route path="/activity" component={Activity} />
      <Route path="/activity/:id">{({ id }) => <ActivityDetail id={id} />}</Route>
      <Route component={FallbackRoute} />
    </Switch>
  </Suspense>
);

export const Routes = () => {
  const [path] = useLocation();
  const successorUrl = useSuccessorUrl();
  if (successorUrl !== null) return <Redirect to={successorUrl} replace />;
  return (
    <ErrorBoundary resetKey={path}>
      <PageGuard>
        <Pages />
      </PageGuard>
    </ErrorBoundary>
  );
};
