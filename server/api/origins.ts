// Decides which web pages may use the API: the console, and origins that exactly match an allowed one.
// https://fetch.spec.whatwg.org/#http-cors-protocol
import type { IncomingMessage, ServerResponse } from 'node:http';

export type OriginPolicy = {
  /**
   * Whether the request comes from the console. A request without an Origin header counts only if it is a GET
   * that the browser marks as same-origin (https://w3c.github.io/webappsec-fetch-metadata/).
   */
  isSameOrigin(request: IncomingMessage): boolean;
  /**
   * Whether the request may open a WebSocket. The console, allowed origins and programs (which send no
   * Origin) may.
   */
  mayConnect(request: IncomingMessage): boolean;
  /**
   * Sets the CORS headers for an allowed origin.
   * @returns true if this was a preflight request, whose response has been sent.
   */
  handleCors(request: IncomingMessage, response: ServerResponse): boolean;
};

/** How long browsers may cache the response to a preflight request. */
const preflightMaxAgeSeconds = 600;

/** Describes where the console is served. */
export type ConsoleOrigin = {
  /** Whether browsers connect over HTTPS. */
  secure: boolean;
  /** The console's origin, if it differs from the Host header. */
  origin: string | null;
};

const createSameOriginCheck =
  ({ secure, origin: configuredOrigin }: ConsoleOrigin): OriginPolicy['isSameOrigin'] =>
  ({ method, headers: { origin, host, 'sec-fetch-site': site } }) => {
    if (origin === undefined) return method === 'GET' && site === 'same-origin';
    return (
      origin === configuredOrigin ||
      (host !== undefined && origin === `${secure ? 'https' : 'http'}://${host}`)
    );
  };

/** Other origins can never use cookies, so their code has to send a token or an API key. */
export const createOriginPolicy = (
  allowed: readonly string[],
  consoleOrigin: ConsoleOrigin,
  isSameOrigin = createSameOriginCheck(consoleOrigin),
): OriginPolicy => ({
  isSameOrigin,
  mayConnect: (request) => {
    const { origin } = request.headers;
    return origin === undefined || allowed.includes(origin) || isSameOrigin(request);
  },
  handleCors: ({ method, headers: { origin } }, response) => {
    if (allowed.length > 0) response.setHeader('vary', 'Origin');
    const isAllowed = origin !== undefined && allowed.includes(origin);
    if (isAllowed) {
      response.setHeader('access-control-allow-origin', origin);
      response.setHeader('access-control-expose-headers', 'Retry-After');
    }
    if (method !== 'OPTIONS') return false;
    if (isAllowed) {
      response.setHeader('access-control-allow-methods', 'POST');
      response.setHeader('access-control-allow-headers', 'Authorization, Content-Type');
      response.setHeader('access-control-max-age', preflightMaxAgeSeconds);
      response.writeHead(204).end();
    } else response.writeHead(405, { allow: 'POST' }).end();
    return true;
  },
});
