// Sets up tracing: tracks the current span and decides what becomes a span. Tracing is off by default, and
// then none of its code is loaded or run.
import { AsyncLocalStorage } from 'node:async_hooks';
import type { OnCommandSent } from '../../../hosts/agents/commands.ts';
import { Failure } from '../../../platform/failure.ts';
import type { Log } from '../../../platform/log.ts';
import { noopTrace, type RequestTrace, type Trace } from '../../../platform/trace.ts';
import type { OpenSpan, SpanStartOptions } from './otlp.ts';
import { placeEngineCalls } from './place-calls.ts';

export type Tracing = {
  /** Whether agents may be requested to report their engine calls. */
  isOn: boolean;
  trace: Trace;
  requests: RequestTrace;
  sent: OnCommandSent;
  stop(): Promise<void>;
};

const noTracing: Tracing = {
  isOn: false,
  trace: noopTrace,
  requests: { during: (_, work) => work(), setOperation: () => undefined },
  sent: () => ({ trace: false, ended: () => undefined }),
  stop: async () => undefined,
};

/** `clock` returns monotonic milliseconds since the epoch. All spans of a trace share it. */
type ActiveSpan = { span: OpenSpan; clock: () => number; hasEnded: boolean; isDropped: boolean };

/** Starts at the system time and then advances monotonically. */
const createMonotonicClock = (): (() => number) => {
  const [wallStart, monotonicStart] = [Date.now(), performance.now()];
  return () => wallStart + (performance.now() - monotonicStart);
};

const getErrorCode = (error: unknown): string => (error instanceof Failure ? error.code : 'INTERNAL');

/** @param url the OTLP endpoint, without `/v1/traces`, or null to disable tracing. */
export const createTracing = async ({
  url,
  version,
  log,
}: {
  url: string | null;
  version: string;
  log: Log;
}): Promise<Tracing> => {
  if (url === null) return noTracing;
  const { createExporter } = await import('./otlp.ts');
  const exporter = createExporter({ url, version, log });
  const store = new AsyncLocalStorage<ActiveSpan>();

  /**
   * Timers and watchers inherit the context in which they started, so an ended span must not become a parent.
   */
  const getActiveSpan = (): ActiveSpan | null => {
    const active = store.getStore();
    return active && !active.hasEnded ? active : null;
  };

  const runInSpan = async <T>(active: ActiveSpan, work: () => Promise<T>): Promise<T> => {
    try {
      return await store.run(active, work);
    } catch (error) {
      active.span.fail(getErrorCode(error));
      throw error;
    } finally {
      active.hasEnded = true;
      if (!active.isDropped) active.span.end(active.clock());
    }
  };

  const startSpan = (
    open: (options: Omit<SpanStartOptions, 'attributes' | 'kind'>) => OpenSpan,
    clock: () => number,
  ): ActiveSpan => ({
    span: open({ start: clock() }),
    clock,
    hasEnded: false,
    isDropped: false,
  });

  return {
    isOn: true,
    trace: (name, attributes, work) => {
      const parent = getActiveSpan();
      const active = startSpan(
        (options) =>
          parent
            ? parent.span.startChild(name, { ...options, attributes, kind: 'INTERNAL' })
            : exporter.startRoot(name, {}, { ...options, attributes, kind: 'INTERNAL' }),
        parent?.clock ?? createMonotonicClock(),
      );
      return runInSpan(active, () => work(active.span));
    },
    requests: {
      during: (headers, work) =>
        runInSpan(
          {
            ...startSpan(
              (options) =>
                exporter.startRoot('graphql', headers, { ...options, attributes: {}, kind: 'SERVER' }),
              createMonotonicClock(),
            ),
            // The span is dropped unless the request is authenticated, so that anonymous callers cannot write
            // to traces.
            isDropped: true,
          },
          work,
        ),
      setOperation: (kind, field, requestId) => {
        const active = getActiveSpan();
        if (!active) return;
        active.isDropped = kind === 'subscription';
        active.span.rename(`${kind} ${field}`);
        active.span.set({ 'graphql.operation.type': kind, 'skep.request': requestId });
      },
    },
    sent: ({ hostId, id, kind }) => {
      const parent = getActiveSpan();
      // Reads by the watchers belong to no trace.
      if (!parent) return { trace: false, ended: () => undefined };
      const { clock } = parent;
      const start = clock();
      const attributes = { 'skep.host': hostId, 'skep.command': id, 'skep.command.kind': kind };
      const span = parent.span.startChild(`command ${kind}`, { attributes, start, kind: 'CLIENT' });
      return {
        trace: span.isRecording,
        ended: ({ outcome, failure, engine }) => {
          const end = clock();
          span.set({ 'skep.command.outcome': outcome });
          if (outcome !== 'DONE') span.fail(failure?.code ?? outcome);
          for (const call of engine ? placeEngineCalls(engine, start, end) : []) {
            const callSpan = span.startAgentChild(`${call.method} ${call.path}`, {
              attributes: {
                'skep.host': hostId,
                'http.request.method': call.method,
                'url.template': call.path,
                ...(call.status === null ? {} : { 'http.response.status_code': call.status }),
              },
              start: call.start,
              kind: 'CLIENT',
            });
            if (call.status === null || call.status >= 400) callSpan.fail(String(call.status ?? 'no answer'));
            callSpan.end(call.end);
          }
          span.end(end);
        },
      };
    },
    stop: exporter.stop,
  };
};
