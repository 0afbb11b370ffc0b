// Creates all HTTP and WebSocket connections of `skep`, with the same pins and proxy.
import type { Agent } from 'node:http';
import type { ClientOptions, WebSocket } from 'ws';
import { findProxy } from '../shared/proxy.ts';
import { CliError } from './cli-error.ts';
import { post } from './post.ts';
import type { Settings } from './settings.ts';

type WebSocketClass = new (url: string | URL, protocols?: string, options?: ClientOptions) => WebSocket;

export type Transport = {
  /** The part of `fetch` that the client uses. */
  fetch: typeof globalThis.fetch;
  loadWebSocket(): Promise<WebSocketClass>;
  /** The GraphQL URL of the server that responded last, or initially the first URL. */
  activeUrl(): string;
  /**
   * Aborted with the CliError NO_WEBSOCKET when the server responds over HTTP but cannot be reached by
   * WebSocket.
   */
  webSocketBlocked: AbortSignal;
};

/** The server sends this status when a proxy has removed the Upgrade header. */
const upgradeRequired = 426;

/** The statuses that a proxy or an older server returns when it treats a handshake as a plain request. */
const plainRequestStatuses: readonly number[] = [200, 400, 401, 403, 404, 405, 406, 501];

const noWebSocketError = (url: URL, status: number): CliError =>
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
  let hasResponded = false;
  let hasUpgraded = false;
  const blocked = new AbortController();

  const createAgent = async (url: URL): Promise<Agent | undefined> => {
    const proxy = findProxy(url);
    if (proxy === null && url.protocol === 'http:') return undefined;
    let hasWarned = false;
    const onUntrusted = ({ code, message }: Error & { code: string }): void => {
      // With a single server, the first request fails with this error, so no warning is needed. Otherwise a
      // retry or another server would hide it.
      if (hasWarned || (addresses.length === 1 && !hasResponded)) return;
      hasWarned = true;
      warn(`Warning: Not using ${url.host}: ${message} (${code}). See: skep context update --help`);
    };
    // Imported lazily, because TLS is slow to load and a local server does not need it.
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
    hasResponded = true;
    if (response.status !== 503) activeUrl = address;
    return response;
  };

  const loadWebSocket = async (): Promise<WebSocketClass> => {
    const { WebSocket } = await import('ws');
    // A constructor cannot await, so the agents of all servers are created first.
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
          // Some proxies return 404 while the server restarts, so other statuses count only before the first
          // successful upgrade.
          if (status === upgradeRequired || (!hasUpgraded && plainRequestStatuses.includes(status)))
            blocked.abort(noWebSocketError(url, status));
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
