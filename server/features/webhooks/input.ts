// What the inputs of webhooks have in common.
import * as z from 'zod';
import { parseOutboundUrl } from '../../platform/post-address.ts';
import { type AlarmKind, alarmKinds } from './alarms.ts';
import { isLinkLocal } from './post.ts';

export const webhookName = z.string().trim().min(1).max(100);

/** It may hold a secret: a refusal does not repeat it. */
export const addressInput = (linkLocalAllowed: boolean) =>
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

export const alarmsInput = z
  .array(z.enum(alarmKinds as [AlarmKind, ...AlarmKind[]]))
  .min(1, 'must have at least one alarm')
  .transform((kinds) => alarmKinds.filter((kind) => kinds.includes(kind)));

export const clustersInput = z
  .array(z.string().min(1))
  .min(1, 'must not be empty; leave it out for all clusters')
  .max(1_000);
