// Decides which web pages may use the API: the console, and origins that exactly match an allowed one.
// https://fetch.spec.whatwg.org/#http-cors-protocol
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '../../shared/clock.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { Failure } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';

export type OriginPolicy = {
  /**
   * Whether the request comes from the console. A request without an Origin header counts only if it is a GET
   * that the browser marks as same-origin (https://w3c.github.io/webappsec-fetch-metadata/).
   */
  isSameOrigin(request: IncomingMessage): boolean;
  /** @throws Failure FORBIDDEN with this message and the console's address, unless `isSameOrigin`. */
  assertSameOrigin(request: IncomingMessage, message: string): void;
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

/** Libraries add headers of their own, such as `traceparent`. An allowed origin may send any. */
const listAllowedHeaders = (requested = ''): string =>
  [
    'Authorization',
    'Content-Type',
    ...(requested.match(/[^,\s]+/g) ?? []).filter((name) => !/^(authorization|content-type)$/i.test(name)),
  ].join(', ');

const maxLoggedOrigins = 10;
const maxOriginLength = 200;
const logWindowMs = 3_600_000;

/**
 * A browser hides from a page why its request failed, so the log explains it. Anyone can send any origin, so each is
 * logged once an hour, and only the first few.
 */
const createRefusalLog = (clock: Clock, log: Log): ((origin: string) => void) => {
  const logged = new Set<string>();
  let windowEndsAt = 0;
  return (header) => {
    if (clock.monotonicMs() >= windowEndsAt) {
      logged.clear();
      windowEndsAt = clock.monotonicMs() + logWindowMs;
    }
    const origin = toSingleLine(header.slice(0, maxOriginLength));
    if (logged.has(origin) || logged.size >= maxLoggedOrigins) return;
    logged.add(origin);
    log.warn(
      { origin },
      `refused a web page of the origin ${origin} (CORS). If the page is yours, add its URL to SKEP_REDIRECT_URLS, or its origin to SKEP_ALLOWED_ORIGINS, and restart the server`,
    );
  };
};

/** Other origins can never use cookies, so their code has to send a token or an API key. */
export const createOriginPolicy = (
  allowed: readonly string[],
  consoleOrigin: ConsoleOrigin,
  { clock, log }: { clock: Clock; log: Log },
): OriginPolicy => {
  const isSameOrigin = createSameOriginCheck(consoleOrigin);
  const logRefusal = createRefusalLog(clock, log);
  return {
    isSameOrigin,
    assertSameOrigin: (request, message) => {
      if (isSameOrigin(request)) return;
      throw new Failure(
        'FORBIDDEN',
        message,
        consoleOrigin.origin === null
          ? 'open the console at its own address; if a proxy changes it, set SKEP_CONSOLE_URL'
          : `open the console at ${consoleOrigin.origin}; if that address is wrong, change SKEP_CONSOLE_URL`,
      );
    },
    mayConnect: (request) => {
      const { origin } = request.headers;
      if (origin === undefined || allowed.includes(origin) || isSameOrigin(request)) return true;
      logRefusal(origin);
      return false;
    },
    handleCors: ({ method, headers: { origin, 'access-control-request-headers': requested } }, response) => {
      if (allowed.length > 0) response.setHeader('vary', 'Origin');
      const isAllowed = origin !== undefined && allowed.includes(origin);
      if (isAllowed) {
        response.setHeader('access-control-allow-origin', origin);
        response.setHeader('access-control-expose-headers', 'Retry-After');
      }
      if (method !== 'OPTIONS') return false;
      if (isAllowed) {
        response.setHeader('access-control-allow-methods', 'POST');
        response.setHeader('access-control-allow-headers', listAllowedHeaders(requested));
        response.setHeader('access-control-max-age', preflightMaxAgeSeconds);
        response.writeHead(204).end();
      } else {
        if (origin !== undefined) logRefusal(origin);
        response.writeHead(405, { allow: 'POST' }).end();
      }
      return true;
    },
  };
};
