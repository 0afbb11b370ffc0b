// The OAuth clients and their redirect URIs: `skep login`, and the frontends of SKEP_REDIRECT_URLS.
import { isLoopbackHost } from '../../../shared/loopback.ts';
import { cliClientId, pastedCodeRedirectUri } from '../../../shared/oauth.ts';

/** Any port is allowed, because the operating system chooses it (RFC 8252, section 7.3). */
const loopbackRedirectPattern = /^http:\/\/(127\.0\.0\.1|\[::1\]):\d{1,5}\/callback$/;

/** Whether a frontend may register the URL. Without TLS, others could read its codes (RFC 9700, section 2.6). */
export const isValidRedirectUrl = (text: string): boolean => {
  const url = URL.parse(text);
  if (!url || /[#*]/.test(text) || url.username !== '' || url.password !== '') return false;
  return url.protocol === 'https:' || (url.protocol === 'http:' && isLoopbackHost(url.hostname));
};

/** A frontend's client id is its origin, which people also write with a trailing slash. */
export const readClientId = (params: URLSearchParams): string =>
  (params.get('client_id') ?? '').replace(/\/$/, '');

/**
 * Compares whole strings (RFC 9700, section 2.1). The only tolerance is the slash of an empty path, which does not
 * change where a browser goes.
 * @param redirectUrls the registered URLs, normalized.
 */
export const isRegisteredRedirect = (
  redirectUrls: readonly string[],
  client: string,
  redirectUri: string,
): boolean => {
  if (client === cliClientId)
    return (
      redirectUri === pastedCodeRedirectUri ||
      (loopbackRedirectPattern.test(redirectUri) && URL.canParse(redirectUri))
    );
  const requested = redirectUri === client ? `${client}/` : redirectUri;
  return redirectUrls.includes(requested) && new URL(requested).origin === client;
};
