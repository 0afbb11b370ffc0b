// The webhook model and its database row: where alarms and changes are posted, and the secrets that sign them.
import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import type { Webhook as Row } from '../../../../prisma/generated/client.ts';
import type { Seal } from '../../../platform/seal.ts';
import { type AlarmKind, isAlarmKind } from './alarms.ts';
import { type ChangeKind, isChangeKind } from './change-kinds.ts';
import { type ChannelSettings, parseChannel, serializeChannel } from './channel.ts';

/** `until` is when the secret stops signing, or null for the current secret. */
type SigningSecret = { text: string; until: Date | null };

const disabledReasons = ['BY_OPERATOR', 'GONE', 'FAILING'] as const;
export type DisabledReason = (typeof disabledReasons)[number];

type EncodedColumn =
  | 'urlSealed'
  | 'secretsJson'
  | 'alarmsJson'
  | 'clustersJson'
  | 'channelJson'
  | 'disabledAt'
  | 'disabledReason';
/**
 * `host` is the only part of the URL that logs and audit records show. `failingSince` is null if the last
 * attempt succeeded.
 */
export type Webhook = Omit<Row, EncodedColumn> & {
  /**
   * The URL may contain a secret. Null if it cannot be decrypted, because it was sealed with another server
   * key.
   */
  url: string | null;
  /** Newest first. Empty if they cannot be decrypted. */
  secrets: readonly SigningSecret[];
  alarms: readonly AlarmKind[];
  changes: readonly ChangeKind[];
  /** Cluster ids. Null means all clusters, and alarms that belong to none. */
  clusters: readonly string[] | null;
  disabled: { at: Date; reason: DisabledReason } | null;
  /** Set for a notification channel, which has neither alarms nor changes. */
  channel?: ChannelSettings;
};

export type Channel = Webhook & { channel: ChannelSettings };
export const isChannel = (webhook: Webhook): webhook is Channel => webhook.channel !== undefined;

export const toWebhookTarget = ({ id, name, channel }: Pick<Webhook, 'id' | 'name' | 'channel'>) => ({
  kind: channel ? 'NOTIFICATION_CHANNEL' : 'WEBHOOK',
  id,
  name,
});

/** Uses the Standard Webhooks format: a prefix followed by 24 to 64 random bytes in base64. */
export const generateWebhookSecret = (): string => `whsec_${randomBytes(32).toString('base64')}`;

const sealedSecretsSchema = z.array(z.object({ sealed: z.string(), until: z.coerce.date().nullable() }));
const stringListSchema = z.array(z.string());

export const fromWebhookRow = (
  { urlSealed, secretsJson, alarmsJson, clustersJson, channelJson, disabledAt, disabledReason, ...row }: Row,
  seal: Seal,
): Webhook => ({
  ...row,
  url: seal.decrypt(urlSealed, `url ${row.id}`),
  secrets: sealedSecretsSchema.parse(JSON.parse(secretsJson)).flatMap(({ sealed, until }) => {
    const text = seal.decrypt(sealed, `secret ${row.id}`);
    return text === null ? [] : [{ text, until }];
  }),
  // One column has the kinds of alarms and of changes. Those from a newer version are ignored.
  alarms: stringListSchema.parse(JSON.parse(alarmsJson)).filter(isAlarmKind),
  changes: stringListSchema.parse(JSON.parse(alarmsJson)).filter(isChangeKind),
  clusters: clustersJson === null ? null : stringListSchema.parse(JSON.parse(clustersJson)),
  disabled: disabledAt && { at: disabledAt, reason: (disabledReason ?? 'BY_OPERATOR') as DisabledReason },
  ...(channelJson && { channel: parseChannel(row.id, channelJson, seal) }),
});

/** Converts the fields that are set to their columns. `alarms` and `changes` must be set together. */
export const toWebhookColumns = (
  id: string,
  { url, secrets, alarms, changes, clusters, disabled, channel, ...plainColumns }: Partial<Webhook>,
  seal: Seal,
): Partial<Row> => ({
  ...plainColumns,
  ...(typeof url === 'string' && { urlSealed: seal.encrypt(url, `url ${id}`) }),
  ...(secrets && {
    secretsJson: JSON.stringify(
      secrets.map(({ text, until }) => ({ sealed: seal.encrypt(text, `secret ${id}`), until })),
    ),
  }),
  ...(channel && { channelJson: serializeChannel(id, channel, seal) }),
  ...(alarms && changes && { alarmsJson: JSON.stringify([...alarms, ...changes]) }),
  ...(clusters !== undefined && { clustersJson: clusters && JSON.stringify(clusters) }),
  ...(disabled !== undefined && {
    disabledAt: disabled?.at ?? null,
    disabledReason: disabled?.reason ?? null,
  }),
});

/**
 * Whether the webhook receives this alarm or change.
 * @param clusterId null if the alarm belongs to no cluster.
 */
export const isSubscribedTo = (
  webhook: Webhook,
  kind: AlarmKind | ChangeKind,
  clusterId: string | null,
): boolean =>
  webhook.disabled === null &&
  (isChangeKind(kind) ? webhook.changes.includes(kind) : webhook.alarms.includes(kind)) &&
  (webhook.clusters === null || (clusterId !== null && webhook.clusters.includes(clusterId)));

/** Returns the secrets that currently sign messages. */
export const getActiveSecrets = ({ secrets }: Webhook, now: Date): string[] =>
  secrets.filter(({ until }) => until === null || until > now).map(({ text }) => text);
