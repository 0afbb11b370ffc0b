// Requests one root field over HTTP (SSE for a subscription) or over a WebSocket, and returns the data or
// error code of the first response.
import { createClient } from 'graphql-ws';
import WebSocket from 'ws';
import type { ServerProcess } from '../../../lab/processes.ts';

export type CallResult = { code: string | null; data: Record<string, any> | null };
export type Call = (
  server: ServerProcess,
  key: string | null,
  query: string,
  variables?: Record<string, unknown>,
) => Promise<CallResult>;

type ResponseBody = { data?: unknown; errors?: readonly { extensions?: Record<string, unknown> }[] };

const toCallResult = ({ data, errors }: ResponseBody): CallResult => ({
  code: errors?.[0] ? String(errors[0].extensions?.code) : null,
  data: (data ?? null) as CallResult['data'],
});

/** Returns the data of the first `next` event in an SSE stream. */
const readFirstResult = async (response: Response): Promise<ResponseBody> => {
  let text = '';
  const stream = response.body?.pipeThrough(new TextDecoderStream());
  if (!stream) throw new Error('a stream without a body');
  for await (const chunk of stream) {
    text += chunk;
    const data = /^event: next\ndata: (.*)\n\n/m.exec(text)?.[1];
    if (data) return JSON.parse(data) as ResponseBody;
  }
  throw new Error(`the stream ended without an answer: ${text}`);
};

export const overHttp: Call = async ({ url }, key, query, variables = {}) => {
  const controller = new AbortController();
  const response = await fetch(url, {
    method: 'POST',
    headers: {
      'content-type': 'application/json',
      accept: query.startsWith('subscription') ? 'text/event-stream' : 'application/json',
      ...(key === null ? {} : { authorization: `Bearer ${key}` }),
    },
    body: JSON.stringify({ query, variables }),
    signal: controller.signal,
  });
  const isStream = response.headers.get('content-type')?.startsWith('text/event-stream');
  const result = isStream ? await readFirstResult(response) : ((await response.json()) as ResponseBody);
  controller.abort();
  return toCallResult(result);
};

/** Without a valid key, the server closes the connection with code 4403. */
export const overWebSocket: Call = async ({ socketUrl }, key, query, variables = {}) => {
  const client = createClient({
    url: socketUrl,
    webSocketImpl: WebSocket,
    connectionParams: key === null ? {} : { authorization: `Bearer ${key}` },
    retryAttempts: 0,
  });
  try {
    for await (const result of client.iterate({ query, variables }))
      return toCallResult(result as ResponseBody);
    throw new Error('ended without an answer');
  } catch (error) {
    if (Array.isArray(error)) return toCallResult({ errors: error });
    if (error !== null && typeof error === 'object' && 'code' in error)
      return { code: String(error.code), data: null };
    throw error;
  } finally {
    await client.dispose();
  }
};
