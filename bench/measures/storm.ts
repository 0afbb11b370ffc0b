// Measures a reconnect storm: 1,000 agents lose their connections and all reconnect at once, without the
// jitter that real agents add.
import { setTimeout as delay } from 'node:timers/promises';
import { postGraphQL } from '../../lab/client.ts';
import { sendFleetCommand, startFleetServer } from '../fleet-server.ts';
import type { Measure, Sample } from '../measure.ts';
import { type Peer, startPeer } from '../peer.ts';
import { runAlternating } from '../rounds.ts';

const query = '{ hosts(first: 50) { totalCount edges { node { id name status } } } }';
/** The pause between a caller's queries, which allows a few hundred queries during the storm. */
const pauseMs = 5;

/** Returns the 99th percentile. */
const p99 = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[Math.floor((values.length - 1) * 0.99)] ?? 0;

/** @returns the time until the last agent is attached, in ms. */
const reconnectFleet = async (fleet: Peer): Promise<number> => {
  await sendFleetCommand(fleet, 'cut');
  return (await sendFleetCommand<{ attachedMs: number }>(fleet, 'dial')).attachedMs;
};

const createRow = (id: string, what: string, goal: number) =>
  ({ id, what, unit: 'ms', compare: 'ours', goal }) as const;

export const storm: Measure = {
  rows: [
    createRow(
      'storm1000',
      '1,000 agents reconnect at once; reference: a bare ws server that verifies their signatures',
      3_000,
    ),
    createRow('stormQueries', 'A page of 50 hosts while 1,000 agents reconnect, p99', 200),
  ],
  run: async (context) => {
    const count = context.short ? 50 : 1_000;
    const { server, fleet, hosts } = await startFleetServer(context, count);
    const referenceServer = await startPeer(context, 'bare-proofs', { hosts });
    const url = `ws://127.0.0.1:${referenceServer.port}/agent`;
    const referenceFleet = await startPeer(context, 'fleet', { url, hosts });
    const querySamples: Sample[] = [];
    const ours = async (): Promise<number> => {
      let isOver = false;
      /**
       * Repeats the request until the storm is over.
       * @returns the duration of each request.
       */
      const pollUntilOver = async (request: () => Promise<unknown>): Promise<number[]> => {
        const durationsMs: number[] = [];
        await request();
        while (!isOver) {
          const startedAt = performance.now();
          await request();
          durationsMs.push(performance.now() - startedAt);
          await delay(pauseMs);
        }
        return durationsMs;
      };
      const polling = pollUntilOver(() => postGraphQL(server.url, server.adminKey, query));
      const attachedMs = await reconnectFleet(fleet);
      isOver = true;
      querySamples.push({ ours: p99(await polling), reference: 0 });
      if (!context.short) await delay(1_000);
      return attachedMs;
    };
    const reference = async (): Promise<number> => {
      const attachedMs = await reconnectFleet(referenceFleet);
      if (!context.short) await delay(1_000);
      return attachedMs;
    };
    // Warm up the JIT compiler.
    const warmUpRounds = context.short ? 1 : 3;
    await runAlternating(warmUpRounds, { ours, reference });
    const storm1000 = await runAlternating(context.rounds, { ours, reference });
    return { storm1000, stormQueries: querySamples.slice(warmUpRounds) };
  },
};
