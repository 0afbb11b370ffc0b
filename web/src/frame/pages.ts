// Defines the navigation as groups of pages, in the order in which operators need them.
import type { IconName } from '../ui/icon.tsx';

export type PageLink = {
  href: string;
  title: string;
  icon: IconName;
  /** Other paths that belong to this page. */
  extraPaths?: readonly string[];
  /** The kinds of objects whose problems are counted next to the link. */
  problemKinds?: readonly string[];
  /** The key that opens the page when pressed after `g`. */
  shortcut?: string;
  /** Further words by which the search finds the page. */
  keywords?: string;
};

export const pageGroups: readonly (readonly PageLink[])[] = [
  [
    { href: '/', title: 'Overview', icon: 'overview', shortcut: 'o' },
    { href: '/nodes', title: 'Nodes', icon: 'nodes', problemKinds: ['NODE', 'HOST'], shortcut: 'n' },
  ],
  [
    { href: '/stacks', title: 'Stacks', icon: 'stacks', shortcut: 't', extraPaths: ['/deploy'] },
    { href: '/services', title: 'Services', icon: 'services', problemKinds: ['SERVICE'], shortcut: 's' },
    { href: '/networks', title: 'Networks', icon: 'networks' },
    { href: '/volumes', title: 'Volumes', icon: 'volumes' },
    { href: '/secrets', title: 'Secrets and configs', icon: 'secrets' },
  ],
  [
    { href: '/activity', title: 'Activity', icon: 'activity', shortcut: 'a', keywords: 'audit log history' },
    { href: '/settings', title: 'Settings', icon: 'settings' },
  ],
];

export const allPages: readonly PageLink[] = pageGroups.flat();

/** Pages without an entry in the navigation. The search finds them. */
export const secondaryPages: readonly Pick<PageLink, 'href' | 'title' | 'keywords'>[] = [
  { href: '/settings', title: 'People: users and their accounts' },
  { href: '/nodes/maintenance', title: 'Maintenance', keywords: 'reboot restart patch' },
  { href: '/nodes/readiness', title: 'Readiness' },
  { href: '/nodes/what-if', title: 'What if' },
  { href: '/fleet', title: 'Fleet' },
  { href: '/graphiql', title: 'GraphQL API' },
  { href: '/help', title: 'Help', keywords: 'manual docs keyboard shortcuts' },
];

export const isCurrentPage = ({ href, extraPaths = [] }: PageLink, path: string): boolean =>
  href === '/'
    ? path === '/'
    : [href, ...extraPaths].some((prefix) => path === prefix || path.startsWith(`${prefix}/`));

/** What the viewer needs for a page: only stacks, the whole of the current cluster, or the whole of any. */
export const getPageScope = (path: string): 'stacks' | 'currentCluster' | 'anyCluster' => {
  if (/^\/(fleet|nodes(\/(maintenance|readiness|what-if))?)\/?$/i.test(path)) return 'currentCluster';
  return /^\/(nodes|settings)\/./i.test(path) ? 'anyCluster' : 'stacks';
};
