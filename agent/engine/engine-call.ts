// One HTTP call to the Docker Engine over its socket: API version, deadline, and an answer that is read to its end.

import { IncomingMessage } from 'node:http';
import type Docker from 'dockerode';
import type * as z from 'zod/mini';
import { parseJson } from '../../shared/json.ts';
import { CommandFailure } from '../commands/failure.ts';
import { failpoint } from '../failpoints.ts';
import { engineRefusal } from './engine-failures.ts';
import { errorShape } from './engine-shapes.ts';
import type { EngineTrace } from './engine-trace.ts';
import { createHttpAgent } from './http-agent.ts';

/**
 * The newest API version that the agent was tested with (engine 28.5); an older engine is spoken to in its own. Not so for
 * `isWhole`.
 */
export const newestApiVersion = '1.51';

const maximumAnswerBytes = 64 * 1024 * 1024;

/** A call to the engine. */
export interface EngineRequest {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: object;
  readonly timeoutMs: number;
  /** Docker's X-Registry-Auth. */
  readonly registryAuth?: string | null | undefined;
  /** A join reaches for another manager: the network's words in its refusal mean that one. */
  readonly isJoin?: boolean;
  /** The engine asks a registry: refusals are that one's, and nothing changes. */
  readonly asksRegistry?: boolean;
  /**
   * It reads or writes a whole specification, also fields that the agent does not know: by the newest version that the
   * engine has, since it drops from a write what the version in the path did not have.
   */
  readonly isWhole?: boolean;
}

/** Calls the engine. All reject with CommandFailure. */
export type EngineCall = ReturnType<typeof createEngineCall>;

/** The lower of two API versions such as `1.41`. */
export function lowerApiVersion(left: string, right: string): string {
  const [leftMajor = 0, leftMinor = 0] = left.split('.').map(Number);
  const [rightMajor = 0, rightMinor = 0] = right.split('.').map(Number);
  return leftMajor < rightMajor || (leftMajor === rightMajor && leftMinor < rightMinor) ? left : right;
}

// The modem itself judges no status: with one that it knows as success it hands over the response unread.
const everyStatus = Object.fromEntries(Array.from({ length: 500 }, (_, index) => [index + 100, true]));

/**
 * @param socketPath - the engine's unix socket
 * @param called - hears of each call that is not a stream, when it has ended
 */
