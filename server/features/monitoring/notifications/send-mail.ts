// Sends one e-mail over SMTP. Of the server's replies only the status is kept, because they may contain anything.

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { domainToASCII } from 'node:url';
import { isLoopbackHost } from '../../../../shared/loopback.ts';
import { isLinkLocal } from '../../../platform/outbound-url.ts';
import type { ChannelSettings } from '../webhooks/channel.ts';
import {
  lookupAllowed,
  type PostError,
  type PostOptions,
  type PostResult,
  type RefusedRecipient,
  toPostError,
} from '../webhooks/post.ts';
import type { EmailBody } from './formats.ts';

type Mail = { id: string; url: string; channel: ChannelSettings; body: EmailBody };

const acceptedStatus = 250;

/** Mail is encrypted, unless it stays on this machine and needs no password. */
const isUnencryptedSmtp = (url: URL, { username }: ChannelSettings['credentials']): boolean =>
  url.protocol === 'smtp:' && isLoopbackHost(url.hostname) && username === null;

/** nodemailer lists them in its result, or in its error if no recipient was accepted. */
const listRefusedRecipients = (result: unknown): RefusedRecipient[] => {
  const { rejectedErrors = [] } = Object(result) as {
    rejectedErrors?: { recipient: string; responseCode?: number }[];
  };
  return rejectedErrors.map(({ recipient, responseCode = 550 }) => ({
    address: recipient,
    status: responseCode,
  }));
};

const toMailError = (error: unknown, socket: Socket): PostError => {
  const { code, responseCode } = Object(error) as { code?: string; responseCode?: number };
  if (code === 'ETLS' || code === 'EREQUIRETLS') return 'TLS';
  if (listRefusedRecipients(error).some(({ status }) => status < 500)) return 'MAIL_DEFERRED';
  if (responseCode !== undefined && responseCode >= 400 && responseCode < 500) return 'MAIL_DEFERRED';
  if (code === 'EAUTH' || code === 'ENOAUTH' || responseCode === 530) return 'MAIL_LOGIN';
  if (code === 'EENVELOPE' || code === 'EMESSAGE') return 'MAIL_REJECTED';
  // nodemailer replaces the code of a failed handshake. An error of the connection itself is on the plain socket.
  if (code === 'ESOCKET' && !socket.errored) return 'TLS';
  return toPostError(error);
};

const transmit = async (
  { id, channel, body }: Mail,
  url: URL,
  host: string,
  socket: Socket,
): Promise<RefusedRecipient[]> => {
  // Most servers send no mail, so they never evaluate this package.
  const { createTransport } = await import('nodemailer');
  const { username, password } = channel.credentials;
  const isUnencrypted = isUnencryptedSmtp(url, channel.credentials);
  const senderDomain = domainToASCII(channel.from?.split('@').at(-1) ?? '');
  const result = await createTransport({
    host,
    // On a machine whose name has no dot, nodemailer would greet as [127.0.0.1], which some relays refuse.
    name: senderDomain,
    connection: socket,
    secure: url.protocol === 'smtps:',
    requireTLS: !isUnencrypted,
    ignoreTLS: isUnencrypted,
    ...(username !== null && { auth: { user: username, pass: password ?? '' } }),
    disableFileAccess: true,
    disableUrlAccess: true,
  }).sendMail({
    from: { name: 'Skep', address: channel.from ?? '' },
    to: [...channel.to],
    subject: body.subject,
    text: body.text,
    // Each attempt has the same id, so that mail programs can drop a duplicate.
    messageId: `<${id}@${senderDomain}>`,
    headers: { 'Auto-Submitted': 'auto-generated' },
  });
  return listRefusedRecipients(result);
};

/** Opens the connection itself, so that the address that is checked is the one that is used. */
export const sendMail = async (
  mail: Mail,
  { timeoutMs, linkLocalAllowed }: PostOptions,
  signal: AbortSignal,
): Promise<PostResult> => {
  const startedAt = performance.now();
  const finish = (
    error: PostError | null,
    refusedRecipients: readonly RefusedRecipient[] = [],
  ): PostResult => ({
    ...(refusedRecipients.length > 0 && { refusedRecipients }),
    status: error === null ? acceptedStatus : null,
    error,
    durationMs: Math.round(performance.now() - startedAt),
  });
  const url = new URL(mail.url);
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
  if (!linkLocalAllowed && isLinkLocal(host)) return finish('BLOCKED_ADDRESS');
  signal.throwIfAborted();
  const timeout = AbortSignal.timeout(timeoutMs);
  const aborted = AbortSignal.any([signal, timeout]);
  const port = Number(url.port) || (url.protocol === 'smtps:' ? 465 : 587);
  const socket = connect({ host, port, ...(!linkLocalAllowed && { lookup: lookupAllowed }) });
  const done = new AbortController();
  const send = async (): Promise<RefusedRecipient[]> => {
    await once(socket, 'connect');
    return transmit(mail, url, host, socket);
  };
  try {
    const [failed, wasAborted] = [once(socket, 'error', done), once(aborted, 'abort', done)];
    const interrupted = Promise.race([failed, wasAborted]).then(([cause]) => Promise.reject(cause));
    return finish(null, await Promise.race([send(), interrupted]));
  } catch (error) {
    signal.throwIfAborted();
    if (timeout.aborted) return finish('TIMEOUT');
    const { responseCode: smtpStatus } = Object(error) as { responseCode?: number };
    return {
      ...finish(toMailError(error, socket), listRefusedRecipients(error)),
      ...(smtpStatus && { smtpStatus }),
    };
  } finally {
    done.abort();
    socket.on('error', () => undefined).destroy();
  }
};
