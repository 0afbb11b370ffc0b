// The API page: GraphiQL, with the permissions of the signed-in user.
import 'graphiql/style.css';
import '../style/graphiql.css';
import { GraphiQL } from 'graphiql';
import { useClusterHref } from '../frame/cluster.ts';
import { useTheme } from '../frame/theme.ts';
import { hasBrowserStorageOwner } from '../session/browser-storage.ts';
import { LinkButton } from '../ui/button.tsx';
import { Page } from '../ui/page.tsx';
import { examples } from './examples.ts';
import { fetcher } from './fetcher.ts';

/** Signing out removes the keys with this prefix. A query or its variables can contain a secret. */
const keyPrefix = 'skep-';
const listKeys = (): string[] =>
  Object.keys(localStorage).filter((key) => key.startsWith(`${keyPrefix}graphiql`));
/** GraphiQL has no property for the width of its editor in relation to the result. */
const storageDefaults: Readonly<Record<string, string>> = { 'graphiql:editorFlex': '1.4' };
const storage = {
  getItem: (key: string) => localStorage.getItem(keyPrefix + key) ?? storageDefaults[key] ?? null,
  // GraphiQL saves with a delay, which can end after the user has signed out.
  setItem: (key: string, value: string) =>
    hasBrowserStorageOwner() && localStorage.setItem(keyPrefix + key, value),
  removeItem: (key: string) => localStorage.removeItem(keyPrefix + key),
  clear: () => {
    for (const key of listKeys()) localStorage.removeItem(key);
  },
  get length() {
    return listKeys().length;
  },
};
const defaultTabs = examples.map((query) => ({ query }));

export default () => (
  <Page
    title="API"
    text="Explore the GraphQL API. Operations run with your permissions, and mutations are real."
    actions={<LinkButton href={useClusterHref()('/')}>Back to the console</LinkButton>}
  >
    <div className="api-explorer">
      <GraphiQL
        fetcher={fetcher}
        storage={storage}
        defaultTabs={defaultTabs}
        forcedTheme={useTheme()}
        schemaDescription
        isHeadersEditorEnabled={false}
      />
    </div>
  </Page>
);
