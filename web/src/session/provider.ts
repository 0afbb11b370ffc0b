// Sign-in through an OpenID provider: its URL, and the errors that it can end with (docs/server/users.md).
import { type SignInError, takeFromUrlFragment } from './session.ts';

/** The provider's display name, and the URL that starts the sign-in. */
export type OidcProvider = { name: string; start: string };

/** The sign-in methods that are available in addition to API keys. */
export type SignInMethods = { oidc: OidcProvider | null; passwords: boolean };

export const fetchSignInMethods = async (): Promise<SignInMethods> => {
  const noMethods = { oidc: null, passwords: false };
  try {
    const response = await fetch('/session');
    return response.ok ? ((await response.json()) as SignInMethods) : noMethods;
  } catch {
    return noMethods;
  }
};

/** Returns the URL that signs in at the provider and then returns to the current page. */
export const getProviderSignInUrl = ({ start }: OidcProvider): string =>
  `${start}?${new URLSearchParams({ return: location.pathname + location.search })}`;

/** The server sends only an error code, because anyone could forge a message in a URL. */
const errorTexts: Readonly<Record<string, readonly [message: string, hint: string]>> = {
  NO_GROUP_FITS: [
    'You are signed in at the provider, but none of your groups has access to Skep.',
    'Ask your Skep administrator for access, then sign in again.',
  ],
  SIGN_IN_EXPIRED: [
    'This sign-in started in another browser or took more than ten minutes.',
    'Sign in again.',
  ],
  SIGN_IN_REFUSED: ['The provider refused the sign-in, or you cancelled it.', 'Sign in again.'],
  SIGN_IN_INVALID: [
    'The provider sent an invalid answer.',
    'Sign in again. If it fails again, see the server log.',
  ],
  PROVIDER_UNREACHABLE: [
    'The provider does not respond correctly.',
    'Try again. If it fails again, see the server log.',
  ],
  RATE_LIMITED: ['Too many sign-ins.', 'Wait a minute and try again.'],
  AUDIT_UNAVAILABLE: [
    'The server could not write the audit log, so it refused the sign-in.',
    'Check the disk of the server, then try again.',
  ],
};

/**
 * Returns the error of the provider sign-in that redirected here and removes it from the URL, or null if
 * there is none.
 */
export const takeSignInError = (): SignInError | null => {
  const code = takeFromUrlFragment('sign-in');
  if (code === null) return null;
  const [message, hint] = errorTexts[code] ?? ['The sign-in failed.', 'See the server log for the reason.'];
  return { code: code in errorTexts ? code : 'INTERNAL', message, hint };
};
