// One question and its answer, over HTTP.
import type { Addresses } from './addresses.ts';
import { type ApiError, SkepError, SkepUnreachable } from './errors.ts';

export type Send = (
  query: string,
  variables: object | undefined,
  signal: AbortSignal | undefined,
) => Promise<unknown>;

type Answer = { data?: unknown; errors?: readonly ApiError[] };

const isAnswer = (body: unknown): body is Answer =>
  typeof body === 'object' && body !== null && ('data' in body || 'errors' in body);

/**
 * The promise's result, or the rejection when it is late or given up. A race beside the signal: Node's fetch loses an
 * answer whose connection breaks at the wrong moment, and then does not hear of the signal either.
 */
const within = async <Result>(
  timeoutMs: number,
  given: AbortSignal | undefined,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> => {
  given?.throwIfAborted();
  const late = new AbortController();
  const timer = setTimeout(
    () => late.abort(new SkepUnreachable(`no answer within ${timeoutMs / 1000} seconds`)),
    timeoutMs,
  );
  const giveUp = (): void => late.abort(given?.reason);
  given?.addEventListener('abort', giveUp);
  const over = new Promise<never>((_, reject) => {
    late.signal.addEventListener('abort', () => reject(late.signal.reason));
  });
  try {
    return await Promise.race([work(late.signal), over]);
  } finally {
    clearTimeout(timer);
    given?.removeEventListener('abort', giveUp);
  }
};

/** Codes of a certificate that is not trusted, and of a proxy that opens no tunnel. */
const refusedBeforeSending = /SELF_SIGNED|^UNABLE_TO_|^(ERR_TLS_)?CERT_|^PIN_MISMATCH$|^PROXY_FAILED$/;

/** No connection was made, so nothing was sent. */
const isNotConnected = (error: unknown): boolean => {
  if (!(error instanceof Error)) return false;
  const { code, syscall, cause, errors } = error as Error & {
    code?: unknown;
    syscall?: unknown;
    errors?: readonly unknown[];
  };
  return (
    code === 'UND_ERR_CONNECT_TIMEOUT' ||
    (typeof code === 'string' && refusedBeforeSending.test(code)) ||
    syscall === 'connect' ||
    syscall === 'getaddrinfo' ||
    isNotConnected(cause ?? errors?.[0])
  );
};

const gatewayStatuses: readonly number[] = [502, 503, 504];

const describeForeignResponse = (url: URL, status: number): string =>
  gatewayStatuses.includes(status)
    ? `the proxy at ${url} cannot reach the Skep server`
    : `${url} is not a Skep server`;

/** @throws SkepError, SkepUnreachable, or the reason of the signal. */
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
  async (query, variables, given) => {
    const authorization = `Bearer ${await key()}`;
    const body = JSON.stringify({ query, variables });
    const post = async (
      signal: AbortSignal,
      others: number,
    ): Promise<{ status: number; text: string; url: URL }> => {
      const url = addresses.current();
      try {
        const response = await fetch(url.href, {
          method: 'POST',
          headers: { authorization, 'content-type': 'application/json', accept: 'application/json' },
          body,
          signal,
          // fetch would send the body, with whatever secret is in it, on to any other place.
          redirect: 'manual',
        });
        const text = await response.text();
        if (response.status !== 503 || others === 0) return { status: response.status, text, url };
      } catch (cause) {
        if (signal.aborted) {
          // It takes connections and does not answer, as a frozen machine does.
          if (signal.reason instanceof SkepUnreachable) addresses.failed(url);
          throw signal.reason;
        }
        if (others === 0 || !isNotConnected(cause)) {
          addresses.failed(url);
          throw new SkepUnreachable(`${url} does not answer`, { cause });
        }
      }
      addresses.failed(url);
      return post(signal, others - 1);
    };
    const { status, text, url } = await within(timeoutMs, given, (signal) =>
      post(signal, addresses.count - 1),
    );
    let answer: unknown;
    try {
      answer = JSON.parse(text);
    } catch {
      answer = null;
    }
    if (!isAnswer(answer))
      throw new SkepUnreachable(`${describeForeignResponse(url, status)} (HTTP status ${status})`, {
        // A gateway says so of a server that is away.
        retryable: status >= 500,
        status,
        url: url.href,
      });
    if ((answer.errors?.length ?? 0) > 0 || !answer.data)
      throw new SkepError(answer.errors ?? [], answer.data ?? null, status);
    return answer.data;
  };
