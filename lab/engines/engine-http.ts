// A minimal HTTP client for an engine's socket, sufficient to ping the engine and to import an image.
import { request } from 'node:http';
import type { Readable } from 'node:stream';

/** A request to the Engine API. */
export interface EngineCall {
  /** Defaults to GET. */
  method?: string;
  /** The path, with or without an API version, for example `/_ping`. */
  path: string;
  /** An object is sent as JSON. A stream (a tar archive) is sent unchanged. */
  body?: object | Readable;
  /** The idle timeout. Defaults to 30,000. */
  timeoutMs?: number;
}

/** The engine's response, with any status. */
export interface EngineResponse {
  status: number;
  text: string;
}

/**
 * Sends one request on a new connection.
 * @throws Error if the socket does not respond (ENOENT, ECONNREFUSED, ETIMEDOUT).
 */
export function callEngine(socketPath: string, call: EngineCall): Promise<EngineResponse> {
  const { method = 'GET', path, body, timeoutMs = 30_000 } = call;
  return new Promise((resolve, reject) => {
    const isStream = body !== undefined && 'pipe' in body;
    const headers = body ? { 'content-type': isStream ? 'application/x-tar' : 'application/json' } : {};
    const outgoing = request({ socketPath, method, path, headers, agent: false, timeout: timeoutMs });
    outgoing.once('timeout', () =>
      outgoing.destroy(new Error(`ETIMEDOUT: ${method} ${path} at ${socketPath}`)),
    );
    outgoing.once('error', reject);
    outgoing.once('response', async (incoming) => {
      try {
        let text = '';
        for await (const chunk of incoming.setEncoding('utf8')) text += chunk;
        resolve({ status: incoming.statusCode ?? 0, text });
      } catch (error) {
        reject(error);
      }
    });
    if (isStream) body.once('error', (error) => outgoing.destroy(error)).pipe(outgoing);
    else outgoing.end(body && JSON.stringify(body));
  });
}
