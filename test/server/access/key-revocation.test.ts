// When a key is revoked or expires, its sockets and streams close within a second and with the right code,
// however far in the future the expiry is.
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import WebSocket from 'ws';
import { createApiKeys } from '../../../server/access/api-keys.ts';
import { createEvents } from '../../../server/platform/events/events.ts';
import { createClock } from '../../../shared/clock.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { startIdleStopwatch } from '../../support/idle-time.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { subscribeSse } from '../../support/sse.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { createTemporaryDatabase } from '../platform/temporary-database.ts';

describe(`open connections of a key that ends (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  const document = 'subscription { auditRecorded { cursor } }';

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1, syncClocks: false });
    perform = createPerform(system.server.url, system.server.adminKey);
  });
  afterAll(() => system?.stop());

  /** An idle socket, one with a subscription, and a stream. */
  const open = async (key: string) => {
    const closed: { code: number; at: number }[] = [];
    let connected = 0;
    const sockets = [false, true].map((subscribes) => {
      const client = createClient({
        url: system.server.socketUrl,
        webSocketImpl: WebSocket,
        connectionParams: { authorization: `Bearer ${key}` },
        lazy: false,
        retryAttempts: 0,
        onNonLazyError: () => undefined,
        on: {
          connected: () => {
            connected += 1;
          },
          closed: (event) => closed.push({ code: (event as { code: number }).code, at: Date.now() }),
        },
      });
      if (subscribes)
        client.subscribe(
          { query: document },
          { next: () => undefined, error: () => undefined, complete: () => undefined },
        );
      return client;
    });
    const stream = subscribeSse(system.server.url, key, document);
    await until(() => connected === 2 && stream.isOpen(), 'all are connected');
    return {
      closed,
      stream,
      stop: async () => {
        stream.stop();
        await Promise.all(sockets.map((client) => client.dispose()));
      },
    };
  };
  /** @param idleMs started when the key ended. */
  const expectEnded = async (
    { closed, stream, stop }: Awaited<ReturnType<typeof open>>,
    idleMs: () => number,
  ) => {
    await until(() => closed.length === 2 && stream.ended(), 'all have ended');
    expect(closed.map(({ code }) => code)).toEqual([4403, 4403]);
    expect(idleMs()).toBeLessThan(1_000);
    expect(stream.errors).toMatchObject([{ extensions: { code: 'UNAUTHENTICATED' } }]);
    await stop();
  };

  it('revoked: closed within a second', async () => {
    const { payload } = await perform('createApiKey', { name: 'revoked', role: 'VIEWER' });
    const all = await open(payload.key);
    const idleMs = startIdleStopwatch();
    expect(await perform('revokeApiKey', { id: payload.apiKey.id })).toMatchObject({ state: 'SUCCEEDED' });
    await expectEnded(all, idleMs);
  });

  it('expired: closed within a second, and not before', async () => {
    const lifetimeMs = 2_000;
    const { ends, all } = await system.withFrozenClock(async () => {
      const ends = Date.now() + lifetimeMs;
      const { payload } = await perform('createApiKey', {
        name: 'expired',
        role: 'VIEWER',
        expiresAt: new Date(ends).toISOString(),
      });
      const all = await open(payload.key);
      return { ends, all };
    });
    // The server set its timers by the frozen time, so they are late by as long as connecting took.
    const due = Date.now() + lifetimeMs;
    await until(() => Date.now() >= due, 'the key has expired');
    await expectEnded(all, startIdleStopwatch());
    for (const { at } of all.closed) expect(at).toBeGreaterThanOrEqual(ends);
  });
});

it('an expiry beyond the maximum timer delay is also detected', async () => {
  const { db } = await createTemporaryDatabase();
  let now = new Date('2030-01-01T00:00:00Z').getTime();
  const clock = { ...createClock(), now: () => new Date(now) };
  const events = await createEvents({ db, clock, generation: 'g' });
  const keys = await createApiKeys({ db, events, clock });
  const dayMs = 86_400_000;
  await keys.create('aaaaaaaa', {
    name: 'long',
    grants: [{ role: 'viewer', permissions: [], clusters: null, stacks: null }],
    expiresAt: new Date(now + 60 * dayMs),
    createdById: null,
  });
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  try {
    let ended = false;
    keys.onEnd('aaaaaaaa', () => {
      ended = true;
    });
    for (let day = 1; day <= 61; day += 1) {
      now += dayMs;
      vi.advanceTimersByTime(dayMs);
      expect(ended, `on day ${day}`).toBe(day >= 60);
    }
  } finally {
    vi.useRealTimers();
  }
});
