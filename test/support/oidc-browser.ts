// A minimal HTTP browser for signing in at an OpenID provider: it stores cookies and follows redirects.
import type { ServerProcess } from '../../lab/processes.ts';
import { getOrigin } from './console-session.ts';

type Server = Pick<ServerProcess, 'url'>;

export type Hop = { status: number; url: string; location: string | null; setCookies: readonly string[] };

export type HeadlessBrowser = {
  /** Sends one request without following a redirect. */
  request(url: string, body?: URLSearchParams): Promise<Hop & { text: string }>;
  /** Follows redirects until it reaches a page or a location that matches `stopAt`. */
  follow(
    url: string,
    stopAt: (location: string) => boolean,
    body?: URLSearchParams,
  ): Promise<Hop & { text: string }>;
  /** Returns the Cookie header for a URL. */
  cookies(url: string): string;
  setCookie(url: string, name: string, value: string): void;
};

export const createHeadlessBrowser = (): HeadlessBrowser => {
  const jars = new Map<string, Map<string, string>>();
  const getCookieJar = (url: string): Map<string, string> => {
    const { origin } = new URL(url);
    const jar = jars.get(origin) ?? new Map<string, string>();
    jars.set(origin, jar);
    return jar;
  };
  const cookies = (url: string): string =>
    [...getCookieJar(url)].map(([name, value]) => `${name}=${value}`).join('; ');
  const request: HeadlessBrowser['request'] = async (url, body) => {
    const response = await fetch(url, {
      redirect: 'manual',
      method: body ? 'POST' : 'GET',
      headers: { cookie: cookies(url), accept: 'text/html' },
      ...(body ? { body } : {}),
    });
    const setCookies = response.headers.getSetCookie();
    for (const setCookie of setCookies) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(setCookie) ?? [];
      if (value === '' || /Max-Age=0|expires=Thu, 01 Jan 1970/i.test(setCookie))
        getCookieJar(url).delete(name);
      else getCookieJar(url).set(name, value);
    }
    const location = response.headers.get('location');
    return {
      status: response.status,
      url,
      location: location && new URL(location, url).href,
      setCookies,
      text: await response.text(),
    };
  };
  return {
    request,
    follow: async (url, stopAt, body) => {
      let hop = await request(url, body);
      for (let hops = 0; hop.location !== null && !stopAt(hop.location); hops += 1) {
        if (hops > 10) throw new Error(`sent on and on: ${hop.location}`);
        hop = await request(hop.location);
      }
      return hop;
    },
    cookies,
    setCookie: (url, name, value) => void getCookieJar(url).set(name, value),
  };
};

const isCallback = (location: string): boolean => location.includes('/session/callback');

/**
 * Goes from the console to the provider and signs in there.
 * @returns the callback URL that the provider redirects to.
 */
export const authenticateAtProvider = async (
  browser: HeadlessBrowser,
  server: Server,
  login: string,
  path = '/session/oidc',
): Promise<string> => {
  const form = await browser.follow(`${getOrigin(server)}${path}`, isCallback);
  if (form.location !== null) return form.location;
  const action = /action="([^"]+)"/.exec(form.text)?.[1];
  if (action === undefined) throw new Error(`no page to sign in: ${form.status} ${form.text}`);
  const redirect = await browser.follow(
    new URL(action, form.url).href,
    isCallback,
    new URLSearchParams({ login, do: login === '' ? 'cancel' : 'enter' }),
  );
  if (redirect.location === null) throw new Error(`not sent back: ${redirect.status} ${redirect.text}`);
  return redirect.location;
};

export type SignInResult = Hop & {
  /** The session cookie, or null if none was set. */
  cookie: string | null;
  /** The error code of a failed sign-in. */
  code: string | null;
};

/** Runs the complete sign-in flow. */
export const signInWithOidc = async (
  server: Server,
  login: string,
  { browser = createHeadlessBrowser(), path = '/session/oidc' } = {},
): Promise<SignInResult> => {
  const hop = await browser.request(await authenticateAtProvider(browser, server, login, path));
  return { ...hop, ...parseSignInResult(hop) };
};

export const parseSignInResult = ({ setCookies, location }: Hop): Pick<SignInResult, 'cookie' | 'code'> => ({
  cookie: setCookies.find((setCookie) => /skep_session=[^;]/.test(setCookie))?.split(';', 1)[0] ?? null,
  code: new URLSearchParams(new URL(location ?? 'http://none').hash.slice(1)).get('sign-in'),
});
