// All connections of `skep` to its servers, HTTP and WebSocket, with the same pins and proxy.
import type { Agent } from 'node:http';
import type { ClientOptions, WebSocket } from 'ws';
import { findProxy } from '../shared/proxy.ts';
import { CliError } from './complaint.ts';
import { post } from './post.ts';
import type { Settings } from './settings.ts';

type WebSocketClass = new (url: string | URL, protocols?: string, options?: ClientOptions) => WebSocket;

export type Transport = {
  /** The part of `fetch` that the client uses. */
  fetch: typeof globalThis.fetch;
  loadWebSocket(): Promise<WebSocketClass>;
  /** The GraphQL URL of the server that answered last; before that, the first one. */
  activeUrl(): string;
  /** Aborted with the Complaint NO_WEBSOCKET when the server answers HTTP but cannot be reached by WebSocket. */
  webSocketBlocked: AbortSignal;
};

/** The server sends it when a proxy has removed the Upgrade header. */
const upgradeRequired = 426;

/** Statuses with which a proxy or an older server answers a handshake that it takes for a plain request. */
const plainRequestStatuses: readonly number[] = [200, 400, 401, 403, 404, 405, 406, 501];

const noWebSocket = (url: URL, status: number): CliError =>
  new CliError(
    'unreachable',
    'NO_WEBSOCKET',
    `${url.host} did not accept a WebSocket (HTTP status ${status}), which this command needs.`,
    'Make the proxy in front of the server forward WebSockets: the headers Upgrade and Connection, over HTTP/1.1',
  );

export const createTransport = (
  { url: urls, pins }: Pick<Settings, 'url' | 'pins'>,
  warn: (text: string) => void,
): Transport => {
  const addresses = urls.split(',');
  let activeUrl = addresses[0] ?? '';
  let hasAnswered = false;
  let hasUpgraded = false;
  const blocked = new AbortController();

  const createAgent = async (url: URL): Promise<Agent | undefined> => {
    const proxy = findProxy(url);
    if (proxy === null && url.protocol === 'http:') return undefined;
    let hasWarned = false;
    const onUntrusted = ({ code, message }: Error & { code: string }): void => {
      // The first request to an only server fails with this error. Elsewhere a retry or another server would hide it.
      if (hasWarned || (addresses.length === 1 && !hasAnswered)) return;
      hasWarned = true;
      warn(`Warning: Not using ${url.host}: ${message} (${code}). See: skep context update --help`);
    };
    // Loaded late, because TLS is slow to load and a local server needs none.
    return (await import('./server-agent.ts')).createServerAgent(url, { proxy, pins, onUntrusted });
  };
  const agents = new Map<string, Promise<Agent | undefined>>();
  const getAgent = (address: string): Promise<Agent | undefined> => {
    const url = new URL(address);
    const agent = agents.get(url.origin) ?? createAgent(url);
    agents.set(url.origin, agent);
    return agent;
  };

  const fetch = async (address: string, request: Parameters<typeof post>[1]) => {
    const response = await post(address, request, await getAgent(address));
    hasAnswered = true;
    if (response.status !== 503) activeUrl = address;
    return response;
  };

  const loadWebSocket = async (): Promise<WebSocketClass> => {
    const { WebSocket } = await import('ws');
    // A constructor cannot wait, so the agents of all servers are made first.
    const agentsByHost = new Map<string, Agent | undefined>();
    for (const address of addresses)
      agentsByHost.set(new URL(address).origin.replace(/^http/, 'ws'), await getAgent(address));
    return class extends WebSocket {
      constructor(address: string | URL, protocols?: string, options?: ClientOptions) {
        const url = new URL(address);
        super(url, protocols, { ...options, agent: agentsByHost.get(url.origin) });
        this.once('open', () => {
          hasUpgraded = true;
        });
        this.once('unexpected-response', (_, { statusCode: status = 0 }) => {
          // Some proxies answer 404 while the server restarts, so other statuses count only before the first success.
          if (status === upgradeRequired || (!hasUpgraded && plainRequestStatuses.includes(status)))
            blocked.abort(noWebSocket(url, status));
          this.terminate();
        });
      }
    };
  };

  return {
    fetch: fetch as unknown as typeof globalThis.fetch,
    loadWebSocket,
    activeUrl: () => activeUrl,
    webSocketBlocked: blocked.signal,
  };
};
