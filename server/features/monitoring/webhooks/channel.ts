// The settings that make a webhook a notification channel, which receives problems instead of alarms.
import type { Seal } from '../../../platform/seal.ts';
import type { Severity } from '../problems/problem.ts';

export const channelTypes = ['SLACK', 'DISCORD', 'NTFY', 'EMAIL', 'JSON'] as const;
export type ChannelType = (typeof channelTypes)[number];

export type Credentials = { username: string | null; password: string | null; token: string | null };
const noCredentials: Credentials = { username: null, password: null, token: null };

export type ChannelSettings = {
  type: ChannelType;
  minSeverity: Severity;
  /** Null means all stacks, and problems that belong to none. */
  stacks: readonly string[] | null;
  /** The sender and recipients of e-mail. */
  from: string | null;
  to: readonly string[];
  credentials: Credentials;
};

export const serializeChannel = (id: string, { credentials, ...rest }: ChannelSettings, seal: Seal): string =>
  JSON.stringify({ ...rest, sealed: seal.encrypt(JSON.stringify(credentials), `credentials ${id}`) });

/** Credentials that were sealed with another server key are lost together with the URL. */
export const parseChannel = (id: string, json: string, seal: Seal): ChannelSettings => {
  const { sealed, ...rest } = JSON.parse(json);
  const text = seal.decrypt(sealed, `credentials ${id}`);
  return { ...rest, credentials: text === null ? noCredentials : JSON.parse(text) };
};

const minIntervalsMs: Readonly<Record<ChannelType, number>> = {
  // https://docs.slack.dev/apis/web-api/rate-limits
  SLACK: 1_000,
  // Discord announces its limit in each response. This only spreads a burst.
  DISCORD: 1_000,
  // The rate at which a default server refills its bucket: https://docs.ntfy.sh/publish/#limitations
  NTFY: 5_000,
  EMAIL: 1_000,
  JSON: 0,
};

/** The time between the end of one request to a channel and the start of the next. */
export const getMinIntervalMs = ({ type }: ChannelSettings): number => minIntervalsMs[type];

/** Discord responds with 404 once a webhook is deleted, and bans clients that keep using it. */
export const isReceiverGone = (status: number | null, channel: ChannelSettings | undefined): boolean =>
  status === 410 || (status === 404 && channel?.type === 'DISCORD');

const retrySeconds = [5, 15, 30, 60];
const maxRetrySeconds = 300;
const maxAgeMs = 24 * 3_600_000;
/** Sending the same message again cannot help. Other errors, such as a wrong token, can be corrected. */
const rejectedStatuses: ReadonlySet<number | null> = new Set([400, 413, 422]);

/**
 * Returns when to retry a notification or a change, or null to give up. Later messages wait behind it, so the
 * delays stay much shorter than those of alarms.
 */
export const computeChannelRetryAt = (
  { tries, createdAt }: { tries: number; createdAt: Date },
  { status, error }: { status: number | null; error: string | null },
  now: Date,
): Date | null => {
  if (rejectedStatuses.has(status) || error === 'MAIL_REJECTED') return null;
  if (now.getTime() - createdAt.getTime() > maxAgeMs) return null;
  return new Date(now.getTime() + (retrySeconds[tries - 1] ?? maxRetrySeconds) * 1_000);
};
