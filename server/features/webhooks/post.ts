// One POST to a receiver: no redirect is followed, and nothing of the answer is kept but its status, for it may hold anything.
import { type LookupAddress, lookup, promises } from 'node:dns';
import { once } from 'node:events';
import { type RequestOptions, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { BlockList, isIP, type LookupFunction } from 'node:net';
import { findProxy, ProxyError } from '../../../shared/proxy.ts';
import { createHttpAgent, openTunnel } from '../../../shared/proxy-tunnel.ts';

/** Why no status came; `meaning` for whoever reads the log of deliveries. */
export const postErrors = {
  TIMEOUT: 'The receiver did not answer in time.',
  REFUSED: 'The connection was refused.',
  NAME_UNKNOWN: 'The name of the receiver was not found.',
  TLS: 'The receiver’s certificate is not valid, or TLS failed in another way.',
  BLOCKED_ADDRESS: 'The address is link-local. To allow this, set SKEP_WEBHOOK_LINK_LOCAL.',
  PROXY_FAILED: 'The proxy of the server’s HTTPS_PROXY cannot be used, or it refused the connection.',
  BROKEN: 'The connection failed.',
  KEY_CHANGED: 'The server’s key has changed, so it cannot read the address or secret.',
} as const;
export type PostError = keyof typeof postErrors;

/** `status` null: none came, and `error` says why. */
export type Posted = {
  status: number | null;
  error: PostError | null;
  durationMs: number;
  /** How long the receiver asks to be left alone; left out: it says nothing. */
  retryAfterSeconds?: number;
};
export type Post = (
  url: string,
  headers: Readonly<Record<string, string>>,
  body: string,
  signal: AbortSignal,
) => Promise<Posted>;

/** Where clouds answer any program of the machine with the machine’s credentials. */
const linkLocal = new BlockList();
linkLocal.addSubnet('169.254.0.0', 16, 'ipv4');
linkLocal.addSubnet('fe80::', 10, 'ipv6');

export const isLinkLocal = (address: string): boolean => {
  const version = isIP(address);
  return version !== 0 && linkLocal.check(address, version === 4 ? 'ipv4' : 'ipv6');
};

/** Seconds, or a date: https://www.rfc-editor.org/rfc/rfc9110#field.retry-after */
const secondsOf = (retryAfter: string | undefined, now: number): number | null => {
  if (retryAfter === undefined) return null;
  const seconds = /^\d+$/.test(retryAfter) ? Number(retryAfter) : (Date.parse(retryAfter) - now) / 1_000;
  return seconds > 0 ? seconds : null;
};

class Blocked extends Error {}

/** Looked at when it is resolved for this very connection: a name may lead elsewhere a moment later. */
const lookupAllowed: LookupFunction = (hostname, options, callback) =>
  lookup(hostname, { ...options, all: true }, (error, addresses) => {
    const [first] = addresses ?? [];
    const refusal =
      error ?? (addresses.some(({ address }) => isLinkLocal(address)) ? new Blocked('link-local') : null);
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
  if (found.some(({ address }) => isLinkLocal(address))) throw new Blocked('link-local');
};

type PostOptions = {
  timeoutMs: number;
  /** See SKEP_WEBHOOK_LINK_LOCAL. */
  linkLocalAllowed: boolean;
  /** Resolves a name for the guard before a proxy is asked for it. */
  resolveName?: (hostname: string) => Promise<LookupAddress[]>;
};

/** @throws ProxyError */
const connectionOptions = (
  url: URL,
  { linkLocalAllowed, resolveName = (hostname) => promises.lookup(hostname, { all: true }) }: PostOptions,
  signal: AbortSignal,
): RequestOptions => {
  const proxy = findProxy(url);
  if (proxy === null) return { agent: false, ...(!linkLocalAllowed && { lookup: lookupAllowed }) };
  const agent = createHttpAgent(url, async (request, options) => {
    if (!linkLocalAllowed) await checkName(resolveName(options.host ?? ''), signal);
    return openTunnel(proxy, request, options, signal);
  });
  return { agent };
};

const errorOf = (error: unknown): PostError => {
  if (error instanceof ProxyError) return 'PROXY_FAILED';
  if (error instanceof Blocked) return 'BLOCKED_ADDRESS';
  const code = error instanceof Error && 'code' in error ? String(error.code) : '';
  if (code === 'ECONNREFUSED') return 'REFUSED';
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return 'NAME_UNKNOWN';
  return /CERT|TLS|SSL|SIGNATURE|ISSUER/.test(code) ? 'TLS' : 'BROKEN';
};

export const createPost =
  (options: PostOptions): Post =>
  (address, headers, body, signal) => {
    const { timeoutMs, linkLocalAllowed } = options;
    const began = performance.now();
    const url = new URL(address);
    const late = AbortSignal.timeout(timeoutMs);
    return new Promise((resolve, reject) => {
      const ended = (status: number | null, error: PostError | null): void =>
        resolve({ status, error, durationMs: Math.round(performance.now() - began) });
      const literal = url.hostname.replace(/^\[(.*)\]$/, '$1');
      if (!linkLocalAllowed && isLinkLocal(literal)) return ended(null, 'BLOCKED_ADDRESS');
      const aborted = AbortSignal.any([signal, late]);
      let connection: RequestOptions;
      try {
        connection = connectionOptions(url, options, aborted);
      } catch (error) {
        return ended(null, errorOf(error));
      }
      const request = (url.protocol === 'https:' ? requestHttps : requestHttp)(
        url,
        {
          method: 'POST',
          headers: { ...headers, 'content-length': Buffer.byteLength(body) },
          signal: aborted,
          ...connection,
        },
        (response) => {
          const retryAfterSeconds = secondsOf(response.headers['retry-after'], Date.now());
          resolve({
            status: response.statusCode ?? null,
            error: response.statusCode === undefined ? 'BROKEN' : null,
            durationMs: Math.round(performance.now() - began),
            ...(retryAfterSeconds !== null && { retryAfterSeconds }),
          });
          response.destroy();
        },
      );
      request.on('error', (error) => {
        if (signal.aborted) reject(signal.reason);
        else ended(null, late.aborted ? 'TIMEOUT' : errorOf(error));
      });
      request.end(body);
    });
  };
