// Receives traces as OTLP/HTTP JSON, as a collector does. https://opentelemetry.io/docs/specs/otlp/
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

export type ReceivedSpan = {
  traceId: string;
  spanId: string;
  /** Empty for the root span. */
  parentSpanId: string;
  name: string;
  kind: number;
  /** The resource's `service.name`. */
  service: string;
  attributes: Record<string, string | number | boolean>;
  /** The status message of a failed span, which is the failure's code, or null if it did not fail. */
  failed: string | null;
  start: number;
  end: number;
};

export type OtlpReceiver = {
  url: string;
  spans: readonly ReceivedSpan[];
  /** Returns the number of connections so far. */
  connections(): number;
  /** Returns the headers of the latest request. */
  headers(): Record<string, unknown>;
  /** Returns all raw request bodies, concatenated. */
  text(): string;
  stop(): Promise<void>;
};

/** Parses OTLP's `AnyValue`, which encodes 64-bit integers as strings. */
const parseAnyValue = (value: Record<string, any>): string | number | boolean =>
  value.stringValue ?? value.boolValue ?? Number(value.intValue ?? value.doubleValue);
const parseAttributes = (list: { key: string; value: Record<string, any> }[] = []) =>
  Object.fromEntries(list.map(({ key, value }) => [key, parseAnyValue(value)]));
const nanosToMs = (nanoseconds: string): number => Number(BigInt(nanoseconds) / 1_000n) / 1_000;

export const startOtlpReceiver = async (): Promise<OtlpReceiver> => {
  const spans: ReceivedSpan[] = [];
  let connections = 0;
  let headers = {};
  let allBodies = '';
  const server = createServer((request, response) => {
    let text = '';
    headers = request.headers;
    request.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
    });
    request.on('end', () => {
      allBodies += text;
      if (request.method !== 'POST' || request.url !== '/v1/traces') return response.writeHead(404).end();
      for (const { resource, scopeSpans } of JSON.parse(text).resourceSpans)
        for (const { spans: batch } of scopeSpans)
          for (const span of batch)
            spans.push({
              traceId: span.traceId,
              spanId: span.spanId,
              parentSpanId: span.parentSpanId ?? '',
              name: span.name,
              kind: span.kind,
              service: String(parseAttributes(resource.attributes)['service.name']),
              attributes: parseAttributes(span.attributes),
              failed: span.status?.code === 2 ? String(span.status.message ?? '') : null,
              start: nanosToMs(span.startTimeUnixNano),
              end: nanosToMs(span.endTimeUnixNano),
            });
      return response.writeHead(200, { 'content-type': 'application/json' }).end('{}');
    });
  }).on('connection', () => {
    connections += 1;
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    spans,
    connections: () => connections,
    headers: () => headers,
    text: () => allBodies,
    stop: () =>
      new Promise<void>((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
};
