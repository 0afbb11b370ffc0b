// Input schemas that the webhook actions share.
import * as z from 'zod';
import { isLinkLocal, parseOutboundUrl } from '../../../platform/outbound-url.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { type AlarmKind, alarmKinds } from './alarms.ts';
import { type ChangeKind, changeKinds } from './change-kinds.ts';

export const webhookNameSchema = z.string().trim().min(1).max(100);

/** The URL may contain a secret, so error messages do not repeat it. */
export const createWebhookUrlSchema = (linkLocalAllowed: boolean) =>
  z
    .string()
    .max(2_000)
    .refine(
      (text) => parseOutboundUrl(text) !== null,
      'must be https://…, or http://… to this machine (127.0.0.1, [::1], localhost), without a user name',
    )
    .refine(
      (text) =>
        linkLocalAllowed ||
        !isLinkLocal((parseOutboundUrl(text)?.hostname ?? '').replace(/^\[(.*)\]$/, '$1')),
      'is a link-local address; to allow these, set SKEP_WEBHOOK_LINK_LOCAL on the server',
    );

export const alarmKindsSchema = z
  .array(z.enum(alarmKinds as [AlarmKind, ...AlarmKind[]]))
  .transform((kinds) => alarmKinds.filter((kind) => kinds.includes(kind)));

export const changeKindsSchema = z
  .array(z.enum(changeKinds as [ChangeKind, ...ChangeKind[]]))
  .transform((kinds) => changeKinds.filter((kind) => kinds.includes(kind)));

export const webhookClustersSchema = z
  .array(referenceSchema)
  .min(1, 'must not be empty; leave it out for all clusters')
  .max(1_000);
