// Subscribers that resume from their cursor after any failure. Each must receive the whole event table, once
// and in order.
import { setTimeout as delay } from 'node:timers/promises';
import { createClient } from 'graphql-ws';
import WebSocket from 'ws';
import { subscribe } from '../../support/ws-subscriber.ts';
import type { Arena } from './arena.ts';
import type { StoredState } from './database.ts';

export type Subscribers = {
  /**
   * Waits until they have caught up, then reports events that they missed, received twice or received out of
   * order (promise 6).
   */
  check(read: () => StoredState): Promise<string[]>;
  stop(): Promise<void>;
};

const topics = {
  NODE: 'nodeChanged',
  OPERATION: 'operationChanged',
  AUDIT: 'auditRecorded',
  HOST: 'hostChanged',
};
const parseCursorSeq = (cursor: string): number =>
  Number(Buffer.from(cursor, 'base64url').toString().split(':').at(-1));

export const createSubscribers = async (arena: Arena): Promise<Subscribers> => {
  const { system, appendHistory } = arena;
  const firstCursor: string = (await system.graphql('{ eventCursor }')).eventCursor;
  let running = true;
  const receivedByTopic = new Map<string, number[]>();

  const follow = async (topic: string, field: string): Promise<void> => {
    const received: number[] = [];
    receivedByTopic.set(topic, received);
    let cursor = firstCursor;
    while (running) {
      const client = createClient({
        url: system.server.socketUrl,
        webSocketImpl: WebSocket,
        connectionParams: { authorization: `Bearer ${system.server.adminKey}` },
        retryAttempts: 0,
      });
      const subscriber = subscribe(
        client,
        `subscription($after: String) { ${field}(after: $after) { cursor } }`,
        {
          after: cursor,
        },
      );
      let consumed = 0;
      while (running && subscriber.errors.length === 0) {
        for (const item of subscriber.received.slice(consumed)) {
          cursor = item.cursor;
          received.push(parseCursorSeq(cursor));
        }
        consumed = subscriber.received.length;
        await delay(100);
      }
      // Events that arrived after the last poll are requested again, from the previous cursor.
      for (const error of subscriber.errors)
        if (/CURSOR/.test(JSON.stringify(error))) {
          arena.violations.push(`${field} was refused its own cursor: ${JSON.stringify(error)}`);
          running = false;
        }
      appendHistory('subscribers', {
        field,
        after: parseCursorSeq(cursor),
        errors: subscriber.errors.map(String),
      });
      subscriber.stop();
      await client.dispose();
      await delay(200);
    }
  };
  const following = Object.entries(topics).map(([topic, field]) => follow(topic, field));

  return {
    check: async (read) => {
      const from = parseCursorSeq(firstCursor);
      const stored = read();
      const faults: string[] = [];
      for (const topic of Object.keys(topics)) {
        const table = stored.events(topic).filter((seq) => seq > from);
        const received = receivedByTopic.get(topic) ?? [];
        const deadline = performance.now() + 20_000;
        while ((received.at(-1) ?? from) < (table.at(-1) ?? from) && performance.now() < deadline)
          await delay(100);
        const compared = received.filter((seq) => seq <= (table.at(-1) ?? from));
        const mismatchIndex = table.findIndex((seq, index) => compared[index] !== seq);
        if (mismatchIndex >= 0 || compared.length !== table.length)
          faults.push(
            `a subscriber of ${topic} heard ${compared.length} of ${table.length} events; the first that differs is ${compared[mismatchIndex]} for ${table[mismatchIndex]}`,
          );
      }
      return faults;
    },
    stop: async () => {
      running = false;
      await Promise.all(following);
    },
  };
};
