// The counters for /metrics that are updated while requests are handled.
import type { OperationTypeNode } from 'graphql';
import type { Topic } from '../platform/events/event.ts';

export type RequestCounts = {
  /** Counts a request from a caller with a valid key. */
  request(kind: OperationTypeNode): void;
  /** Counts an error that was sent to a caller, by error code. */
  error(code: string): void;
  subscribed(topic: Topic): void;
  unsubscribed(topic: Topic): void;
  sentEvent(topic: Topic): void;
};
