// Records the engine calls of a command for a server that traces: endpoints and times, never arguments.
import type { AsyncLocalStorage } from 'node:async_hooks';
import type { EngineTimes } from '../../protocol/messages.ts';

export interface EngineTrace {
  /** Runs `work` and adds its engine calls to the result. */
  trace<T extends object>(work: () => Promise<T>): Promise<T & { readonly engine: EngineTimes }>;
  /** Records a call that has ended. `startedAt` is a value of `performance.now()`. */
  recordCall(call: { method: string; path: string; status: number | null; startedAt: number }): void;
}

interface Recording {
  readonly startedAt: number;
  readonly calls: EngineTimes['calls'][number][];
}

/** Most commands make a few calls, but one that inspects every service of a large swarm makes many. */
const maxCalls = 100;

export function createEngineTrace(): EngineTrace {
  /** Created for the first traced command, because most agents never get one. */
  let current: AsyncLocalStorage<Recording> | undefined;
  return {
    trace: async (work) => {
      current ??= new (process.getBuiltinModule('node:async_hooks').AsyncLocalStorage)();
      const recording: Recording = { startedAt: performance.now(), calls: [] };
      const result = await current.run(recording, work);
      return {
        ...result,
        engine: { tookMs: performance.now() - recording.startedAt, calls: recording.calls },
      };
    },
    recordCall: ({ method, path, status, startedAt }) => {
      const recording = current?.getStore();
      if (recording === undefined || recording.calls.length >= maxCalls) return;
      recording.calls.push({
        method,
        path: path.replace(/^\/(nodes|services|networks|secrets|configs)\/(?!create$)[^/]+/, '/$1/{id}'),
        status,
        offsetMs: startedAt - recording.startedAt,
        durationMs: performance.now() - startedAt,
      });
    },
  };
}
