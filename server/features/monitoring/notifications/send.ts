// Sends a stored notification to its channel. The secret parts of the request are added only here.
import type { Credentials } from '../webhooks/channel.ts';
import type { SendToChannel } from '../webhooks/deliver.ts';
import { createPost, type PostOptions } from '../webhooks/post.ts';
import { sendMail } from './send-mail.ts';

/** Splits the URL of an ntfy topic, because JSON is published to the server's root. */
export const parseNtfyUrl = (text: string): { root: string; topic: string } | null => {
  const url = new URL(text);
  const [, prefix, topic] = /^(.*\/)([\w-]{1,64})\/?$/.exec(url.pathname) ?? [];
  if (prefix === undefined || topic === undefined) return null;
  url.pathname = prefix;
  return { root: url.href, topic };
};

const toAuthorization = ({ username, password, token }: Credentials): { authorization?: string } => {
  if (token !== null) return { authorization: `Bearer ${token}` };
  if (username === null) return {};
  return { authorization: `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}` };
};

export const createSendToChannel = (options: PostOptions): SendToChannel => {
  const post = createPost(options);
  return ({ id, url, body, channel, signedHeaders }, signal) => {
    if (channel.type === 'EMAIL')
      return sendMail({ id, url, channel, body: JSON.parse(body) }, options, signal);
    const headers = {
      'content-type': 'application/json',
      'user-agent': 'Skep',
      ...toAuthorization(channel.credentials),
    };
    if (channel.type === 'JSON') return post(url, { ...headers, ...signedHeaders }, body, signal);
    if (channel.type === 'SLACK') return post(url, headers, body, signal);
    if (channel.type === 'NTFY') {
      const { root = url, topic } = parseNtfyUrl(url) ?? {};
      return post(root, headers, JSON.stringify({ topic, ...JSON.parse(body) }), signal);
    }
    // Without `wait`, Discord also reports success for a message that it does not save. It may block user agents
    // of another form.
    const waiting = new URL(url);
    waiting.searchParams.set('wait', 'true');
    return post(waiting.href, { ...headers, 'user-agent': 'DiscordBot (skep, 1)' }, body, signal);
  };
};
