// The tracing interfaces that the rest of the server uses. They are independent of any exporter.

/** Attributes hold ids, kinds, codes and counts, never caller input. */
export type Attributes = Readonly<Record<string, string | number | boolean>>;

type Span = {
  set(attributes: Attributes): void;
  /**
   * Marks the span as failed.
   * @param code a stable code, never a message.
   */
  fail(code: string): void;
};

/** Runs the work in a span, which is a child of the current span or the root of a new trace. */
export type Trace = <T>(name: string, attributes: Attributes, work: (span: Span) => Promise<T>) => Promise<T>;

const noopSpan: Span = { set: () => undefined, fail: () => undefined };

/** Used when tracing is off. */
export const noopTrace: Trace = (_, __, work) => work(noopSpan);

/** The headers of a request. https://www.w3.org/TR/trace-context/ */
export type TraceHeaders = Readonly<Partial<Record<string, string | string[]>>>;

/** Traces an API request. The span starts before the operation is known, and is named after it later. */
export type RequestTrace = {
  /** @param headers the request headers. If they name a trace, the span continues it. */
  during<T>(headers: TraceHeaders, work: () => Promise<T>): Promise<T>;
  /**
   * Names the operation of the current request once it is admitted. A request that is never admitted produces
   * no span, and neither does a subscription, which may last for days.
   */
  setOperation(kind: string, field: string, requestId: string): void;
};
