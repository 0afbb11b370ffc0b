// Validates the settings of a notification channel. Its URL and credentials are secrets, so no message repeats
// them.

import * as z from 'zod';
import { isLoopbackHost } from '../../../../shared/loopback.ts';
import { optional } from '../../../operations/input.ts';
import { Failure, invalidInput } from '../../../platform/failure.ts';
import { isLinkLocal, parseOutboundUrl } from '../../../platform/outbound-url.ts';
import { stackNameSchema } from '../../deploy/stacks/source.ts';
import type { ChannelSettings, ChannelType } from '../webhooks/channel.ts';
import { webhookClustersSchema } from '../webhooks/input.ts';
import { parseNtfyUrl } from './send.ts';

const addressSchema = z
  .string()
  .trim()
  .max(254)
  .regex(
    /^[\w.!#$%&'*+/=?^`{|}~-]+@[a-z\d]([a-z\d.-]*[a-z\d])?$/i,
    'must be an address such as ops@example.com',
  );

export const urlSchema = z.string().trim().min(1, 'must not be empty').max(2_000);

/** The fields that creating and updating have in common. An empty credential removes the stored one. */
export const channelFields = {
  minSeverity: optional(z.enum(['ERROR', 'WARNING'], 'must be ERROR or WARNING; notes are not sent')),
  clusters: optional(webhookClustersSchema),
  stacks: optional(
    z.array(stackNameSchema).min(1, 'must not be empty; leave it out for all stacks').max(100),
  ),
  from: optional(addressSchema),
  to: optional(z.array(addressSchema).min(1, 'must not be empty').max(50)),
  username: optional(
    z
      .string()
      .trim()
      .max(320)
      .regex(/^\P{Cc}*$/u, 'must be one line'),
  ),
  password: optional(
    z
      .string()
      .max(1_000)
      .regex(/^\P{Cc}*$/u, 'must be one line'),
  ),
  token: optional(
    z
      .string()
      .trim()
      .max(2_000)
      .regex(/^[!-~]*$/, 'must be one word, without Bearer'),
  ),
};

export const inputError = (field: string, message: string): Failure =>
  invalidInput(`input.${field}`, `input.${field}: ${message}`);

/** Recognizes the hosted services, and SMTP. */
export const detectChannelType = (text: string): ChannelType | null => {
  const { protocol = '', hostname = '' } = URL.parse(text) ?? {};
  if (protocol === 'smtp:' || protocol === 'smtps:') return 'EMAIL';
  if (hostname === 'hooks.slack.com') return 'SLACK';
  if (/(^|\.)discord(app)?\.com$/.test(hostname)) return 'DISCORD';
  return hostname === 'ntfy.sh' ? 'NTFY' : null;
};

/** A URL of an unknown scheme keeps its host as it was typed, so this normalizes forms such as `0x7f.1`. */
const parseSmtpUrl = (text: string): URL | null => {
  const url = URL.parse(text);
  if (!url || detectChannelType(text) !== 'EMAIL' || !['', '/'].includes(`${url.pathname}${url.search}`))
    return null;
  const hostname = URL.parse(`https://${url.hostname}`)?.hostname;
  return hostname ? new URL(`${url.protocol}//${hostname}${url.port && `:${url.port}`}`) : null;
};

/**
 * @param isLimited whether the caller's key is limited to clusters.
 * @returns the normalized URL.
 * @throws Failure BAD_USER_INPUT, FORBIDDEN
 */
export const parseChannelUrl = (
  type: ChannelType,
  text: string,
  { linkLocalAllowed, isLimited }: { linkLocalAllowed: boolean; isLimited: boolean },
): URL => {
  const { username, password } = URL.parse(text) ?? {};
  if (username || password)
    throw inputError('url', 'must not contain a login; pass username and password separately');
  const url = type === 'EMAIL' ? parseSmtpUrl(text) : parseOutboundUrl(text);
  if (!url)
    throw inputError(
      'url',
      type === 'EMAIL'
        ? 'must be smtp://HOST:PORT (STARTTLS) or smtps://HOST:PORT (TLS)'
        : 'must be https://…, or http://… to this machine (127.0.0.1, [::1], localhost)',
    );
  if (!linkLocalAllowed && isLinkLocal(url.hostname.replace(/^\[(.*)\]$/, '$1')))
    throw inputError(
      'url',
      'is a link-local address; to allow these, set SKEP_WEBHOOK_LINK_LOCAL on the server',
    );
  if (type === 'NTFY' && !parseNtfyUrl(url.href))
    throw inputError('url', 'must end with the topic: up to 64 letters, digits, - and _');
  // An engine on the server's own machine may listen without authentication.
  if (isLimited && (url.protocol === 'http:' || (url.protocol === 'smtp:' && isLoopbackHost(url.hostname))))
    throw new Failure(
      'FORBIDDEN',
      'your key is limited to some clusters, so it may not send to the server’s own machine',
      'use an https or smtps address',
    );
  return url;
};

/** @throws Failure BAD_USER_INPUT if a setting is missing, or is one that this type of channel would ignore. */
export const checkChannelSettings = ({ type, from, to, credentials }: ChannelSettings): void => {
  const { username, password, token } = credentials;
  if (type === 'EMAIL') {
    if (from === null) throw inputError('from', 'is required for e-mail');
    if (to.length === 0) throw inputError('to', 'is required for e-mail');
  } else if (from !== null || to.length > 0)
    throw inputError(from === null ? 'to' : 'from', 'is only for e-mail');
  if (token !== null && type !== 'NTFY' && type !== 'JSON')
    throw inputError('token', 'is only for ntfy and JSON');
  if (username === null && password === null) return;
  if (type === 'SLACK' || type === 'DISCORD')
    throw inputError('username', 'is only for e-mail, ntfy and JSON');
  if (username === null) throw inputError('username', 'is required with a password');
  if (password === null) throw inputError('password', 'is required with a username');
  if (token !== null) throw inputError('token', 'cannot be used together with a username');
};
