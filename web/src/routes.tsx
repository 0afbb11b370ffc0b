// Maps URLs to pages. Each page is loaded lazily.
import { lazy, Suspense } from 'react';
import { Redirect, Route, Switch, useLocation, useSearch } from 'wouter';
import { Loading } from './ui/notice.tsx';
import { Page } from './ui/page.tsx';

const Overview = lazy(() => import('./overview/overview.tsx'));
const Nodes = lazy(() => import('./nodes/nodes.tsx'));
const Node = lazy(() => import('./nodes/node.tsx'));
const Services = lazy(() => import('./services/services.tsx'));
const Hosts = lazy(() => import('./hosts/hosts.tsx'));
const Activity = lazy(() => import('./activity/activity.tsx'));
const ActivityDetail = lazy(() => import('./activity/activity-detail.tsx'));
const AddHost = lazy(() => import('./hosts/add-host.tsx'));
const Host = lazy(() => import('./hosts/host.tsx'));
const Service = lazy(() => import('./services/service.tsx'));
const Shell = lazy(() => import('./shell/shell.tsx'));
const Stacks = lazy(() => import('./stacks/stacks.tsx'));
const Stack = lazy(() => import('./stacks/stack.tsx'));
const DeployStack = lazy(() => import('./stacks/deploy.tsx'));
const Networks = lazy(() => import('./networks/networks.tsx'));
const Network = lazy(() => import('./networks/network.tsx'));
const Volumes = lazy(() => import('./volumes/volumes.tsx'));
const Secrets = lazy(() => import('./secrets/secrets.tsx'));
const Users = lazy(() => import('./settings/users.tsx'));
const Keys = lazy(() => import('./settings/keys.tsx'));
const Notifications = lazy(() => import('./settings/notifications.tsx'));
const Webhooks = lazy(() => import('./settings/webhooks.tsx'));
const Registries = lazy(() => import('./settings/registries.tsx'));
const Readiness = lazy(() => import('./readiness/readiness.tsx'));
const Graphiql = lazy(() => import('./graphiql/graphiql.tsx'));
const WhatIf = lazy(() => import('./impact/what-if.tsx'));
const Fleet = lazy(() => import('./fleet/fleet.tsx'));
const Maintenance = lazy(() => import('./maintenance/maintenance.tsx'));

/** Pages that moved in version 0.2, from the old first path segment to the new one. */
const movedPaths: Readonly<Record<string, string>> = {
  operations: 'activity',
  audit: 'activity',
  access: 'settings',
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

export const Routes = () => (
  <Suspense fallback={<Loading what="the page" />}>
    <Switch>
      <Route path="/" component={Overview} />
      <Route path="/nodes" component={Nodes} />
      <Route path="/nodes/:id">{({ id }) => <Node key={id} id={id} />}</Route>
      <Route path="/services" component={Services} />
      <Route path="/hosts" component={Hosts} />
      <Route path="/hosts/add" component={AddHost} />
      <Route path="/hosts/:id">{({ id }) => <Host key={id} id={id} />}</Route>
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
      <Route path="/stacks/:cluster/:name">
        {({ cluster, name }) => <Stack key={`${cluster} ${name}`} cluster={cluster} name={name} />}
      </Route>
      <Route path="/networks" component={Networks} />
      <Route path="/networks/:cluster/:id">
        {({ cluster, id }) => <Network key={`${cluster} ${id}`} cluster={cluster} id={id} />}
      </Route>
      <Route path="/volumes" component={Volumes} />
      <Route path="/secrets" component={Secrets} />
      <Route path="/settings" component={Users} />
      <Route path="/settings/keys" component={Keys} />
      <Route path="/settings/notifications" component={Notifications} />
      <Route path="/settings/webhooks" component={Webhooks} />
      <Route path="/settings/registries" component={Registries} />
      <Route path="/readiness" component={Readiness} />
      <Route path="/graphiql" component={Graphiql} />
      <Route path="/what-if" component={WhatIf} />
      <Route path="/fleet" component={Fleet} />
      <Route path="/maintenance" component={Maintenance} />
      <Route path="/activity" component={Activity} />
      <Route path="/activity/:id">{({ id }) => <ActivityDetail id={id} />}</Route>
      <Route component={FallbackRoute} />
    </Switch>
  </Suspense>
);
