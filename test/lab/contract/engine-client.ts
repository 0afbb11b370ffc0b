// A minimal client for the Engine API over its unix socket, with no library between the test and the wire.
import { Agent, type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import { createInterface } from 'node:readline';
import {
  type EngineEvent,
  type EngineInfo,
  type EngineNode,
  type EngineSwarm,
  eventSchema,
  infoSchema,
  messageSchema,
  nodeSchema,
  swarmSchema,
} from './engine-schemas.ts';

type EngineResponse = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  /** The engine's error message, also if it was sent as plain text. */
  readonly message: string;
};

export type EventStream = {
  /** All node events so far, oldest first. */
  readonly events: readonly EngineEvent[];
  readonly isEnded: () => boolean;
  close(): void;
};

/** The calls that the contract tests use. */
export type EngineClient = {
  /** @param body a string is sent verbatim, undefined is omitted, and anything else is sent as JSON. */
  call(method: string, path: string, body?: unknown): Promise<EngineResponse>;
  info(): Promise<EngineInfo>;
  swarm(): Promise<EngineSwarm>;
  nodes(filters?: Record<string, readonly string[]>): Promise<EngineNode[]>;
  node(ref: string): Promise<EngineNode>;
  /** Writes a node's spec with the version just read, or with `version`. */
  updateNode(ref: string, spec: Record<string, unknown>, version?: number): Promise<EngineResponse>;
  /** Resolves when the engine has sent its headers. */
  watchNodes(query?: string): Promise<EventStream>;
  /** Closes the keep-alive connections. */
  close(): void;
};

const parseErrorMessage = (text: string): string => {
  if (!text.startsWith('{')) return text.trim();
  const parsed = messageSchema.safeParse(JSON.parse(text));
  return parsed.success ? parsed.data.message : '';
};

const readAll = async (response: IncomingMessage): Promise<string> => {
  const chunks: Buffer[] = [];
  for await (const chunk of response) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks).toString('utf8');
};

/** This only catches a hang. An unlock responds after an election, which has taken more than 45 seconds. */
const responseTimeoutMs = 150_000;

/** Connects on demand, so the engine may stop and start between calls. */
export const createEngineClient = (socketPath: string): EngineClient => {
  const agent = new Agent({ keepAlive: true });

  const send = (method: string, path: string, body?: unknown, timeout = 0): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const headers = body === undefined ? {} : { 'Content-Type': 'application/json' };
      const outgoing = request({ agent, socketPath, method, path, headers, timeout }, resolve);
      outgoing.on('timeout', () =>
        outgoing.destroy(new Error(`${method} ${path}: no answer in ${timeout} ms`)),
      );
      outgoing.on('error', reject);
      outgoing.end(body === undefined || typeof body === 'string' ? body : JSON.stringify(body));
    });

  const call = async (method: string, path: string, body?: unknown): Promise<EngineResponse> => {
    const response = await send(method, path, body, responseTimeoutMs);
    const text = await readAll(response);
    const status = response.statusCode ?? 0;
    return { status, headers: response.headers, text, message: status < 400 ? '' : parseErrorMessage(text) };
  };

  const read = async (path: string): Promise<unknown> => {
    const response = await call('GET', path);
    if (response.status !== 200) throw new Error(`GET ${path}: ${response.status} ${response.message}`);
    return JSON.parse(response.text);
  };

  const node = async (ref: string): Promise<EngineNode> => nodeSchema.parse(await read(`/nodes/${ref}`));

  return {
    call,
    info: async () => infoSchema.parse(await read('/info')),
    swarm: async () => swarmSchema.parse(await read('/swarm')),
    nodes: async (filters = {}) =>
      nodeSchema.array().parse(await read(`/nodes?filters=${encodeURIComponent(JSON.stringify(filters))}`)),
    node,
    updateNode: async (ref, spec, version) =>
      call('POST', `/nodes/${ref}/update?version=${version ?? (await node(ref)).Version.Index}`, spec),
    watchNodes: async (query = '') => {
      const filters = encodeURIComponent('{"type":["node"]}');
      const response = await send('GET', `/events?filters=${filters}&${query}`);
      const events: EngineEvent[] = [];
      let ended = false;
      const end = (): void => {
        ended = true;
      };
      response.on('close', end).on('error', end);
      createInterface(response)
        .on('line', (line) => {
          // The timestamp exceeds the precision of a double and is kept as a string, because it is the key
          // that distinguishes events.
          const exact = line.replace(/"timeNano":(\d+)/, '"timeNano":"$1"');
          events.push(eventSchema.parse(JSON.parse(exact)));
        })
        .on('error', end);
      return { events, isEnded: () => ended, close: () => response.destroy() };
    },
    close: () => agent.destroy(),
  };
};
