// Imitates the console's browser at the HTTP level: an origin and a session cookie.
import type { ServerProcess } from '../../lab/processes.ts';

type Server = Pick<ServerProcess, 'url'>;

/** Returns the `Origin` header that the console's page would send. */
export const getOrigin = ({ url }: Server): string => new URL(url).origin;

export type SessionResponse = {
  status: number;
  headers: Headers;
  body: any;
  /** The code of the first error. */
  code: string | undefined;
  /** The cookie to send with later requests, or null if none was set. */
  cookie: string | null;
};

/** @param headers are added to those that the console's page sends; `origin: ''` omits the origin. */
export const requestSession = async (
  server: Server,
  {
    path = '/session',
    method = 'POST',
    body,
    headers = {},
  }: { path?: string; method?: string; body?: unknown; headers?: Record<string, string> },
): Promise<SessionResponse> => {
  const requestHeaders = { origin: getOrigin(server), 'content-type': 'application/json', ...headers };
  const response = await fetch(`${getOrigin(server)}${path}`, {
    method,
    headers: Object.fromEntries(Object.entries(requestHeaders).filter(([, value]) => value !== '')),
    ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
  });
  const text = await response.text();
  const parsed = text === '' ? null : JSON.parse(text);
  return {
    status: response.status,
    headers: response.headers,
    body: parsed,
    code: parsed?.errors?.[0]?.extensions.code,
    cookie: response.headers.get('set-cookie')?.split(';', 1)[0] ?? null,
  };
};

/**
 * @returns the session cookie.
 * @throws Error if the sign-in is refused.
 */
export const signIn = async (
  server: Server,
  body: { key: string } | { ticket: string } | { name: string; password: string; code?: string },
): Promise<string> => {
  const { status, cookie, code } = await requestSession(server, { body });
  if (status !== 200 || cookie === null) throw new Error(`not signed in: ${status} ${code}`);
  return cookie;
};

export const signOut = (server: Server, cookie: string): Promise<SessionResponse> =>
  requestSession(server, { method: 'DELETE', headers: { cookie } });
