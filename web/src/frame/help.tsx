// The Help page: what the search understands, the keyboard shortcuts, and where to read more.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { useHasWholeCluster } from '../session/viewer.tsx';
import { DescriptionList, Page, Section } from '../ui/page.tsx';
import { useCanOpenPage } from './page-guard.tsx';
import { allPages } from './pages.ts';

const serviceSearches = {
  web: 'Find a service, stack or secret by its name',
  'scale web': 'Start an action on a service',
  'shell web': 'Open a shell in one of its tasks',
};
const nodeSearches = {
  'disk=ssd': 'Find nodes by a label',
  'drain w-12': 'Start an action on a node',
  'join token': 'Show or rotate a join token',
};

export default (): ReactElement => {
  const canOpenPage = useCanOpenPage();
  const pageShortcuts = allPages.flatMap(({ shortcut, title, href }) =>
    shortcut && canOpenPage(href) ? [[`g, then ${shortcut}`, `Open ${title}`]] : [],
  );
  return (
    <Page
      title="Help"
      text={
        <>
          The manual is in the folder docs of Skep’s source code. The{' '}
          <Link href="/graphiql">GraphQL API</Link> has its own reference and examples.
        </>
      }
    >
      <Section title="Search">
        <DescriptionList facts={{ ...serviceSearches, ...(useHasWholeCluster() && nodeSearches) }} />
      </Section>
      <Section title="Keyboard shortcuts">
        <DescriptionList
          facts={{
            'Ctrl K': 'Open the search',
            '/': 'Filter the list on the page',
            ...Object.fromEntries(pageShortcuts),
          }}
        />
      </Section>
    </Page>
  );
};
