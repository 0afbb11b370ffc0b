// The API page: GraphiQL, with the permissions of the signed-in user.
import 'graphiql/setup-workers/vite';
import 'graphiql/style.css';
import '../style/graphiql.css';
import { GraphiQL, HISTORY_PLUGIN } from 'graphiql';
import type { ReactNode } from 'react';
import { useClusterHref } from '../frame/cluster.ts';
import { LinkButton } from '../ui/button.tsx';
import { Page } from '../ui/page.tsx';
import { examples } from './examples.ts';
import { overviewPlugin } from './overview-plugin.tsx';
import { storage } from './storage.ts';
import { enforceChosenTheme, getThemeProps } from './theme.ts';
import { transport } from './transport.ts';

const defaultTabs = examples.map((query) => ({ query }));
/** The default plugins include Collections, which stores queries outside `storage`. */
const plugins = [overviewPlugin, HISTORY_PLUGIN];

export default (): ReactNode => (
  <Page
    title="API"
    text="Explore the GraphQL API. Operations run with your permissions, and mutations are real."
    actions={<LinkButton href={useClusterHref()('/')}>Back to the console</LinkButton>}
  >
    <div className="api-explorer" ref={enforceChosenTheme}>
      <GraphiQL
        transport={transport}
        storage={storage}
        plugins={plugins}
        defaultTabs={defaultTabs}
        schemaDescription
        isHeadersEditorEnabled={false}
        showPersistHeadersSettings={false}
        {...getThemeProps()}
      />
    </div>
  </Page>
);
