// The layout around every page: cluster selector, navigation with error counts, and connection status.
import { type ReactNode, useState } from 'react';
import { Link, useLocation } from 'wouter';
import { OwnerAccountBanner } from '../session/owner-account-banner.tsx';
import { useHasWholeCluster } from '../session/viewer.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { plural } from '../ui/format.ts';
import { Icon, Logo } from '../ui/icon.tsx';
import { formatTimeOrDate } from '../ui/time.tsx';
import { useCluster, useClusterHref } from './cluster.ts';
import { ConnectionBanner, useConnection } from './connection.tsx';
import { useKeyboardShortcuts } from './keyboard-shortcuts.ts';
import { useCanOpenPage } from './page-guard.tsx';
import { allPages, isCurrentPage, type PageLink, pageGroups } from './pages.ts';
import { Search } from './search.tsx';
import { useSituation } from './situation.tsx';
import { StalenessProvider } from './staleness.tsx';
import { toggleTheme } from './theme.ts';
import { ViewerMenu } from './viewer-menu.tsx';

/** Shows how many of the page's objects have errors. */
const ErrorCountBadge = ({ page: { problemKinds, href } }: { page: PageLink }) => {
  const { problems, clusters } = useSituation();
  const cluster = useCluster();
  const count = new Set(
    problems
      .filter(
        ({ severity, isPlanned, clusterId, subject: { kind } }) =>
          severity === 'ERROR' &&
          !isPlanned &&
          problemKinds?.includes(kind) &&
          (clusterId === null || clusterId === cluster?.id),
      )
      // A node and its host have different ids, but usually the same name.
      .map((problem) => problem.subject.name),
  ).size;
  if (count === 0 || (href === '/' && clusters.length > 1)) return null;
  return (
    <em className="bad" title={`${count} broken`}>
      {count}
    </em>
  );
};

const ClusterButton = ({ onOpen }: { onOpen: () => void }) => {
  const { clusters } = useSituation();
  const [path] = useLocation();
  const cluster = useCluster();
  const connection = useConnection();
  const hasWholeCluster = useHasWholeCluster(cluster?.id);
  const isAllClusters = clusters.length > 1 && path === '/' && !location.search.includes('cluster=');
  const name = isAllClusters ? 'All clusters' : (cluster?.name ?? 'Skep');
  const count = isAllClusters
    ? plural(clusters.length, 'cluster')
    : hasWholeCluster
      ? plural(cluster?.counts?.nodes ?? 0, 'node')
      : 'Your stacks';
  const staleSince = isAllClusters ? null : cluster?.staleSince;
  const staleCount = isAllClusters ? clusters.filter((other) => other.staleSince !== null).length : 0;
  const status = staleSince
    ? `Last seen ${formatTimeOrDate(staleSince)}`
    : `${count}, ${staleCount > 0 ? `${staleCount} unknown` : 'live'}`;
  return (
    <button type="button" className="cluster" onClick={onOpen} title="Change the cluster">
      <Logo />
      <span>
        <b>{name}</b>
        <small
          className={connection.isStale || staleSince ? 'warn' : undefined}
          data-connection={connection.state}
        >
          {connection.state === 'live' ? status : connection.text}
        </small>
      </span>
      <Icon name="down" />
    </button>
  );
};

const NavLink = ({ page }: { page: PageLink }) => {
  const [path] = useLocation();
  const getHref = useClusterHref();
  return (
    <Link
      href={getHref(page.href)}
      title={page.title}
      aria-current={isCurrentPage(page, path) ? 'page' : undefined}
    >
      <Icon name={page.icon} />
      <span>{page.title}</span>
      {page.problemKinds && <ErrorCountBadge page={page} />}
    </Link>
  );
};

export const Frame = ({ onSignOut, children }: { onSignOut: () => void; children: ReactNode }) => {
  /** The initial search text, or null while the search is closed. */
  const [search, setSearch] = useState<string | null>(null);
  const [path] = useLocation();
  useKeyboardShortcuts({ onSearch: () => setSearch('') });
  const canOpenPage = useCanOpenPage();
  const cluster = useCluster();
  const groups = pageGroups
    .map((pages) => pages.filter(({ href }) => canOpenPage(href)))
    .filter((pages) => pages.length > 0);
  const phoneTabPaths = ['/', '/stacks', canOpenPage('/nodes') ? '/nodes' : '/services', '/activity'];
  const chooseCluster = () => setSearch('cluster ');
  return (
    <>
      <a className="skip" href="#main">
        Skip to the content
      </a>
      <header className="phonebar">
        <ClusterButton onOpen={chooseCluster} />
        <Button variant="bare" icon="search" label="Search or act" onClick={() => setSearch('')} />
        <ViewerMenu isCompact onSignOut={onSignOut} />
      </header>
      <div className="shell">
        <div className="side">
          <ClusterButton onOpen={chooseCluster} />
          <button type="button" className="find" title="Search or act" onClick={() => setSearch('')}>
            <Icon name="search" />
            <span>Search or act</span>
            <kbd>Ctrl K</kbd>
          </button>
          <nav className="nav" aria-label="Pages">
            {groups.map((pages) => (
              <ul key={pages[0]?.href}>
                {pages.map((page) => (
                  <li key={page.href}>
                    <NavLink page={page} />
                  </li>
                ))}
              </ul>
            ))}
          </nav>
          <footer>
            <ViewerMenu onSignOut={onSignOut} />
            <LinkButton variant="bare" icon="shell" label="GraphQL API" href="/graphiql" />
            <Button variant="bare" icon="theme" label="Light or dark" onClick={toggleTheme} />
          </footer>
        </div>
        <main id="main" tabIndex={-1}>
          <ConnectionBanner />
          {path === '/' && <OwnerAccountBanner />}
          <StalenessProvider clusterId={cluster?.id}>{children}</StalenessProvider>
        </main>
      </div>
      <nav className="tabsbar" aria-label="Pages, on phones">
        {allPages
          .filter(({ href }) => phoneTabPaths.includes(href))
          .map((page) => (
            <NavLink key={page.href} page={page} />
          ))}
        <button type="button" onClick={() => setSearch('page ')}>
          <Icon name="menu" />
          <span>More</span>
        </button>
      </nav>
      {search !== null && <Search initialText={search} onClose={() => setSearch(null)} />}
    </>
  );
};
