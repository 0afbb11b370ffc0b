// Defines the navigation as groups of pages, in the order in which operators need them.
import type { IconName } from '../ui/icon.tsx';

export type PageLink = {
  href: string;
  title: string;
  icon: IconName;
  /** Other paths that belong to this page. */
  extraPaths?: readonly string[];
  /** The kind of object whose problems are counted next to the link. */
  problemKind?: string;
  /** The key that opens the page when pressed after `g`. */
  shortcut?: string;
};

export const pageGroups: readonly (readonly PageLink[])[] = [
  [{ href: '/', title: 'Overview', icon: 'overview', shortcut: 'o' }],
  [
    { href: '/stacks', title: 'Stacks', icon: 'stacks', shortcut: 't', extraPaths: ['/deploy'] },
    { href: '/services', title: 'Services', icon: 'services', problemKind: 'SERVICE', shortcut: 's' },
    { href: '/networks', title: 'Networks', icon: 'networks' },
    { href: '/volumes', title: 'Volumes', icon: 'volumes' },
    { href: '/secrets', title: 'Secrets and configs', icon: 'secrets' },
    { href: '/fleet', title: 'Fleet', icon: 'edit' },
  ],
  [
    { href: '/nodes', title: 'Nodes', icon: 'nodes', problemKind: 'NODE', shortcut: 'n' },
    { href: '/hosts', title: 'Hosts', icon: 'hosts', problemKind: 'HOST' },
    { href: '/readiness', title: 'Readiness', icon: 'check' },
    { href: '/what-if', title: 'What if', icon: 'search' },
    { href: '/maintenance', title: 'Maintenance', icon: 'maintenance' },
  ],
  [
    { href: '/activity', title: 'Activity', icon: 'activity', shortcut: 'a' },
    { href: '/graphiql', title: 'API', icon: 'shell' },
    { href: '/settings', title: 'Settings', icon: 'settings' },
  ],
];

export const allPages: readonly PageLink[] = pageGroups.flat();

export const isCurrentPage = ({ href, extraPaths = [] }: PageLink, path: string): boolean =>
  href === '/'
    ? path === '/'
    : [href, ...extraPaths].some((prefix) => path === prefix || path.startsWith(`${prefix}/`));
