// Creates spans with the OpenTelemetry SDK and exports them as OTLP over HTTP. This module is loaded only if
// tracing is enabled. The exporter reads its other variables itself, such as OTEL_EXPORTER_OTLP_HEADERS.
import {
  type Attributes,
  createTraceState,
  type HrTime,
  isSpanContextValid,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  TraceFlags,
  trace,
} from '@opentelemetry/api';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources';
import { BatchSpanProcessor, type SpanExporter, TracerProvider } from '@opentelemetry/sdk-trace';
import type { Log } from '../../../platform/log.ts';
import type { TraceHeaders } from '../../../platform/trace.ts';
import { readBatchOptions, readProviderOptions } from './sdk-options.ts';

type SpanKindName = 'INTERNAL' | 'SERVER' | 'CLIENT';
export type SpanStartOptions = { attributes: Attributes; start: number; kind: SpanKindName };

/** A span that has started and can have children. */
export type OpenSpan = {
  /** Whether the span is exported. The sampler or the caller's traceparent may disable it. */
  isRecording: boolean;
  rename(name: string): void;
  set(attributes: Attributes): void;
  fail(code: string): void;
  end(at: number): void;
  startChild(name: string, options: SpanStartOptions): OpenSpan;
  /** Starts a child span on behalf of an agent, which exports no spans itself. */
  startAgentChild(name: string, options: SpanStartOptions): OpenSpan;
};

const shutdownTimeoutMs = 2_000;
/** Export failures are logged at most once per interval. */
const errorLogIntervalMs = 60_000;

/** A `Date` would drop fractions of a millisecond, and many calls of an engine take less than one. */
const toHrTime = (epochMs: number): HrTime => [
  Math.floor(epochMs / 1_000),
  Math.floor((epochMs % 1_000) * 1e6),
];

/** Parses https://www.w3.org/TR/trace-context/#traceparent-header. An invalid header starts a new trace. */
const extractParentContext = ({ traceparent, tracestate }: TraceHeaders) => {
  const text = typeof traceparent === 'string' ? traceparent : '';
  const [, version, traceId = '', spanId = '', flags = '', extraFields] =
    /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/.exec(text) ?? [];
  if (version === undefined || version === 'ff' || (version === '00' && extraFields !== undefined))
    return ROOT_CONTEXT;
  const parent = {
    traceId,
    spanId,
    traceFlags: Number.parseInt(flags, 16) & TraceFlags.SAMPLED,
    isRemote: true,
    ...(typeof tracestate === 'string' ? { traceState: createTraceState(tracestate) } : {}),
  };
  return isSpanContextValid(parent) ? trace.setSpanContext(ROOT_CONTEXT, parent) : ROOT_CONTEXT;
};

/** Logs export failures, which the exporter does not report by itself. */
const withErrorLogging = (exporter: SpanExporter, log: Log): SpanExporter => {
  let lastLoggedAt = Number.NEGATIVE_INFINITY;
  return {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        const now = performance.now();
        if (result.error !== undefined && now - lastLoggedAt > errorLogIntervalMs) {
          lastLoggedAt = now;
          log.warn({ err: result.error, spans: spans.length }, 'traces could not be sent');
        }
        done(result);
      }),
    shutdown: () => exporter.shutdown(),
    forceFlush: async () => exporter.forceFlush?.(),
  };
};

/** @param url the OTLP endpoint, without `/v1/traces`. */
export const createExporter = ({ url, version, log }: { url: string; version: string; log: Log }) => {
  const exporter = new OTLPTraceExporter({ url: `${url.replace(/\/$/, '')}/v1/traces` });
  const processor = new BatchSpanProcessor({
    ...readBatchOptions(process.env),
    exporter: withErrorLogging(exporter, log),
  });
  const options = { ...readProviderOptions(process.env), spanProcessors: [processor] };
  const envResource = detectResources({ detectors: [envDetector] });
  const createResource = (name: string) =>
    resourceFromAttributes({ 'service.name': name, 'service.version': version });
  const providers = {
    // OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES describe the server.
    server: new TracerProvider({
      ...options,
      resource: createResource('skep-server').merge(envResource),
    }),
    agent: new TracerProvider({
      ...options,
      resource: envResource.merge(resourceFromAttributes({ 'service.name': 'skep-agent' })),
    }),
  };
  const tracers = {
    server: providers.server.getTracer('skep', version),
    agent: providers.agent.getTracer('skep'),
  };

  const wrapSpan = (span: Span): OpenSpan => {
    const createChildStarter =
      (tracer: keyof typeof tracers) =>
      (name: string, { attributes, start, kind }: SpanStartOptions): OpenSpan =>
        wrapSpan(
          tracers[tracer].startSpan(
            name,
            { attributes, startTime: toHrTime(start), kind: SpanKind[kind] },
            trace.setSpan(ROOT_CONTEXT, span),
          ),
        );
    return {
      isRecording: span.isRecording(),
      rename: (name) => void span.updateName(name),
      set: (attributes) => void span.setAttributes(attributes),
      fail: (code) =>
        void span.setStatus({ code: SpanStatusCode.ERROR, message: code }).setAttribute('error.type', code),
      end: (at) => span.end(toHrTime(at)),
      startChild: createChildStarter('server'),
      startAgentChild: createChildStarter('agent'),
    };
  };

  return {
    /** Starts a trace, or continues the caller's trace from its headers. */
    startRoot: (
      name: string,
      headers: TraceHeaders,
      { attributes, start, kind }: SpanStartOptions,
    ): OpenSpan =>
      wrapSpan(
        tracers.server.startSpan(
          name,
          { attributes, startTime: toHrTime(start), kind: SpanKind[kind] },
          extractParentContext(headers),
        ),
      ),
    /** Flushes the remaining spans, for at most two seconds. */
    stop: async (): Promise<void> => {
      let timer: NodeJS.Timeout | undefined;
      const timeout = new Promise<void>((resolve) => {
        timer = setTimeout(resolve, shutdownTimeoutMs);
      });
      // Both providers share this processor.
      await Promise.race([processor.shutdown().catch(() => undefined), timeout]);
      clearTimeout(timer);
    },
  };
};
