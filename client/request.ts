// Sends one GraphQL request over HTTP.
import type { Addresses } from './addresses.ts';
import { type ApiError, SkepError, SkepUnreachable } from './errors.ts';

export type Send = (
  query: string,
  variables: object | undefined,
  signal: AbortSignal | undefined,
) => Promise<unknown>;

type GraphQLResponse = { data?: unknown; errors?: readonly ApiError[] };

const isGraphQLResponse = (body: unknown): body is GraphQLResponse =>
  typeof body === 'object' && body !== null && ('data' in body || 'errors' in body);

/**
 * Rejects on a timeout or an abort. It races against the signal instead of relying on it, because Node's
 * fetch can hang and ignore the signal if the connection breaks at the wrong moment.
 */
const withTimeout = async <Result>(
  timeoutMs: number,
  callerSignal: AbortSignal | undefined,
  run: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> => {
  callerSignal?.throwIfAborted();
  const controller = new AbortController();
  const timer = setTimeout(
    () => controller.abort(new SkepUnreachable(`no answer within ${timeoutMs / 1000} seconds`)),
    timeoutMs,
  );
  const forwardAbort = (): void => controller.abort(callerSignal?.reason);
  callerSignal?.addEventListener('abort', forwardAbort);
  const aborted = new Promise<never>((_, reject) => {
    controller.signal.addEventListener('abort', () => reject(controller.signal.reason));
  });
  try {
    return await Promise.race([run(controller.signal), aborted]);
  } finally {
    clearTimeout(timer);
    callerSignal?.removeEventListener('abort', forwardAbort);
  }
};

/** The error codes for an untrusted certificate, and for a proxy that opens no tunnel. */
const handshakeErrorCodes = /SELF_SIGNED|^UNABLE_TO_|^(ERR_TLS_)?CERT_|^PIN_MISMATCH$|^PROXY_FAILED$/;

/** Whether the connection was never established, so nothing was sent. */
const isNotConnected = (error: unknown): boolean => {
  if (!(error instanceof Error)) return false;
  const { code, syscall, cause, errors } = error as Error & {
    code?: unknown;
    syscall?: unknown;
    errors?: readonly unknown[];
  };
  return (
    code === 'UND_ERR_CONNECT_TIMEOUT' ||
    (typeof code === 'string' && handshakeErrorCodes.test(code)) ||
    syscall === 'connect' ||
    syscall === 'getaddrinfo' ||
    isNotConnected(cause ?? errors?.[0])
  );
};

const gatewayStatuses: readonly number[] = [502, 503, 504];

/** Describes a response that is not Skep's, or returns null if its status does not point to a proxy. */
export const describeProxyResponse = (url: URL, status: number): string | null => {
  if (gatewayStatuses.includes(status)) return `the proxy at ${url} cannot reach the Skep server`;
  if (status === 401 || status === 403)
    return `the proxy at ${url} requires its own sign-in, or denies access`;
  if (status === 413) return `the proxy at ${url} refuses a request of this size`;
  return status >= 300 && status < 400 ? `the proxy at ${url} redirects the request` : null;
};

const describeForeignResponse = (url: URL, status: number): string =>
  status === 408
    ? `${url} did not receive the whole request in time`
    : (describeProxyResponse(url, status) ?? `${url} is not a Skep server`);

/** A browser reports a refused origin, an untrusted certificate and a server that is down in the same way. */
const describeBrowserCauses = (url: URL): string => {
  const origin = (globalThis as { location?: { origin: string } }).location?.origin;
  if (origin === undefined || origin === url.origin) return '';
  const certificate = url.protocol === 'https:' ? ' that this browser trusts its certificate,' : '';
  return `. Check that the server is running,${certificate} and that SKEP_REDIRECT_URLS or SKEP_ALLOWED_ORIGINS allows the origin ${origin} (CORS)`;
};

/** @throws SkepError, SkepUnreachable, or the signal's reason */
export const createSend =
  ({
    addresses,
    key,
    fetch,
    timeoutMs,
  }: {
    addresses: Addresses;
    key: () => Promise<string>;
    fetch: typeof globalThis.fetch;
    timeoutMs: number;
  }): Send =>
  async (query, variables, callerSignal) => {
    const authorization = `Bearer ${await key()}`;
    const body = JSON.stringify({ query, variables });
    const post = async (
      signal: AbortSignal,
      remainingAddresses: number,
    ): Promise<{ status: number; text: string; url: URL }> => {
      const url = addresses.current();
      try {
        const response = await fetch(url.href, {
          method: 'POST',
          headers: { authorization, 'content-type': 'application/json', accept: 'application/json' },
          body,
          signal,
          // Following a redirect would send the body, and any secret in it, to an arbitrary address.
          redirect: 'manual',
        });
        const text = await response.text();
        if (response.status !== 503 || remainingAddresses === 0)
          return { status: response.status, text, url };
      } catch (cause) {
        if (signal.aborted) {
          // The server accepts connections but does not respond, as a frozen machine does.
          if (signal.reason instanceof SkepUnreachable) addresses.markFailed(url);
          throw signal.reason;
        }
        if (remainingAddresses === 0 || !isNotConnected(cause)) {
          addresses.markFailed(url);
          throw new SkepUnreachable(`${url} does not answer${describeBrowserCauses(url)}`, { cause });
        }
      }
      addresses.markFailed(url);
      return post(signal, remainingAddresses - 1);
    };
    const { status, text, url } = await withTimeout(timeoutMs, callerSignal, (signal) =>
      post(signal, addresses.count - 1),
    );
    let result: unknown;
    try {
      result = JSON.parse(text);
    } catch {
      result = null;
    }
    if (!isGraphQLResponse(result))
      throw new SkepUnreachable(`${describeForeignResponse(url, status)} (HTTP status ${status})`, {
        // A gateway returns a 5xx status while the server is down.
        retryable: status >= 500,
        status,
        url: url.href,
      });
    if ((result.errors?.length ?? 0) > 0 || !result.data)
      throw new SkepError(result.errors ?? [], result.data ?? null, status);
    return result.data;
  };
