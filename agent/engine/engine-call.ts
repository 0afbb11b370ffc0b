// Runs a call to the Docker Engine: negotiates the API version, applies the timeout and maps errors to CommandFailure.
import { type IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { Duplex } from 'node:stream';
import type * as z from 'zod/mini';
import { getErrorMessage } from '../../shared/error-message.ts';
import { parseJson } from '../../shared/json.ts';
import { CommandFailure } from '../commands/failure.ts';
import { failpoint } from '../failpoints.ts';
import type { DockerCall, DockerClient, DockerResult, SendOptions } from './docker-client.ts';
import { toEngineFailure } from './engine-failures.ts';
import { errorSchema } from './engine-schemas.ts';
import type { EngineTrace } from './engine-trace.ts';

/** The newest API version that the agent was tested with (engine 28.5). An older engine is called with its own. */
const maxApiVersion = '1.51';

export interface CallOptions {
  /** `read` is a GET. `join` is a write that contacts another manager, so network errors refer to that manager. */
  readonly kind: 'read' | 'write' | 'join';
  readonly timeoutMs: number;
  /** The engine only contacts a registry: errors come from the registry, and nothing changes. */
  readonly contactsRegistry?: boolean;
  /**
   * Ignores `maxApiVersion`. Calls that read or write a full spec need this, because the engine drops the fields
   * that the requested version did not have.
   */
  readonly useEngineVersion?: boolean;
  /** A read reuses an open connection unless this is set. */
  readonly useNewConnection?: boolean;
  /** Ends the call before its timeout. */
  readonly signal?: AbortSignal | undefined;
}

/** The state of one call. `method`, `path`, `status` and `headers` describe its latest HTTP request. */
interface ActiveCall extends CallOptions {
  readonly signal: AbortSignal;
  readonly isStream?: boolean;
  method: string;
  path: string;
  status: number | null;
  headers?: IncomingHttpHeaders;
}

/**
 * All returned functions reject with CommandFailure.
 *
 * @param onCallEnd - notified of each call that is not a stream
 */
export function createEngineCall({
  socketPath,
  onCallEnd,
}: {
  socketPath: string;
  onCallEnd?: EngineTrace['recordCall'] | undefined;
}) {
  let client: Promise<DockerClient> | undefined;
  // dockerode is imported at the first call, so that it loads while the agent connects to the server.
  const loadClient = (): Promise<DockerClient> => {
    client ??= import('./docker-client.ts').then(({ createDockerClient }) => createDockerClient(socketPath));
    return client;
  };
  let engineVersion: string | undefined;

  // Only reads reuse connections: if the engine closes an idle one, it is unknown whether it executed the request.
  const sendRequest = async (
    call: DockerCall,
    active: ActiveCall,
    apiVersion?: string,
  ): Promise<DockerResult> => {
    const { send } = await loadClient();
    const options: Omit<SendOptions, 'reuseConnection'> = {
      apiVersion,
      signal: active.signal,
      isStream: active.isStream,
      onRequest: ({ method, path }) => {
        active.method = method;
        active.path = path.replace(/^\/v[\d.]+|\?.*/g, '');
      },
      onResponse: ({ statusCode, headers }) => {
        active.status = statusCode ?? null;
        active.headers = headers;
        const version = headers['api-version'];
        if (typeof version === 'string' && /^\d+\.\d+$/.test(version)) engineVersion = version;
      },
    };
    active.status = null;
    try {
      return await send(call, {
        ...options,
        reuseConnection: active.kind === 'read' && !active.useNewConnection,
      });
    } catch (error) {
      const canRetry = active.kind === 'read' && active.status === null && !active.signal.aborted;
      if (!canRetry || !isConnectionReset(error)) throw error;
      return send(call, { ...options, reuseConnection: false });
    }
  };

  const negotiateVersion = async (active: ActiveCall): Promise<string> => {
    if (engineVersion === undefined) {
      const ping: ActiveCall = { ...active, kind: 'read', isStream: false };
      await sendRequest((docker) => docker.ping(), ping).catch((error: unknown) => {
        throw toConnectionFailure(error, ping);
      });
    }
    if (engineVersion === undefined) return maxApiVersion;
    return active.useEngineVersion ? engineVersion : lowerApiVersion(maxApiVersion, engineVersion);
  };

  // A call is repeated only if the engine was replaced by another version and rejected the one in the path.
  const execute = async (call: DockerCall, active: ActiveCall, isRetry = false): Promise<unknown> => {
    const apiVersion = await negotiateVersion(active);
    const result = await sendRequest(call, active, apiVersion).catch((error: unknown) => {
      engineVersion = undefined;
      throw toConnectionFailure(error, active);
    });
    if (result.ok) return result.value;
    const message = parseErrorMessage(result.body);
    const isVersionRejected = /client version \S+ is too (?:new|old)/.test(message);
    if (isVersionRejected && !isRetry && apiVersion !== (await negotiateVersion(active)))
      return execute(call, active, true);
    if (active.contactsRegistry) throw new CommandFailure('FAILED', 'ENGINE_ERROR', message);
    throw toEngineFailure(active.kind, result.status, message);
  };

  const withTimeout = async <T>(
    options: CallOptions,
    work: (active: ActiveCall) => Promise<T>,
  ): Promise<T> => {
    // Loading dockerode does not count against the engine's time.
    await loadClient();
    const timeout = new AbortController();
    // AbortSignal.timeout cannot be cancelled, so it would create an error for every call that has long ended.
    const timer = setTimeout(() => timeout.abort(), options.timeoutMs);
    try {
      const signal = options.signal ? AbortSignal.any([options.signal, timeout.signal]) : timeout.signal;
      // Every call starts with a ping while the engine's version is unknown.
      return await work({ ...options, signal, method: 'GET', path: '/_ping', status: null });
    } finally {
      clearTimeout(timer);
    }
  };

  const executeTraced = async (call: DockerCall, active: ActiveCall): Promise<unknown> => {
    // Reads have no failpoints: they run several times a second and change nothing.
    const isWrite = active.kind !== 'read';
    const startedAt = performance.now();
    try {
      if (isWrite) await failpoint('engine.beforeCall');
      const value = await execute(call, active);
      if (isWrite) await failpoint('engine.afterCall');
      return value;
    } finally {
      onCallEnd?.({ method: active.method, path: active.path, status: active.status, startedAt });
    }
  };

  return {
    /** Returns the validated result. */
    json: <T>(call: DockerCall, schema: z.ZodMiniType<T>, options: CallOptions): Promise<T> =>
      withTimeout(options, async (active) =>
        validateResponse(await executeTraced(call, active), schema, active),
      ),
    /** Ignores the response body. */
    run: async (call: DockerCall, options: CallOptions): Promise<void> => {
      await withTimeout(options, (active) => executeTraced(call, active));
    },
    /** Returns a header of the response, and ignores its body. */
    header: (call: DockerCall, name: string, options: CallOptions): Promise<string | undefined> =>
      withTimeout(options, async (active) => {
        await executeTraced(call, active);
        return active.headers?.[name]?.toString();
      }),
    /** The timeout applies only until the headers arrive. Abort `signal` to end the stream. */
    stream: (call: DockerCall, timeoutMs: number, signal: AbortSignal): Promise<IncomingMessage> =>
      withTimeout({ kind: 'read', timeoutMs }, async (active) => {
        const eitherSignal = AbortSignal.any([signal, active.signal]);
        const response = await execute(call, { ...active, isStream: true, signal: eitherSignal });
        if (response instanceof IncomingMessage) return response;
        throw new CommandFailure('FAILED', 'ENGINE_BAD_ANSWER', 'the engine did not send a stream');
      }),
    /** Starts a program and returns the raw connection to it. There is no timeout. */
    hijack: async (call: DockerCall): Promise<Duplex> => {
      const notStarted = (reason: string): CommandFailure =>
        new CommandFailure('FAILED', 'ENGINE_ERROR', `the program was not started: ${reason}`);
      const { send } = await loadClient();
      let status: number | undefined;
      const result = await send(call, {
        reuseConnection: false,
        onResponse: ({ statusCode }) => {
          status = statusCode;
        },
      }).catch((error: unknown) => {
        throw notStarted(getErrorMessage(error));
      });
      if (result.ok && result.value instanceof Duplex) return result.value;
      throw notStarted(`the engine answered ${status}`);
    },
  };
}

/** The lower of two API versions such as `1.41`. */
function lowerApiVersion(left: string, right: string): string {
  const [leftMajor = 0, leftMinor = 0] = left.split('.').map(Number);
  const [rightMajor = 0, rightMinor = 0] = right.split('.').map(Number);
  return leftMajor < rightMajor || (leftMajor === rightMajor && leftMinor < rightMinor) ? left : right;
}

function isConnectionReset(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'ECONNRESET' || error.code === 'EPIPE');
}

