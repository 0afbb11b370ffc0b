// Runs one dockerode call and adds what dockerode lacks: response headers, a size limit, and reliable aborts.
import { type ClientRequest, Agent as HttpAgent, type IncomingMessage } from 'node:http';
import { addAbortSignal } from 'node:stream';
import { inspect } from 'node:util';
import { Agent } from 'agent-base';
import Docker from 'dockerode';
import { parseJson } from '../../shared/json.ts';

const maxResponseBytes = 64 * 1024 * 1024;

/** Calls exactly one dockerode method. */
export type DockerCall<T = unknown> = (docker: Docker) => Promise<T>;

export interface SendOptions {
  /** Without it the path has no version, and the engine uses its newest. */
  readonly apiVersion?: string;
  readonly reuseConnection: boolean;
  readonly signal?: AbortSignal;
  /** The caller reads the body of a successful response, so the size limit does not apply to it. */
  readonly isStream?: boolean | undefined;
  readonly onRequest?: (request: ClientRequest) => void;
  /** Called when the headers have arrived. */
  readonly onResponse?: (response: IncomingMessage) => void;
}

export type DockerResult =
  | { readonly ok: true; readonly value: unknown }
  | { readonly ok: false; readonly status: number; readonly body: string };

export type DockerClient = ReturnType<typeof createDockerClient>;

// Without a server name Node compiles a long pattern to find out that a socket path is not an IP address.
// Without a protocol agent-base looks for one in a stack trace, twice for each request.
const agentOptions = (keepAlive: boolean) => ({
  keepAlive,
  maxFreeSockets: 2,
  servername: '',
  protocol: 'http:',
});

/** Exposes the HTTP request behind a dockerode call, then hands it to a connection pool. */
class ObservingAgent extends Agent {
  readonly connect: (request: ClientRequest) => HttpAgent;

  constructor(keepAlive: boolean, connect: (request: ClientRequest) => HttpAgent) {
    super(agentOptions(keepAlive));
    this.protocol = 'http:';
    this.connect = connect;
  }

  /** docker-modem formats the agent for its debug output on every request, even when that output is off. */
  [inspect.custom](): string {
    return 'ObservingAgent';
  }
}

/**
 * The agent closes a single-use connection itself. An engine that closes it right after responding can be faster than
 * the empty write with which Node ends a large request, and the call then fails with EPIPE although it was executed.
 */
const headers = { Connection: 'keep-alive' };

const isSuccess = (status: number): boolean => status >= 200 && status < 300;

/** dockerode returns a Buffer for a body that is not JSON, and also for `null`. */
const toJson = (value: unknown): unknown => (Buffer.isBuffer(value) ? parseJson(value.toString()) : value);

export function createDockerClient(socketPath: string) {
  const keepAlivePool = new HttpAgent(agentOptions(true));
  const singleUsePool = new HttpAgent(agentOptions(false));

  /** Resolves for every HTTP status. Rejects if the connection fails, `signal` aborts or the body is too large. */
  const send = (call: DockerCall, options: SendOptions): Promise<DockerResult> =>
    new Promise((resolve, reject) => {
      const { apiVersion, reuseConnection, signal } = options;
      let status = 0;
      const errorBody: Buffer[] = [];

      const watchResponse = (response: IncomingMessage): void => {
        // docker-modem would follow a redirect over TCP, and crash the process if that request failed.
        delete response.headers.location;
        status = response.statusCode ?? 0;
        options.onResponse?.(response);
        if (options.isStream && isSuccess(status)) return;
        // dockerode's promise never settles if the connection breaks in the middle of the body.
        response.on('error', reject);
        let bytes = 0;
        response.on('data', (chunk: Buffer) => {
          bytes += chunk.length;
          if (!isSuccess(status)) errorBody.push(chunk);
          if (bytes <= maxResponseBytes) return;
          reject(new Error(`the engine’s answer is larger than ${maxResponseBytes} bytes`));
          response.destroy();
        });
      };

      const agent = new ObservingAgent(reuseConnection, (request) => {
        options.onRequest?.(request);
        // Some methods ignore dockerode's `abortSignal` option, such as Network.inspect and Image.distribution.
        if (signal) addAbortSignal(signal, request);
        request.prependListener('response', watchResponse);
        return reuseConnection ? keepAlivePool : singleUsePool;
      });
      // `host` is set explicitly because docker-modem would otherwise take it from DOCKER_HOST.
      const connection = { socketPath, host: undefined, protocol: 'http' as const, agent, headers };

      call(new Docker({ ...connection, version: apiVersion && `v${apiVersion}` })).then(
        (value) => resolve({ ok: true, value: toJson(value) }),
        (error: unknown) => {
          if (!(error instanceof Error && 'statusCode' in error && 'json' in error)) reject(error);
          // Each method accepts only some of the 2xx codes, but all of them mean that the engine did the work.
          else if (isSuccess(status)) resolve({ ok: true, value: toJson(error.json) });
          else resolve({ ok: false, status, body: Buffer.concat(errorBody).toString() });
        },
      );
    });

  return { send };
}
