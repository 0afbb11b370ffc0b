// Ties the console's browser storage to one user, because a stack file draft can contain passwords.

const ownerKey = 'skep-user';
/** GraphiQL stores the font size and density that a user chooses under this key, and has no option to rename it. */
const graphiqlSettingsKey = 'graphiql:settings';

/** Removes all drafts and settings. Keys of other programs on the same origin stay. */
export const clearBrowserStorage = (): void => {
  for (const storage of [sessionStorage, localStorage]) removeSkepKeys(storage);
};

/**
 * Removes what another user left behind. A session can be replaced without a sign-out in this tab: by a sign-in link, or
 * in another tab.
 */
export const claimBrowserStorage = (userId: string): void => {
  for (const storage of [sessionStorage, localStorage]) {
    const owner = storage.getItem(ownerKey);
    // Settings without an owner were written by an earlier version, and contain nothing that the user typed.
    if (owner !== userId && (owner !== null || storage === sessionStorage)) removeSkepKeys(storage);
    storage.setItem(ownerKey, userId);
  }
};

export const hasBrowserStorageOwner = (): boolean => localStorage.getItem(ownerKey) !== null;

const removeSkepKeys = (storage: Storage): void => {
  for (const key of Object.keys(storage)) if (key.startsWith('skep')) storage.removeItem(key);
  storage.removeItem(graphiqlSettingsKey);
};
