// Measures sending one event to many subscribers over graphql-ws, compared with sending the same bytes with
// plain ws. Skep's event is caused by a mutation, so the cost of the same mutation without subscribers is
// subtracted.
import { createRequester, type GraphQLRequester } from '../../lab/client.ts';
import { measureCpuMs } from '../cpu.ts';
import type { Measure, MeasureContext } from '../measure.ts';
import { startPeer } from '../peer.ts';
import { runAlternating } from '../rounds.ts';
import { startBenchServer } from '../server.ts';
import { startSubscribers } from '../subscriber-group.ts';

const query =
  'subscription($filter: AuditFilter) { auditRecorded(filter: $filter) { cursor record { seq at phase action outcome actor { kind id name } reason operationId hash } } }';
const createKeyMutation =
  'mutation($input: CreateApiKeyInput!) { createApiKey(input: $input) { key apiKey { id } } }';
/** The changes of a round are made sequentially. */
const changesPerRound = 20;

type CostSampler = () => Promise<number>;

/**
 * Returns a function that measures µs of CPU per subscriber and change, for a server that notifies its
 * subscribers when `publish` is called.
 */
const createCostSampler =
  (
    pid: number,
    subscribers: number,
    waitForFrames: (frames: number, work: () => Promise<void>) => Promise<string>,
    publish: () => Promise<void>,
  ): CostSampler =>
  async () => {
    const ms = await measureCpuMs(pid, async () => {
      for (let change = 0; change < changesPerRound; change += 1) await waitForFrames(subscribers, publish);
    });
    return (ms * 1_000) / (changesPerRound * subscribers);
  };

const startSkepSide = async (
  context: MeasureContext,
  subscribers: number,
): Promise<{ cost: CostSampler; sample: string }> => {
  const server = await startBenchServer(context, {
    nodes: 1,
    env: { SKEP_SOCKETS: '20000', SKEP_SOCKETS_PER_ADDRESS: '20000' },
  });
  const keys = [];
  for (const name of ['watched', 'unwatched']) {
    const input = { name, role: 'ADMIN' };
    keys.push((await server.request(createKeyMutation, { input })).createApiKey);
  }
  const [watched, unwatched] = keys.map(({ apiKey, key }) => ({
    id: apiKey.id,
    request: createRequester(() => server.url, key),
  }));
  if (!watched || !unwatched) throw new Error('no keys');
  const { waitForFrames } = await startSubscribers(context, {
    url: server.socketUrl,
    count: subscribers,
    graphql: {
      key: server.adminKey,
      query,
      variables: { filter: { actor: watched.id, phase: ['OUTCOME'] } },
    },
  });
  /**
   * This mutation is refused but audited, so it produces an audit record without the cost of an engine call.
   */
  const triggerAuditRecord = async (request: GraphQLRequester): Promise<void> =>
    void (await request('mutation { cancelOperation(input: { id: "none", reason: "fan-out" }) { state } }'));
  await triggerAuditRecord(unwatched.request);
  const sample = await waitForFrames(subscribers, () => triggerAuditRecord(watched.request));
  const measureWatched = createCostSampler(server.pid, subscribers, waitForFrames, () =>
    triggerAuditRecord(watched.request),
  );
  const measureUnwatched = createCostSampler(
    server.pid,
    subscribers,
    async (_, work) => {
      await work();
      return '';
    },
    () => triggerAuditRecord(unwatched.request),
  );
  return {
    sample,
    cost: async () => {
      const [total, baseline] = [await measureWatched(), await measureUnwatched()];
      context.log(`${total.toFixed(2)} µs, of which ${baseline.toFixed(2)} without subscribers`);
      return total - baseline;
    },
  };
};

const startPeerSide = async (
  context: MeasureContext,
  input: unknown,
  subscribers: number,
): Promise<CostSampler> => {
  const { pid, port } = await startPeer(context, 'broadcast', input);
  const url = `ws://127.0.0.1:${port}/graphql`;
  const { waitForFrames } = await startSubscribers(context, { url, count: subscribers, graphql: null });
  const publish = async (): Promise<void> =>
    void (await (await fetch(`http://127.0.0.1:${port}/`, { method: 'POST' })).text());
  await waitForFrames(subscribers, publish);
  return createCostSampler(pid, subscribers, waitForFrames, publish);
};

export const fanOut: Measure = {
  rows: [
    {
      id: 'fanOut1000',
      what: 'One event to 1,000 subscribers of one document, against ws.send of the same bytes',
      unit: 'µs CPU/subscriber',
      compare: 'ratio',
      goal: 2,
    },
  ],
  run: async (context) => {
    const subscribers = context.short ? 20 : 1_000;
    const { cost: ours, sample } = await startSkepSide(context, subscribers);
    const reference = await startPeerSide(context, { text: sample }, subscribers);
    // Both sides warm up with one round, so that the JIT compiler favours neither.
    if (!context.short) await runAlternating(1, { ours, reference });
    return { fanOut1000: await runAlternating(context.rounds, { ours, reference }, 1) };
  },
};