// The outcome of a write is unknown once the request may have reached the engine. A read can simply be repeated.
function toConnectionFailure(error: unknown, active: ActiveCall): CommandFailure {
  const outcome = active.kind === 'read' || active.contactsRegistry ? 'FAILED' : 'UNKNOWN';
  if (active.signal.aborted) {
    return new CommandFailure(
      outcome,
      'ENGINE_TIMEOUT',
      `the engine did not answer within ${active.timeoutMs} ms`,
    );
  }
  const message = getErrorMessage(error);
  if (error instanceof Error && 'syscall' in error && error.syscall === 'connect') {
    return new CommandFailure(
      'FAILED',
      'ENGINE_UNREACHABLE',
      `the engine's socket does not answer: ${message}`,
    );
  }
  return outcome === 'UNKNOWN'
    ? new CommandFailure('UNKNOWN', 'ENGINE_TIMEOUT', `the engine closed the connection: ${message}`)
    : new CommandFailure('FAILED', 'ENGINE_UNREACHABLE', `the engine closed the connection: ${message}`);
}

// Engines send some errors as plain text, such as the one for an API version that is too old.
function parseErrorMessage(body: string): string {
  const parsed = errorSchema.safeParse(parseJson(body));
  return parsed.success ? parsed.data.message : body.trim();
}

function validateResponse<T>(value: unknown, schema: z.ZodMiniType<T>, active: ActiveCall): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const issues = parsed.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`).join('; ');
  throw new CommandFailure(
    active.kind === 'read' ? 'FAILED' : 'UNKNOWN',
    'ENGINE_BAD_ANSWER',
    `the engine’s answer to ${active.method} ${active.path} does not follow the Docker API: ${issues}`,
  );
}
