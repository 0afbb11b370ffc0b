// Stores the tabs, the history and the layout of GraphiQL under the console's key prefix.
import type { GraphiQLProps } from 'graphiql';
import { hasBrowserStorageOwner } from '../session/browser-storage.ts';

/** Signing out removes the keys with this prefix. A query or its variables can contain a secret. */
const keyPrefix = 'skep-';
/** GraphiQL would replace the console's theme with the theme that it has stored. */
const themeKey = 'graphiql:theme';
/** GraphiQL has no property for the width of its editor in relation to the result. */
const defaults: Readonly<Record<string, string>> = { 'graphiql:editorFlex': '1.4' };

const listKeys = (): string[] =>
  Object.keys(localStorage).filter((key) => key.startsWith(`${keyPrefix}graphiql`));

export const storage: NonNullable<GraphiQLProps['storage']> = {
  getItem: (key) =>
    key === themeKey ? null : (localStorage.getItem(keyPrefix + key) ?? defaults[key] ?? null),
  // GraphiQL saves with a delay, which can end after the user has signed out.
  setItem: (key, value) => hasBrowserStorageOwner() && localStorage.setItem(keyPrefix + key, value),
  removeItem: (key) => localStorage.removeItem(keyPrefix + key),
  clear: () => {
    for (const key of listKeys()) localStorage.removeItem(key);
  },
  get length() {
    return listKeys().length;
  },
};