export function createEngineCall({
  socketPath,
  called,
}: {
  socketPath: string;
  called?: EngineTrace['called'] | undefined;
}) {
  // `host` is named since the modem would otherwise take DOCKER_HOST.
  // Without a server name Node would compile a long pattern to find out that a socket is no IP address.
  const optionsOf = (keepAlive: boolean) => {
    const agentOptions = { keepAlive, maxFreeSockets: 2, servername: '' };
    return { socketPath, host: undefined, protocol: 'http' as const, agent: createHttpAgent(agentOptions) };
  };
  let loading: Promise<{ once: Docker; again: Docker }> | undefined;
  // At the first call, which comes while the connection to the server is being made.
  const load = () => {
    loading ??= import('dockerode').then(({ default: Dockerode }) => ({
      once: new Dockerode(optionsOf(false)),
      again: new Dockerode(optionsOf(true)),
    }));
    return loading;
  };
  let engineVersion: string | undefined;

  // Only reads reuse connections. If the engine closes one, nobody knows whether it carried out the call.
  const dial = async (
    request: EngineRequest,
    path: string,
    signal: AbortSignal,
  ): Promise<IncomingMessage> => {
    const { once, again } = await load();
    if (request.method !== 'GET') return dialBy(once, request, path, signal);
    return dialBy(again, request, path, signal).catch((error: unknown) => {
      if (signal.aborted || !isClosed(error)) throw error;
      return dialBy(once, request, path, signal);
    });
  };

  const dialBy = (
    docker: Docker,
    request: EngineRequest,
    path: string,
    signal: AbortSignal,
  ): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const dialled = {
        method: request.method,
        path: request.query === undefined ? path : `${path}?`,
        options: { _query: request.query, _body: request.body ?? {} },
        ...(request.registryAuth != null && { authconfig: { base64: request.registryAuth } }),
        isStream: true,
        statusCodes: everyStatus,
        abortSignal: signal,
      };
      docker.modem.dial(dialled, (error, response) => {
        if (response instanceof IncomingMessage) resolve(response);
        else reject(error ?? new Error('no answer'));
      });
    });

  const learnVersion = (response: IncomingMessage): void => {
    const header = response.headers['api-version'];
    if (typeof header === 'string' && /^\d+\.\d+$/.test(header)) {
      engineVersion = header;
    }
  };

  const versionOf = async (isWhole: boolean, signal: AbortSignal): Promise<string> => {
    if (engineVersion === undefined) {
      const response = await dial({ method: 'GET', path: '', timeoutMs: 0 }, '/_ping', signal);
      response.resume();
      learnVersion(response);
    }
    if (engineVersion === undefined) return newestApiVersion;
    return isWhole ? engineVersion : lowerApiVersion(newestApiVersion, engineVersion);
  };

  // Sends once; again only when the engine, replaced by another version meanwhile, refused the version in the path.
  const send = async (
    request: EngineRequest,
    signal: AbortSignal,
    answered: (status: number) => void = () => {},
    isRepeat = false,
  ): Promise<IncomingMessage> => {
    const { isWhole = false } = request;
    const usedVersion = await versionOf(isWhole, signal).catch((error: unknown) => {
      throw brokenCall(error, { ...request, method: 'GET' }, signal);
    });
    try {
      const response = await dial(request, `/v${usedVersion}${request.path}`, signal);
      learnVersion(response);
      const status = response.statusCode ?? 0;
      answered(status);
      if (status >= 200 && status < 300) return response;
      const message = errorMessage(await readText(response));
      const isOther = usedVersion !== (await versionOf(isWhole, signal));
      if (!isRepeat && isOther && /client version \S+ is too (?:new|old)/.test(message)) {
        return await send(request, signal, answered, true);
      }
      if (request.asksRegistry) throw new CommandFailure('FAILED', 'ENGINE_ERROR', message);
      throw engineRefusal(
        request.isJoin ? 'join' : request.method === 'GET' ? 'read' : 'write',
        status,
        message,
      );
    } catch (error) {
      if (error instanceof CommandFailure) throw error;
      engineVersion = undefined;
      throw brokenCall(error, request, signal);
    }
  };

  const withDeadline = async (request: EngineRequest): Promise<string> => {
    // The engine's time, not that of reading our own file.
    await load();
    const deadline = new AbortController();
    const { signal } = deadline;
    // Not AbortSignal.timeout: it would still make an error of each call that was answered long ago.
    const timer = setTimeout(() => deadline.abort(), request.timeoutMs);
    // Writes only: reads are asked several times a second, and change nothing.
    const isWrite = request.method !== 'GET';
    const began = performance.now();
    let status: number | null = null;
    try {
      if (isWrite) await failpoint('engine.beforeCall');
      const response = await send(request, signal, (answer) => {
        status = answer;
      });
      if (isWrite) await failpoint('engine.afterCall');
      return await readText(response).catch((error: unknown) => {
        throw brokenCall(error, request, signal);
      });
    } finally {
      clearTimeout(timer);
      called?.({ method: request.method, path: request.path, status, began });
    }
  };

  return {
    /** The answer's JSON, checked. */
    json: async <T>(request: EngineRequest, shape: z.ZodMiniType<T>): Promise<T> =>
      parseAnswer(await withDeadline(request), request, shape),
    /** For a write whose answer has no body. */
    done: async (request: EngineRequest): Promise<void> => {
      await withDeadline(request);
    },
    /** The answer as a stream without a deadline after its head; abort `signal` to end it. */
    stream: async (request: EngineRequest, signal: AbortSignal): Promise<IncomingMessage> => {
      await load();
      const untilHead = new AbortController();
      const timer = setTimeout(() => untilHead.abort(), request.timeoutMs);
      try {
        return await send(request, AbortSignal.any([signal, untilHead.signal]));
      } finally {
        clearTimeout(timer);
      }
    },
  };
}

function isClosed(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'ECONNRESET' || error.code === 'EPIPE');
}

// A write that broke after it may have left is unknown; a read can simply be asked again.
function brokenCall(error: unknown, request: EngineRequest, signal: AbortSignal): CommandFailure {
  const outcome = request.method === 'GET' || request.asksRegistry ? 'FAILED' : 'UNKNOWN';
  if (signal.aborted) {
    return new CommandFailure(
      outcome,
      'ENGINE_TIMEOUT',
      `the engine did not answer within ${request.timeoutMs} ms`,
    );
  }
  const message = error instanceof Error ? error.message : String(error);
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

async function readText(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > maximumAnswerBytes)
      throw new Error(`the engine’s answer is larger than ${maximumAnswerBytes} bytes`);
  }
  return Buffer.concat(chunks).toString('utf8');
}

// Engines answer some refusals in plain text (a path version that is too old).
function errorMessage(text: string): string {
  const parsed = errorShape.safeParse(parseJson(text));
  return parsed.success ? parsed.data.message : text.trim();
}

function parseAnswer<T>(text: string, request: EngineRequest, shape: z.ZodMiniType<T>): T {
  const parsed = shape.safeParse(parseJson(text));
  if (parsed.success) return parsed.data;
  const where = parsed.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`).join('; ');
  throw new CommandFailure(
    request.method === 'GET' ? 'FAILED' : 'UNKNOWN',
    'ENGINE_BAD_ANSWER',
    `the engine’s answer to ${request.method} ${request.path} does not follow the Docker API: ${where}`,
  );
}
