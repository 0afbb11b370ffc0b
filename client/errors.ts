// The client's two errors: the server returned an error, or it did not respond.
import type { FailureCode } from './generated/codes.ts';

/** A GraphQL error as it appears in a response. */
export type ApiError = {
  message: string;
  path?: readonly (string | number)[];
  extensions?: Record<string, unknown>;
};

const toStringOrNull = (value: unknown): string | null => (typeof value === 'string' ? value : null);

/** The server responded with an error. */
export class SkepError extends Error {
  override name = 'SkepError';
  /** A stable code for programs to check. docs/reference/errors.md lists all codes; new ones may be added. */
  readonly code: FailureCode;
  /** What to do about the error, or null if the server has no suggestion. */
  readonly hint: string | null;
  /** Whether the same request may succeed later without any change. */
  readonly retryable: boolean;
  /** The seconds to wait before retrying, or null if the server did not specify them. */
  readonly retryAfter: number | null;
  /** The id of the request in the audit log, or null if the response has none. */
  readonly requestId: string | null;
  /** For BAD_USER_INPUT: the invalid value, such as `['input', 'set', 0, 'key']`. Null if the server names none. */
  readonly inputPath: readonly (string | number)[] | null;
  /** All errors of the response. The other fields describe the first one. */
  readonly errors: readonly ApiError[];
  /** The data that was returned with the errors, or null. */
  readonly data: unknown;
  /** The HTTP status of the response; null for errors of a subscription or of the client itself. */
  readonly status: number | null;

  constructor(errors: readonly ApiError[], data: unknown = null, status: number | null = null) {
    const [first = { message: 'the server returned neither data nor errors' }] = errors;
    super(first.message);
    const { code, hint, retryable, retryAfter, requestId, inputPath } = first.extensions ?? {};
    this.code = (toStringOrNull(code) ?? 'INTERNAL') as FailureCode;
    this.hint = toStringOrNull(hint);
    this.retryable = retryable === true;
    this.retryAfter = typeof retryAfter === 'number' ? retryAfter : null;
    this.requestId = toStringOrNull(requestId);
    this.inputPath = Array.isArray(inputPath) ? inputPath : null;
    this.errors = errors;
    this.data = data;
    this.status = status;
  }
}

/**
 * The server did not respond, so it is unknown whether a mutation was accepted. `cause` holds the underlying
 * error.
 */
export class SkepUnreachable extends Error {
  override name = 'SkepUnreachable';
  /**
   * Whether the server may come back. False if something else responds at the address, or the connection was
   * rejected.
   */
  readonly retryable: boolean;
  /** The HTTP status with which something other than Skep responded, such as a proxy; otherwise null. */
  readonly status: number | null;
  /** The URL that responded with `status`. */
  readonly url: string | null;

  constructor(
    message: string,
    {
      cause,
      retryable = true,
      status,
      url,
    }: { cause?: unknown; retryable?: boolean; status?: number; url?: string } = {},
  ) {
    super(message, cause === undefined ? {} : { cause });
    this.retryable = retryable;
    this.status = status ?? null;
    this.url = url ?? null;
  }
}

/** Whether the server is unreachable and a retry can help. */
export const isTemporarilyUnreachable = (error: unknown): boolean =>
  error instanceof SkepUnreachable && error.retryable;

/** Creates the error for input that the client rejects before sending anything. */
export const badInputError = (message: string, hint: string): SkepError =>
  new SkepError([{ message, extensions: { code: 'BAD_USER_INPUT', hint, retryable: false } }]);
