// `fetch` for the server's outgoing requests. Node's own ignores HTTPS_PROXY.
import { once } from 'node:events';
import { type IncomingMessage, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { Readable } from 'node:stream';
import { findProxy } from '../../shared/proxy.ts';
import { createTunnelAgent } from '../../shared/proxy-tunnel.ts';

type FetchOptions = Pick<RequestInit, 'method' | 'headers' | 'body' | 'signal'> & { redirect: 'manual' };

const statusesWithoutBody: readonly number[] = [204, 205, 304];

const toResponse = (message: IncomingMessage): Response => {
  const status = message.statusCode ?? 0;
  const headers = Object.entries(message.headersDistinct).flatMap(([name, values = []]) =>
    values.map((value): [string, string] => [name, value]),
  );
  if (!statusesWithoutBody.includes(status))
    return new Response(Readable.toWeb(message) as ReadableStream, { status, headers });
  message.resume();
  return new Response(null, { status, headers });
};

/** Follows no redirects. @throws as `fetch` does: the signal's reason, or a TypeError with the cause. */
export const fetchWithProxy = async (address: string, options: FetchOptions): Promise<Response> => {
  const url = new URL(address);
  const signal = options.signal ?? undefined;
  try {
    const proxy = findProxy(url);
    if (proxy === null) return await fetch(address, options);
    // A Request encodes each kind of body, and adds its content type.
    const encoded = new Request(address, options);
    const body = Buffer.from(await encoded.arrayBuffer());
    const request = (url.protocol === 'https:' ? requestHttps : requestHttp)(url, {
      method: encoded.method,
      headers: Object.fromEntries(encoded.headers),
      agent: createTunnelAgent(url, proxy, signal),
      signal,
    });
    // Once the response has started, its body reports connection errors.
    request.on('error', () => undefined).end(body.length > 0 ? body : undefined);
    const [message] = await once(request, 'response');
    return toResponse(message);
  } catch (cause) {
    signal?.throwIfAborted();
    throw cause instanceof TypeError ? cause : new TypeError('fetch failed', { cause });
  }
};
