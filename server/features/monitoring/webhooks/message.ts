// Builds the signed JSON that a receiver gets. Its format is documented in docs/api/webhooks.md; a breaking
// change increments `messageVersion`.
import type { AlarmKind } from './alarms.ts';

/** Identifies the subject of an alarm. A field is null if it does not apply or is unknown. */
export type AlarmPayload = {
  cluster?: { id: string; name: string } | null;
  node?: { id: string; hostname: string; role: string } | null;
  host?: { id: string; name: string } | null;
  operation?: Record<string, unknown> | null;
  from?: string | null;
  to?: string | null;
  /** Fields that are specific to the kind of alarm. */
  detail?: Record<string, unknown> | null;
  /** A path in the console, such as `/nodes/…`. */
  page?: string | null;
};

export type WebhookMessage = {
  kind: AlarmKind | null;
  type: string;
  clusterId: string | null;
  /** The alarm's id is the same in its start and end messages. */
  alarm: { id: string; since: Date } | null;
  payload: AlarmPayload;
  /** Why an alarm is withdrawn without having ended: its subject no longer exists. */
  reason?: string;
};

export const messageVersion = 1;

/** @param consoleUrl null if the message should not link to the console. */
export const buildMessageBody = (
  { kind, type, alarm, payload, reason }: WebhookMessage,
  at: Date,
  consoleUrl: string | null,
): string =>
  JSON.stringify({
    type,
    timestamp: at.toISOString(),
    data: {
      version: messageVersion,
      alarm: kind && alarm && { kind, id: alarm.id, since: alarm.since.toISOString() },
      cluster: payload.cluster ?? null,
      node: payload.node ?? null,
      host: payload.host ?? null,
      operation: payload.operation ?? null,
      from: payload.from ?? null,
      to: payload.to ?? null,
      detail: payload.detail ?? null,
      reason: reason ?? null,
      url: consoleUrl !== null && payload.page ? `${consoleUrl}${payload.page}` : null,
    },
  });
