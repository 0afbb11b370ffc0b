// How deliveries are sent on errors and in races.
import { expect, it } from 'vitest';
import {
  createWebhookSender,
  type WebhookSender,
} from '../../../../../server/features/monitoring/webhooks/deliver.ts';
import type { Post } from '../../../../../server/features/monitoring/webhooks/post.ts';
import { generateWebhookSecret } from '../../../../../server/features/monitoring/webhooks/webhook.ts';
import { createLog } from '../../../../../server/platform/log.ts';
import { createClock } from '../../../../../shared/clock.ts';
import { until } from '../../../../support/until.ts';

const delivery = { id: 'msg_1', webhookId: 'w', clusterId: null, body: '{}', tries: 0, attempts: [] };

/** Sends to one webhook. @param due what the database says is due. @param changes what was written of deliveries. */
const startDeliver = (due: () => Promise<object[]>, post: Post, changes: object[]): WebhookSender => {
  const webhook = {
    id: 'w',
    url: 'https://x',
    secrets: [{ text: generateWebhookSecret(), until: null }],
    changes: [],
    disabled: null,
    clusters: null,
  };
  return createWebhookSender({
    sendToChannel: () => Promise.reject(new Error('there is no channel')),
    webhooks: {
      list: () => [webhook],
      find: () => webhook,
      onChange: () => undefined,
      change: async (_: string, change: (of: object) => unknown, also: (...args: unknown[]) => unknown) => {
        change({ ...webhook, failingSince: null });
        await also(null, null, webhook);
      },
    } as never,
    deliveries: {
      prune: async () => undefined,
      listDue: due,
      getNextDueAt: async () => null,
      change: (_: unknown, id: string, changed: object) => changes.push({ id, ...changed }),
    } as never,
    post,
    audit: {} as never,
    retrySeconds: [5],
    disableAfterMs: 1_000,
    clock: createClock(),
    log: createLog({ level: 'silent' }),
  });
};

it('one that fails unexpectedly is tried once, and postponed', async () => {
  let tried = 0;
  let looks = 0;
  const changes: object[] = [];
  const due = async (): Promise<object[]> => {
    looks += 1;
    return changes.length > 0 ? [] : [delivery];
  };
  const post = async (): Promise<never> => {
    tried += 1;
    throw new TypeError('unforeseen');
  };
  const deliver = startDeliver(due, post, changes);
  await until(() => changes.length > 0 && looks > 1, 'it is on record, and was looked for again', 3_000);
  await deliver.stop();
  expect(tried).toBe(1);
  expect(changes).toMatchObject([
    { id: 'msg_1', state: 'PENDING', tries: 1, attempts: [{ error: 'BROKEN' }] },
  ]);
});

it('one that finishes while the due list is being read is not sent again', async () => {
  let posted = 0;
  let looks = 0;
  const changes: object[] = [];
  const due = async (): Promise<object[]> => {
    looks += 1;
    const found = changes.length > 0 ? [] : [delivery];
    if (looks === 2) await until(() => changes.length > 0, 'it has ended', 3_000);
    return found;
  };
  const post: Post = async () => {
    posted += 1;
    await until(() => looks > 1, 'the list is being read', 3_000);
    return { durationMs: 1, status: 204, error: null, retryAfterSeconds: 0 };
  };
  const deliver = startDeliver(due, post, changes);
  await until(() => posted > 0, 'it is on its way', 3_000);
  deliver.wake();
  await until(() => looks > 2, 'it was looked for again', 3_000);
  await deliver.stop();
  expect(posted).toBe(1);
  expect(changes).toMatchObject([{ id: 'msg_1', state: 'SUCCEEDED' }]);
});
