// The delivery log and the queue for an offline receiver are bounded.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readLog } from '../../../../../lab/processes.ts';
import { blockAuditWrites, queryDatabase } from '../../../../support/database.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

describe('retention of deliveries, on no engines', () => {
  let system: System;
  let perform: Perform;
  let id: string;

  beforeAll(async () => {
    system = await startSystem({
      processes: 'server',
      engines: { kind: 'simulated', version: '28.5' },
      hosts: 0,
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    const input = { name: 'pager', url: 'http://127.0.0.1:9/', alarms: ['AUDIT_UNAVAILABLE'] };
    id = (await perform('createWebhook', input)).payload.webhook.id;
  });
  afterAll(() => system?.stop());

  const day = 24 * 3_600_000;
  const time = (ms: number): string => new Date(ms).toISOString().replace('Z', '+00:00');
  /** Rows as the server writes them: `m0000`, `m0001` … */
  const add = (
    count: number,
    prefix: string,
    state: string,
    at: number,
    nextAt = Date.now() + day / 4,
  ): Promise<unknown> =>
    queryDatabase(
      system.dir,
      `INSERT INTO "WebhookDelivery" ("id", "webhookId", "type", "body", "state", "tries", "attemptsJson", "createdAt", "nextAttemptAt", "endedAt")
       WITH RECURSIVE numbers(n) AS (SELECT 10000 UNION ALL SELECT n + 1 FROM numbers WHERE n < ${9_999 + count})
       SELECT '${prefix}' || substr(CAST(n AS TEXT), 2), '${id}', 'node.down', '{}', '${state}', 1, '[]', ?, ?, ? FROM numbers`,
      time(at),
      state === 'PENDING' ? time(nextAt) : null,
      state === 'PENDING' ? null : time(at),
    );
  const count = async (where: string): Promise<number> =>
    (await queryDatabase(system.dir, `SELECT "id" FROM "WebhookDelivery" WHERE ${where}`)).length;

  it('keeps 30 days, the newest 1,000 per webhook, and all pending ones', async () => {
    await system.server.stop();
    await add(3, 'a-old-', 'SUCCEEDED', Date.now() - 31 * day);
    await add(2, 'b-waits-', 'PENDING', Date.now() - 31 * day);
    await add(1_010, 'c-new-', 'FAILED', Date.now() - 29 * day);
    await system.server.start();
    await until(async () => (await count(`"state" <> 'PENDING'`)) === 1_000, 'the older ones are gone');
    expect(await count(`"id" LIKE 'a-old-%'`)).toBe(0);
    expect(await count(`"id" LIKE 'b-waits-%'`)).toBe(2);
    expect(await count(`"id" < 'c-new-0010' AND "id" LIKE 'c-%'`)).toBe(0);
  });

  it('a delivery that a wrong clock postponed by a year is sent at startup', async () => {
    await system.server.stop();
    await add(1, 'e-clock-', 'PENDING', Date.now(), Date.now() + 365 * day);
    await system.server.start();
    await until(
      async () => (await count(`"id" LIKE 'e-clock-%' AND "attemptsJson" <> '[]'`)) === 1,
      'it was tried',
    );
    expect(await count(`"id" LIKE 'b-waits-%' AND "attemptsJson" = '[]'`)).toBe(2);
  });

  it('one with unreadable attempts is still sent, is logged once, and blocks no other', async () => {
    await system.server.stop();
    const broken = ['not JSON', '{}', '[{"at":"never","durationMs":"SWMTKN-1-in-it"}]'];
    await add(broken.length, 'f-broken-', 'PENDING', Date.now(), Date.now() - 2 * day);
    await add(1, 'g-behind-', 'PENDING', Date.now(), Date.now() - day);
    for (const [row, text] of broken.entries())
      await queryDatabase(
        system.dir,
        'UPDATE "WebhookDelivery" SET "attemptsJson" = ? WHERE "id" = ?',
        ...[text, `f-broken-000${row}`],
      );
    await system.server.start();
    await until(
      async () => (await count(`"id" LIKE 'g-behind-%' AND "attemptsJson" <> '[]'`)) === 1,
      'what is behind them was tried',
    );
    await until(
      async () => (await count(`"id" LIKE 'f-broken-%' AND "tries" = 2`)) === broken.length,
      'each was tried, and that is written',
    );
    const { webhook } = await system.graphql(
      'query($id: ID!) { webhook(id: $id) { deliveries(first: 100, state: [PENDING]) { edges { node { id attempts { error } } } } } }',
      { id },
    );
    const deliveries = webhook.deliveries.edges.filter(({ node }: any) => node.id.startsWith('f-broken-'));
    expect(deliveries.map(({ node }: any) => node.attempts)).toEqual(
      broken.map(() => [{ error: 'REFUSED' }]),
    );
    const lines = readLog(system.server.logPath)
      .split('\n')
      .filter((line) => line.includes('before cannot be read'));
    expect(lines.map((line) => JSON.parse(line).delivery).sort()).toEqual(
      broken.map((_, row) => `f-broken-000${row}`),
    );
    expect(lines.join()).not.toContain('in-it');
  });

  it('while 5,000 are pending, further ones are abandoned at once', async () => {
    await system.server.stop();
    await add(5_000, 'd-waits-', 'PENDING', Date.now());
    await system.server.start();
    const recordAgain = await blockAuditWrites(system.dir);
    try {
      const refused = await perform.error('createApiKey', { name: 'x', role: 'VIEWER' });
      expect(refused).toMatchObject({ code: 'AUDIT_UNAVAILABLE' });
    } finally {
      await recordAgain();
    }
    const of = `"type" = 'audit.unavailable'`;
    await until(async () => (await count(of)) === 1, 'it is in the log');
    expect(await count(`${of} AND "state" = 'FAILED' AND "tries" = 0 AND "endedAt" IS NOT NULL`)).toBe(1);
  });
});
