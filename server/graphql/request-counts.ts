// What is counted for /metrics while requests are answered.
import type { OperationTypeNode } from 'graphql';
import type { Topic } from '../platform/events/event.ts';

export type RequestCounts = {
  /** From a caller with a valid key. */
  request(kind: OperationTypeNode): void;
  /** Sent to a caller, by its code. */
  error(code: string): void;
  subscribed(topic: Topic): void;
  unsubscribed(topic: Topic): void;
  sentEvent(topic: Topic): void;
};
