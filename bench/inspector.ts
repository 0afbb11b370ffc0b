// Connects to Node's inspector over loopback to collect garbage and evaluate expressions in a running
// process.
import { readFileSync } from 'node:fs';
import WebSocket from 'ws';
import { until } from '../test/support/until.ts';

/** The environment variables that enable the inspector in a process. */
export const inspectorEnv = { NODE_OPTIONS: '--inspect=127.0.0.1:0' };

/** Reads the inspector's URL from Node's output, because Skep has no API that exposes it. */
const waitForInspectorUrl = (logPath: string): Promise<string> =>
  until(
    () =>
      readFileSync(logPath, 'utf8')
        .match(/ws:\/\/127\.0\.0\.1:\d+\/[\w-]+/g)
        ?.at(-1) ?? null,
    'an inspector',
  );

export type Inspector = {
  collectGarbage(): Promise<void>;
  /** Evaluates an expression whose value can be serialized as JSON. */
  evaluate<T>(expression: string): Promise<T>;
  close(): void;
};

/** @param logPath the log of a process that was started with {@link inspectorEnv}. */
export const connectInspector = async (logPath: string): Promise<Inspector> => {
  const socket = new WebSocket(await waitForInspectorUrl(logPath), { perMessageDeflate: false });
  const pendingRequests = new Map<number, (message: { result?: any; error?: unknown }) => void>();
  let lastId = 0;
  await new Promise<void>((resolve, reject) => socket.once('open', resolve).once('error', reject));
  socket.on('message', (data) => {
    const message = JSON.parse(String(data));
    pendingRequests.get(message.id)?.(message);
    pendingRequests.delete(message.id);
  });
  const request = (method: string, params: object = {}): Promise<any> =>
    new Promise((resolve, reject) => {
      lastId += 1;
      pendingRequests.set(lastId, ({ result, error }) =>
        error ? reject(new Error(JSON.stringify(error))) : resolve(result),
      );
      socket.send(JSON.stringify({ id: lastId, method, params }));
    });
  return {
    collectGarbage: async () => {
      // The second collection frees what the finalizers of the first one released.
      await request('HeapProfiler.collectGarbage');
      await request('HeapProfiler.collectGarbage');
    },
    evaluate: async (expression) => {
      const { result } = await request('Runtime.evaluate', {
        expression: `JSON.stringify(${expression})`,
        returnByValue: true,
      });
      return JSON.parse(result.value);
    },
    close: () => socket.terminate(),
  };
};
