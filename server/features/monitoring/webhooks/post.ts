// Sends one POST to a receiver. Redirects are not followed, and the response body is discarded because it may
// contain anything.
import { type LookupAddress, lookup, promises } from 'node:dns';
import { once } from 'node:events';
import { type RequestOptions, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import type { LookupFunction } from 'node:net';
import { findProxy, ProxyError } from '../../../../shared/proxy.ts';
import { connectThroughTunnel, createHttpAgent } from '../../../../shared/proxy-tunnel.ts';
import { isLinkLocal } from '../../../platform/outbound-url.ts';

/** The reasons why no status was received, with descriptions for the delivery log. */
export const postErrors = {
  TIMEOUT: 'The receiver did not answer in time.',
  REFUSED: 'The connection was refused.',
  NAME_UNKNOWN: 'The name of the receiver was not found.',
  TLS: 'The receiver’s certificate is not valid, or TLS failed in another way.',
  BLOCKED_ADDRESS: 'The address is link-local. To allow this, set SKEP_WEBHOOK_LINK_LOCAL.',
  PROXY_FAILED: 'The proxy of the server’s HTTPS_PROXY cannot be used, or it refused the connection.',
  BROKEN: 'The connection failed.',
  KEY_CHANGED: 'The server’s key has changed, so it cannot read the address or secret.',
  MAIL_LOGIN: 'The mail server did not accept the login, or requires one.',
  MAIL_DEFERRED: 'The mail server cannot take the message now.',
  MAIL_REJECTED: 'The mail server rejected the sender, a recipient or the message.',
} as const;
export type PostError = keyof typeof postErrors;

/** `status` is that of SMTP: from 500 on, the refusal is final. */
export type RefusedRecipient = { address: string; status: number };

/** If `status` is null, `error` gives the reason. */
export type PostResult = {
  status: number | null;
  error: PostError | null;
  durationMs: number;
  /** The reply code of a mail server that refused the message. */
  smtpStatus?: number;
  /** With a `status`, the other recipients got the message. */
  refusedRecipients?: readonly RefusedRecipient[];
  /** The receiver's Retry-After delay, if it sent one. */
  retryAfterSeconds?: number;
  /** The time until the receiver takes requests again, if it announced that this was the last one. */
  resetAfterSeconds?: number;
};
export type Post = (
  url: string,
  headers: Readonly<Record<string, string>>,
  body: string,
  signal: AbortSignal,
) => Promise<PostResult>;

/** Accepts seconds or a date: https://www.rfc-editor.org/rfc/rfc9110#field.retry-after */
const parseRetryAfter = (retryAfter: string | undefined, now: number): number | null => {
  if (retryAfter === undefined) return null;
  const seconds = /^\d+$/.test(retryAfter) ? Number(retryAfter) : (Date.parse(retryAfter) - now) / 1_000;
  return seconds > 0 ? seconds : null;
};

class BlockedAddressError extends Error {}

/**
 * Checks the addresses that are resolved for this connection, because a name may resolve differently a moment
 * later.
 */
export const lookupAllowed: LookupFunction = (hostname, options, callback) =>
  lookup(hostname, { ...options, all: true }, (error, addresses) => {
    const [first] = addresses ?? [];
    const refusal =
      error ??
      (addresses.some(({ address }) => isLinkLocal(address)) ? new BlockedAddressError('link-local') : null);
    if (refusal || !first) callback(refusal ?? new Error('no address'), '', 4);
    else if (options.all) callback(null, addresses);
    else callback(null, first.address, first.family);
  });

/**
 * A proxy resolves the name itself, so the guard can check only what this machine resolves. Behind a proxy that is often
 * nothing, which is no reason to refuse.
 */
const checkName = async (addresses: Promise<LookupAddress[]>, signal: AbortSignal): Promise<void> => {
  // A lookup cannot be cancelled, and must not outlast the delivery's timeout.
  const found = await Promise.race([addresses.catch(() => []), once(signal, 'abort').then(() => [])]);
  signal.throwIfAborted();
  if (found.some(({ address }) => isLinkLocal(address))) throw new BlockedAddressError('link-local');
};

export type PostOptions = {
  timeoutMs: number;
  /** See SKEP_WEBHOOK_LINK_LOCAL. */
  linkLocalAllowed: boolean;
  /** @default POST */
  method?: 'GET';
  /** Resolves a name for the guard before the request goes to a proxy. */
  resolveName?: (hostname: string) => Promise<LookupAddress[]>;
};

/** @throws ProxyError */
const getConnectionOptions = (
  url: URL,
  { linkLocalAllowed, resolveName = (hostname) => promises.lookup(hostname, { all: true }) }: PostOptions,
  signal: AbortSignal,
): RequestOptions => {
  const proxy = findProxy(url);
  if (proxy === null) return { agent: false, ...(!linkLocalAllowed && { lookup: lookupAllowed }) };
  const agent = createHttpAgent(url, async (request, options) => {
    if (!linkLocalAllowed) await checkName(resolveName(options.host ?? ''), signal);
    return connectThroughTunnel(proxy, request, options, signal);
  });
  return { agent };
};

export const toPostError = (error: unknown): PostError => {
  if (error instanceof ProxyError) return 'PROXY_FAILED';
  if (error instanceof BlockedAddressError) return 'BLOCKED_ADDRESS';
  const code = error instanceof Error && 'code' in error ? String(error.code) : '';
  if (code === 'ECONNREFUSED') return 'REFUSED';
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return 'NAME_UNKNOWN';
  return /CERT|TLS|SSL|SIGNATURE|ISSUER/.test(code) ? 'TLS' : 'BROKEN';
};

export const createPost =
  (options: PostOptions): Post =>
  (address, headers, body, signal) => {
    const { timeoutMs, linkLocalAllowed, method = 'POST' } = options;
    const startedAt = performance.now();
    const url = new URL(address);
    const timeout = AbortSignal.timeout(timeoutMs);
    return new Promise((resolve, reject) => {
      const finish = (status: number | null, error: PostError | null): void =>
        resolve({ status, error, durationMs: Math.round(performance.now() - startedAt) });
      const literal = url.hostname.replace(/^\[(.*)\]$/, '$1');
      if (!linkLocalAllowed && isLinkLocal(literal)) return finish(null, 'BLOCKED_ADDRESS');
      const aborted = AbortSignal.any([signal, timeout]);
      let connection: RequestOptions;
      try {
        connection = getConnectionOptions(url, options, aborted);
      } catch (error) {
        return finish(null, toPostError(error));
      }
      const request = (url.protocol === 'https:' ? requestHttps : requestHttp)(
        url,
        {
          method,
          headers: { ...headers, ...(method === 'POST' && { 'content-length': Buffer.byteLength(body) }) },
          signal: aborted,
          ...connection,
        },
        (response) => {
          const retryAfterSeconds = parseRetryAfter(response.headers['retry-after'], Date.now());
          // https://docs.discord.com/developers/topics/rate-limits#header-format
          const resetAfterSeconds =
            response.headers['x-ratelimit-remaining'] === '0'
              ? Number(response.headers['x-ratelimit-reset-after'])
              : 0;
          resolve({
            status: response.statusCode ?? null,
            error: response.statusCode === undefined ? 'BROKEN' : null,
            durationMs: Math.round(performance.now() - startedAt),
            ...(retryAfterSeconds !== null && { retryAfterSeconds }),
            ...(resetAfterSeconds > 0 && { resetAfterSeconds }),
          });
          response.destroy();
        },
      );
      request.on('error', (error) => {
        if (signal.aborted) reject(signal.reason);
        else finish(null, timeout.aborted ? 'TIMEOUT' : toPostError(error));
      });
      request.end(body);
    });
  };
