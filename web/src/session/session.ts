// Signs in and out. Credentials are exchanged for a cookie that scripts cannot read (server/api/README.md).
import { showMessage } from '../ui/message.tsx';
import { clearBrowserStorage } from './browser-storage.ts';

/** The reason why a sign-in failed or a session ended. */
export type SignInError = { code: string; message: string; hint: string | null };

export type PasswordCredentials = { name: string; password: string; code?: string };

export const unreachableError: SignInError = {
  code: 'UNREACHABLE',
  message: 'The server does not answer.',
  hint: 'Check that it is running.',
};

export const toSignInError = async (response: Response): Promise<SignInError> => {
  try {
    const { errors } = (await response.json()) as {
      errors: { message: string; extensions?: { code?: string; hint?: string } }[];
    };
    const [first] = errors;
    return {
      code: first?.extensions?.code ?? 'INTERNAL',
      message: first?.message ?? response.statusText,
      hint: first?.extensions?.hint ?? null,
    };
  } catch {
    return { code: 'INTERNAL', message: `The server returned status ${response.status}.`, hint: null };
  }
};

/** @returns null on success. */
export const signIn = async (
  credentials: { key: string } | { ticket: string } | PasswordCredentials,
): Promise<SignInError | null> => {
  try {
    const response = await fetch('/session', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(credentials),
    });
    if (!response.ok) return await toSignInError(response);
    // The body must be consumed, or the request would remain open.
    await response.json();
    return null;
  } catch {
    return unreachableError;
  }
};

/** @returns false, after telling the user, if the session is still valid. */
export const signOut = async (): Promise<boolean> => {
  // Storage is cleared first, so that nothing is left behind if the server does not respond.
  clearBrowserStorage();
  const response = await fetch('/session', { method: 'DELETE' }).catch(() => null);
  const hasEnded = response !== null && (response.ok || response.status === 401);
  if (!hasEnded) showMessage('You are still signed in: the server did not end the session. Try again.', null);
  return hasEnded;
};

/** Also signs out at the provider, which would otherwise sign in the browser's next user automatically. */
export const signOutEverywhere = async (): Promise<void> => {
  if (await signOut()) location.assign('/session/oidc/end');
};

/**
 * Reads a parameter from the URL fragment and removes the fragment immediately, so that it does not stay in
 * the browser history.
 */
export const takeFromUrlFragment = (name: string): string | null => {
  const value = new URLSearchParams(location.hash.slice(1)).get(name);
  if (value !== null) history.replaceState(null, '', location.pathname + location.search);
  return value;
};

/** Takes the ticket of a sign-in link from the URL. */
export const takeTicket = (): string | null => takeFromUrlFragment('ticket');

/** A link that is pasted into an open console changes only the fragment, so the browser loads nothing. */
export const reloadOnNewLink = (): void =>
  addEventListener('hashchange', () => {
    const fragment = new URLSearchParams(location.hash.slice(1));
    if (fragment.has('ticket') || fragment.has('invitation')) location.reload();
  });
