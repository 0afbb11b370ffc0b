// Loopback receivers that enforce the documented rules of Slack, Discord and ntfy, and a real SMTP server.
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { SMTPServer } from 'smtp-server';
import * as z from 'zod';

export type ChatType = 'SLACK' | 'DISCORD' | 'NTFY';

/** Slack reads every `<…>` as a mention or link, and `&` as the start of one of three entities. */
const slackText = (max: number) =>
  z
    .string()
    .min(1)
    .max(max)
    .regex(/^(?:[^<>&]|&(?:amp|lt|gt);|<https?:\/\/[^<>|]+\|Open in Skep>)*$/);
const plainText = (max: number) => z.object({ type: z.literal('plain_text'), text: slackText(max) });
const verbatimText = z.object({
  type: z.literal('mrkdwn'),
  text: slackText(3_000),
  verbatim: z.literal(true),
});

const discordEmbed = z.strictObject({
  title: z.string().max(256),
  description: z.string().max(4_096),
  color: z.int().min(0).max(0xffffff),
});
/** Outside of code blocks, only Skep's own link may be markup. */
const hasNoMarkup = (text: string): boolean =>
  !/[*_~|`<[@]/.test(text.replace(/\\.|```\n[^`]*\n```|\[Open in Skep\]\(\S+\)$/g, ''));

export const bodySchemas = {
  SLACK: z.object({
    text: slackText(4_000),
    mrkdwn: z.literal(false),
    blocks: z
      .array(
        z.union([
          z.object({ type: z.literal('header'), text: plainText(150) }),
          z.object({ type: z.literal('section'), text: z.union([plainText(3_000), verbatimText]) }),
        ]),
      )
      .max(50),
  }),
  DISCORD: z.strictObject({
    embeds: z.tuple([
      discordEmbed.refine(({ title, description }) => hasNoMarkup(title) && hasNoMarkup(description)),
    ]),
    allowed_mentions: z.strictObject({ parse: z.tuple([]) }),
  }),
  NTFY: z
    .strictObject({
      topic: z.string().regex(/^[\w-]{1,64}$/),
      title: z.string(),
      message: z.string().refine((text) => Buffer.byteLength(text) < 4_096),
      priority: z.int().min(1).max(5),
      tags: z.array(z.string()),
      click: z.url(),
    })
    .refine((body) => Buffer.byteLength(JSON.stringify(body)) < 8_192),
};

export const secretPath = 'path-that-is-secret';
export const ntfyToken = 'tk_secret_of_ntfy';
const minGapsMs = { SLACK: 1_000, DISCORD: 3_000, NTFY: 5_000 };

const findRequestFault = (type: ChatType, { url = '', headers }: IncomingMessage): string | null => {
  if (headers['content-type'] !== 'application/json') return 'not JSON';
  if (type === 'NTFY')
    return url === '/' && headers.authorization === `Bearer ${ntfyToken}`
      ? null
      : 'not the root, or no token';
  if (type === 'SLACK') return url === `/${secretPath}` ? null : 'another path';
  return url === `/${secretPath}?wait=true` && headers['user-agent']?.startsWith('DiscordBot (')
    ? null
    : 'no wait or user agent';
};

/** @param now the server's clock, on which the rate limits are measured. Test messages may be a short burst. */
export const startChatReceiver = async (type: ChatType, now: () => Date) => {
  const received: string[] = [];
  const violations: string[] = [];
  const refusals: number[] = [];
  let allowedAt = 0;
  const server = createServer(async (request, response) => {
    const text = Buffer.concat(await request.toArray()).toString();
    const isEarly = now().getTime() < allowedAt && !text.includes('Test message');
    const fault =
      findRequestFault(type, request) ?? bodySchemas[type].safeParse(JSON.parse(text)).error?.message;
    if (fault || isEarly) {
      violations.push(fault ?? 'rate limit');
      return void response.writeHead(fault ? 400 : 429).end();
    }
    const refusal = refusals.shift();
    // The two processes' clocks can differ by a few real milliseconds.
    allowedAt = now().getTime() + (refusal === 429 ? 8_000 : minGapsMs[type]) - 200;
    if (refusal) return void response.writeHead(refusal, refusal === 429 ? { 'retry-after': '8' } : {}).end();
    received.push(text);
    const limits = { 'x-ratelimit-remaining': '0', 'x-ratelimit-reset-after': '3.000' };
    response.writeHead(200, type === 'DISCORD' ? limits : {}).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/${secretPath}`,
    received,
    violations,
    /** Answers the next requests with these statuses. */
    refuse: (...statuses: number[]): void => void refusals.push(...statuses),
    close: (): void => void server.close().closeAllConnections(),
  };
};
export type ChatReceiver = Awaited<ReturnType<typeof startChatReceiver>>;

export const smtpLogin = { username: 'skep', password: 'secret p@ss: of/mail' };

/** Requires the login, and rejects the recipient nobody@example.com. */
export const startMailServer = async (
  mode: 'STARTTLS' | 'TLS' | 'PLAIN',
  tls?: { key: string; cert: string },
) => {
  const received: { text: string; to: string[]; isSecure: boolean }[] = [];
  const logins: string[] = [];
  const greetings: string[] = [];
  /** The status with which a sender or recipient is refused, by address. */
  const refusals = new Map([['nobody@example.com', 550]]);
  const findRefusal = (address: string): Error | undefined =>
    refusals.has(address)
      ? Object.assign(new Error('refused'), { responseCode: refusals.get(address) })
      : undefined;
  const server = new SMTPServer({
    ...tls,
    secure: mode === 'TLS',
    disableReverseLookup: true,
    ...(mode === 'PLAIN' && { disabledCommands: ['STARTTLS'], allowInsecureAuth: true, authOptional: true }),
    onAuth: ({ username = '', password }, _, callback) => {
      logins.push(username);
      if (username === smtpLogin.username && password === smtpLogin.password)
        callback(null, { user: username });
      else callback(new Error('wrong login'));
    },
    onMailFrom: ({ address }, { hostNameAppearsAs }, callback) => {
      greetings.push(hostNameAppearsAs);
      callback(findRefusal(address));
    },
    onRcptTo: ({ address }, _, callback) => callback(findRefusal(address)),
    onData: async (stream, { envelope, secure }, callback) => {
      // A sender that stops in the middle of a message has delivered nothing.
      const chunks = await stream.toArray().catch(() => null);
      if (!chunks) return;
      const text = Buffer.concat(chunks).toString().replaceAll('=\r\n', '');
      received.push({ text, to: envelope.rcptTo.map(({ address }) => address), isSecure: Boolean(secure) });
      callback();
    },
  }).on('error', () => undefined);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.server.address() as AddressInfo;
  return {
    url: `${mode === 'TLS' ? 'smtps' : 'smtp'}://127.0.0.1:${port}`,
    received,
    logins,
    greetings,
    refusals,
    close: (): void => void server.close(),
  };
};
export type MailServer = Awaited<ReturnType<typeof startMailServer>>;
