// A webhook and its row: where alarms are posted, and what signs them.
import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import type { Webhook as Row } from '../../../prisma/generated/client.ts';
import type { Seal } from '../../platform/seal.ts';
import { type AlarmKind, isAlarmKind } from './alarms.ts';

/** `until`: when it signs no longer; null: the one of now. */
export type Secret = { text: string; until: Date | null };

export const disabledReasons = ['BY_OPERATOR', 'GONE', 'FAILING'] as const;
export type DisabledReason = (typeof disabledReasons)[number];

type Sealed = 'urlSealed' | 'secretsJson' | 'alarmsJson' | 'clustersJson' | 'disabledAt' | 'disabledReason';
/** `host` is that of the address, all that logs and records show of it; `failingSince`: null when the last attempt succeeded. */
export type Webhook = Omit<Row, Sealed> & {
  /** It may hold a secret; null: it cannot be read, for the server's key is not the one that sealed it. */
  url: string | null;
  /** The newest first; none: they cannot be read. */
  secrets: readonly Secret[];
  alarms: readonly AlarmKind[];
  /** Cluster ids; null: all, and what is of no cluster. */
  clusters: readonly string[] | null;
  disabled: { at: Date; reason: DisabledReason } | null;
};

/** As Standard Webhooks has it: 24 to 64 random bytes in base64 behind a prefix. */
export const newSecret = (): string => `whsec_${randomBytes(32).toString('base64')}`;

const sealedSecrets = z.array(z.object({ sealed: z.string(), until: z.coerce.date().nullable() }));
const texts = z.array(z.string());

export const webhookOf = (
  { urlSealed, secretsJson, alarmsJson, clustersJson, disabledAt, disabledReason, ...row }: Row,
  seal: Seal,
): Webhook => ({
  ...row,
  url: seal.decrypt(urlSealed, `url ${row.id}`),
  secrets: sealedSecrets.parse(JSON.parse(secretsJson)).flatMap(({ sealed, until }) => {
    const text = seal.decrypt(sealed, `secret ${row.id}`);
    return text === null ? [] : [{ text, until }];
  }),
  // One that a later version knew is not told by this one.
  alarms: texts.parse(JSON.parse(alarmsJson)).filter(isAlarmKind),
  clusters: clustersJson === null ? null : texts.parse(JSON.parse(clustersJson)),
  disabled: disabledAt && { at: disabledAt, reason: (disabledReason ?? 'BY_OPERATOR') as DisabledReason },
});

/** The columns of what is given. */
export const columnsOf = (
  id: string,
  { url, secrets, alarms, clusters, disabled, ...same }: Partial<Webhook>,
  seal: Seal,
): Partial<Row> => ({
  ...same,
  ...(typeof url === 'string' && { urlSealed: seal.encrypt(url, `url ${id}`) }),
  ...(secrets && {
    secretsJson: JSON.stringify(
      secrets.map(({ text, until }) => ({ sealed: seal.encrypt(text, `secret ${id}`), until })),
    ),
  }),
  ...(alarms && { alarmsJson: JSON.stringify(alarms) }),
  ...(clusters !== undefined && { clustersJson: clusters && JSON.stringify(clusters) }),
  ...(disabled !== undefined && {
    disabledAt: disabled?.at ?? null,
    disabledReason: disabled?.reason ?? null,
  }),
});

/** Whether it is told of this. @param clusterId null: of no cluster. */
export const isToldOf = (webhook: Webhook, kind: AlarmKind, clusterId: string | null): boolean =>
  webhook.disabled === null &&
  webhook.alarms.includes(kind) &&
  (webhook.clusters === null || (clusterId !== null && webhook.clusters.includes(clusterId)));

/** Those that sign now. */
export const signing = ({ secrets }: Webhook, now: Date): string[] =>
  secrets.filter(({ until }) => until === null || until > now).map(({ text }) => text);
