// A delivery is one message for one webhook, with its past attempts and its next one.
import * as z from 'zod';
import type { WebhookDelivery as Row } from '../../../../prisma/generated/client.ts';
import type { PostResult, RefusedRecipient } from './post.ts';

const deliveryStates = ['PENDING', 'SUCCEEDED', 'FAILED'] as const;
export type DeliveryState = (typeof deliveryStates)[number];

/** `status` is the receiver's HTTP status. If it is null, `error` gives the reason. */
export type Attempt = { at: Date } & Omit<PostResult, 'retryAfterSeconds' | 'resetAfterSeconds'>;

/** `id` is sent as the `webhook-id` of every attempt. */
export type Delivery = Omit<Row, 'state' | 'attemptsJson'> & {
  state: DeliveryState;
  /** The newest {@link maxAttempts} attempts, oldest first. */
  attempts: readonly Attempt[];
  /** The stored attempts are unreadable. `attempts` is empty, and the next attempt overwrites them. */
  attemptsBroken: boolean;
};

/** Only repeated manual redeliveries exceed this. */
const maxAttempts = 40;

const storedAttemptsSchema = z.array(
  z.object({
    at: z.coerce.date(),
    durationMs: z.number(),
    status: z.number().nullable(),
    error: z.string().nullable(),
    smtpStatus: z.number().optional(),
    refusedRecipients: z.array(z.object({ address: z.string(), status: z.number() })).optional(),
  }),
);

/** Returns null if the JSON is unreadable. */
const parseAttempts = (json: string): Attempt[] | null => {
  try {
    return storedAttemptsSchema.parse(JSON.parse(json)) as Attempt[];
  } catch {
    return null;
  }
};

/**
 * Tolerates unreadable attempts, so that one row does not block later deliveries. The attempts are only a
 * log, and the delivery can still be sent.
 */
export const fromDeliveryRow = ({ attemptsJson, ...row }: Row): Delivery => {
  const attempts = parseAttempts(attemptsJson);
  return {
    ...row,
    state: row.state as DeliveryState,
    attempts: attempts ?? [],
    attemptsBroken: attempts === null,
  };
};

export const attemptsJson = (attempts: readonly Attempt[]): string =>
  JSON.stringify(attempts.slice(-maxAttempts));

export const isSuccessStatus = (status: number | null): boolean =>
  status !== null && status >= 200 && status < 300;

/** Returns the recipients that the mail server may accept later, as with greylisting. */
export const listDeferredRecipients = (attempt: Attempt | undefined): RefusedRecipient[] =>
  attempt?.refusedRecipients?.filter(({ status }) => status < 500) ?? [];

/**
 * Returns the time of the next retry, or null if none remain. Each delay gets up to 20% jitter, so that
 * deliveries that failed together are not retried together.
 * @param random a number from 0 to 1.
 * @param retryAfterSeconds the receiver's requested delay. It is honored up to the longest configured delay.
 */
export const computeNextAttemptAt = (
  tries: number,
  retrySeconds: readonly number[],
  now: Date,
  random: number,
  retryAfterSeconds = 0,
): Date | null => {
  const scheduledSeconds = retrySeconds[tries - 1];
  if (scheduledSeconds === undefined) return null;
  const seconds = Math.max(scheduledSeconds, Math.min(retryAfterSeconds, Math.max(...retrySeconds)));
  return new Date(now.getTime() + seconds * 1_000 * (1 + random / 5));
};
