// Measures the time from a write to the engine until a GraphQL subscriber receives it, compared with a reader
// of the engine's event stream.
import { createClient } from 'graphql-ws';
import WebSocket from 'ws';
import { setLabelWithDocker } from '../docker-label.ts';
import type { Measure, Sample } from '../measure.ts';
import { median, startThreeEngines } from '../three-engines.ts';

const timeoutMs = 10_000;

/** Lets callers wait for a named event and returns its arrival time. */
const createArrivalTracker = () => {
  const waiters = new Map<string, (at: number) => void>();
  return {
    notify: (name: string): void => waiters.get(name)?.(performance.now()),
    wait: (name: string): Promise<number> =>
      new Promise((resolve, reject) => {
        const timer = setTimeout(() => reject(new Error(`no event for ${name}`)), timeoutMs);
        waiters.set(name, (at) => {
          clearTimeout(timer);
          waiters.delete(name);
          resolve(at);
        });
      }),
  };
};

export const engineToSubscriber: Measure = {
  rows: [
    {
      id: 'engineToSubscriber',
      what: 'From a write to the engine to a GraphQL subscriber, p50, against a reader of GET /events; 3 real engines',
      unit: 'ms',
      compare: 'ours',
      goal: 100,
    },
  ],
  run: async (context) => {
    const { system, nodes, docker } = await startThreeEngines(context);
    const arrivals = createArrivalTracker();
    const client = await context.manage(
      async () =>
        createClient({
          url: system.server.socketUrl,
          webSocketImpl: WebSocket,
          connectionParams: { authorization: `Bearer ${system.server.adminKey}` },
        }),
      (socketClient) => socketClient.dispose(),
    );
    type NodeEvent = { nodeChanged: { changes: { path: string; new: unknown }[] } };
    client.subscribe<NodeEvent>(
      { query: 'subscription { nodeChanged { cursor changes { path old new } } }' },
      {
        next: ({ data }) => {
          for (const change of data?.nodeChanged.changes ?? [])
            arrivals.notify(`${change.path}=${change.new}`);
        },
        error: (error) => context.log(`the subscription ended: ${String(error)}`),
        complete: () => undefined,
      },
    );
    const stream = await context.manage(
      () => docker.getEvents({ filters: { type: ['node'] } }) as Promise<NodeJS.ReadableStream>,
      (opened) => void (opened as NodeJS.ReadableStream & { destroy(): void }).destroy(),
    );
    stream.on('data', () => arrivals.notify('event'));

    let count = 0;
    const takeSample = async (): Promise<Sample> => {
      count += 1;
      const engineEvent = arrivals.wait('event');
      const subscriptionEvent = arrivals.wait(`labels.bare=${count}`);
      const startedAt = performance.now();
      await setLabelWithDocker(docker, nodes[count % nodes.length] ?? '', 'bare', String(count));
      return { reference: (await engineEvent) - startedAt, ours: (await subscriptionEvent) - startedAt };
    };
    // The first received event proves that the subscription is open.
    for (let attempt = 0; ; attempt += 1) {
      try {
        await takeSample();
        break;
      } catch (error) {
        if (attempt === 2) throw error;
      }
    }
    const samples: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      const roundSamples: Sample[] = [];
      for (let index = 0; index < (context.short ? 2 : 30); index += 1) roundSamples.push(await takeSample());
      samples.push({
        ours: median(roundSamples.map(({ ours }) => ours)),
        reference: median(roundSamples.map(({ reference }) => reference)),
      });
    }
    return { engineToSubscriber: samples };
  },
};
