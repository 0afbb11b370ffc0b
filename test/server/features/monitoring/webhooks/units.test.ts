// Unit tests for what a receiver cannot observe: retry delays, sealing, and which addresses are link-local.

import { randomBytes } from 'node:crypto';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { readConfig } from '../../../../../server/config/config.ts';
import {
  type AlarmTransition,
  applyTransitions,
  notifyDueConditions,
} from '../../../../../server/features/monitoring/webhooks/conditions.ts';
import { computeNextAttemptAt } from '../../../../../server/features/monitoring/webhooks/delivery.ts';
import type { WebhookMessage } from '../../../../../server/features/monitoring/webhooks/message.ts';
import { createPost } from '../../../../../server/features/monitoring/webhooks/post.ts';
import { isLinkLocal } from '../../../../../server/platform/outbound-url.ts';
import { createSeal } from '../../../../../server/platform/seal.ts';

const { webhookRetrySeconds } = readConfig({});
const now = new Date('2026-01-01T00:00:00Z');

it('backs off as Standard Webhooks specifies, with up to a fifth of jitter, and then stops', () => {
  const waits = (random: number): number[] => {
    const found: number[] = [];
    for (let tries = 1; ; tries += 1) {
      const next = computeNextAttemptAt(tries, webhookRetrySeconds, now, random);
      if (next === null) return found;
      found.push((next.getTime() - now.getTime()) / 1_000);
    }
  };
  expect(waits(0)).toEqual([5, 300, 1_800, 7_200, 18_000, 36_000, 36_000]);
  expect(waits(1)).toEqual([6, 360, 2_160, 8_640, 21_600, 43_200, 43_200]);
});

it('waits at least as long as the receiver requests, and no longer than the maximum delay', () => {
  const wait = (tries: number, retryAfter: number): number =>
    ((computeNextAttemptAt(tries, webhookRetrySeconds, now, 0, retryAfter)?.getTime() ?? 0) - now.getTime()) /
    1_000;
  expect([wait(1, 120), wait(2, 120), wait(1, 1e9)]).toEqual([120, 300, 36_000]);
  expect(computeNextAttemptAt(8, webhookRetrySeconds, now, 0, 120)).toBeNull();
});

it.each(['', '5,', '5;6', '-1', '1.5', '604801', Array(21).fill('1').join()])(
  'rejects the delays %j',
  (list) => {
    expect(() => readConfig({ SKEP_WEBHOOK_RETRY_SECONDS: list })).toThrow('SKEP_WEBHOOK_RETRY_SECONDS');
  },
);

it('unseals only unmodified data, with the same context and the same key', () => {
  const seal = createSeal(randomBytes(32));
  const sealed = seal.encrypt('whsec_x', 'secret 1');
  expect(sealed).not.toContain('whsec');
  expect(seal.encrypt('whsec_x', 'secret 1')).not.toBe(sealed);
  expect(seal.decrypt(sealed, 'secret 1')).toBe('whsec_x');
  expect(seal.decrypt(sealed, 'secret 2')).toBeNull();
  expect(createSeal(randomBytes(32)).decrypt(sealed, 'secret 1')).toBeNull();
  expect(seal.decrypt('', 'secret 1')).toBeNull();
  const bytes = Buffer.from(sealed, 'base64');
  for (let at = 0; at < bytes.length; at += 1) {
    const changed = Buffer.from(bytes);
    changed[at] = (changed[at] ?? 0) ^ 1;
    expect(seal.decrypt(changed.toString('base64'), 'secret 1')).toBeNull();
  }
});

it.each([
  ['169.254.169.254', true],
  ['169.254.0.1', true],
  ['fe80::1', true],
  ['febf::1', true],
  ['::ffff:169.254.169.254', true],
  ['169.253.0.1', false],
  ['10.0.0.1', false],
  ['fec0::1', false],
  ['receiver.example', false],
])('%s is link-local: %s', (address, is) => {
  expect(isLinkLocal(address)).toBe(is);
});

const of = { kind: 'NODE_DOWN' as const, subjectId: 'n' };
const begin: AlarmTransition = { do: 'begin', ...of, clusterId: 'c', since: now, payload: { to: 'DOWN' } };
const end: AlarmTransition = { do: 'end', ...of, payload: { to: 'READY' } };
const later = (ms: number): Date => new Date(now.getTime() + ms);
const typesOf = (messages: readonly WebhookMessage[]): string[] => messages.map(({ type }) => type);

it('an alarm that ends within the grace period is never sent, however often it recurs', () => {
  const flapped = applyTransitions(new Map(), [begin, end, begin, end], now);
  expect(flapped).toEqual({ after: new Map(), messages: [] });
  const { after, messages } = applyTransitions(new Map(), [begin, begin], now);
  expect(messages).toEqual([]);
  expect(notifyDueConditions(after, later(999), now, 1_000).messages).toEqual([]);
  const notified = notifyDueConditions(after, later(1_000), now, 1_000);
  expect(typesOf(notified.messages)).toEqual(['node.down']);
  expect(notifyDueConditions(notified.after, later(9_000), now, 1_000).messages).toEqual([]);
  const ended = applyTransitions(notified.after, [end, end], later(2_000));
  expect(typesOf(ended.messages)).toEqual(['node.up']);
  expect(ended.messages[0]?.alarm).toEqual(notified.messages[0]?.alarm);
});

it('the grace period restarts with the server: what ended while it was down is not sent', () => {
  const { after } = applyTransitions(new Map(), [begin], now);
  const startedAt = later(60_000);
  expect(notifyDueConditions(after, startedAt, startedAt, 1_000).messages).toEqual([]);
  expect(typesOf(notifyDueConditions(after, later(61_000), startedAt, 1_000).messages)).toEqual([
    'node.down',
  ]);
});

it('an alarm whose subject is gone is dropped if unsent, and withdrawn if sent', () => {
  const drop: AlarmTransition = { do: 'drop', ...of, reason: 'NODE_REMOVED' };
  const { after } = applyTransitions(new Map(), [begin], now);
  expect(applyTransitions(after, [drop], now)).toEqual({ after: new Map(), messages: [] });
  const notified = notifyDueConditions(after, now, now, 0);
  expect(applyTransitions(notified.after, [drop], now).messages).toMatchObject([
    { type: 'alarm.withdrawn', reason: 'NODE_REMOVED' },
  ]);
});

it('honours a receiver’s Retry-After, in seconds or as a date', async () => {
  const retryAfterHeaders = ['30', new Date(Date.now() + 60_000).toUTCString(), 'soon'];
  const server = createServer((_, response) => {
    response.writeHead(503, { 'retry-after': retryAfterHeaders.shift() }).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const post = createPost({ timeoutMs: 5_000, linkLocalAllowed: false });
  const request = async () =>
    (await post(`http://127.0.0.1:${port}/`, {}, '{}', new AbortController().signal)).retryAfterSeconds;
  expect(await request()).toBe(30);
  const byDate = await request();
  expect(byDate).toBeGreaterThan(50);
  expect(byDate).toBeLessThanOrEqual(60);
  expect(await request()).toBeUndefined();
  server.close();
});
