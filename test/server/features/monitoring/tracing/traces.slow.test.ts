// Traces as a collector receives them, from a caller's request to an agent's engine calls.
import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { type OtlpReceiver, type ReceivedSpan, startOtlpReceiver } from '../../../../support/otlp.ts';
import { buildMutationDocument, createPerform, type Perform } from '../../../../support/perform.ts';
import { readSnippets } from '../../../../support/snippets.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { connect, subscribe } from '../../../../support/ws-subscriber.ts';

const secretValue = 'canary-in-a-trace';
const reason = 'a reason that no trace tells';

describe(`traces (${enginesLabel})`, () => {
  let receiver: OtlpReceiver;
  let system: System;
  let perform: Perform;
  let cluster: string;

  beforeAll(async () => {
    receiver = await startOtlpReceiver();
    system = await startSystem({
      processes: 'server',
      engines,
      hosts: 3,
      env: {
        OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
        OTEL_EXPORTER_OTLP_HEADERS: 'x-canary=for-the-collector',
        OTEL_BSP_SCHEDULE_DELAY: '50',
      },
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
  });
  afterAll(async () => {
    await system?.stop();
    await receiver?.stop();
  });

  const last = (): string => system.members.at(-1)?.host.hostname ?? '';
  const send = (mutation: string, input: object, headers: Record<string, string> = {}) =>
    fetch(system.server.url, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        authorization: `Bearer ${system.server.adminKey}`,
        ...headers,
      },
      body: JSON.stringify({ query: buildMutationDocument(mutation), variables: { input } }),
    }).then(async (response) => ((await response.json()) as any).data[mutation]);
  /** A caller's trace, and the span of the caller. */
  const begin = (flags = '01') => {
    const [traceId, spanId] = [randomBytes(16).toString('hex'), randomBytes(8).toString('hex')];
    return { traceId, spanId, traceparent: `00-${traceId}-${spanId}-${flags}` };
  };
  /** All spans of a trace, once that of the request has come, which ends last. */
  const spansOf = async (traceId: string, parent: string): Promise<readonly ReceivedSpan[]> => {
    await until(
      () => receiver.spans.some((span) => span.traceId === traceId && span.parentSpanId === parent),
      `the request of trace ${traceId} has come`,
    );
    return receiver.spans.filter((span) => span.traceId === traceId);
  };

  it('a promotion nests request, operation, command and engine call', async () => {
    const { traceId, spanId, traceparent } = begin();
    const input = { cluster, nodes: [last()], reason, waitSeconds: 120 };
    const operation = await send('promoteNodes', input, { traceparent });
    expect(operation.state).toBe('SUCCEEDED');
    const spans = await spansOf(traceId, spanId);
    const below = (parent: ReceivedSpan | undefined) =>
      spans.filter(({ parentSpanId }) => parentSpanId === parent?.spanId);
    const named = (list: readonly ReceivedSpan[], name: string): ReceivedSpan => {
      const found = list.find((span) => span.name === name);
      if (!found) throw new Error(`no ${name} in ${list.map((span) => span.name).join(', ')}`);
      return found;
    };

    const request = spans.find(({ parentSpanId }) => parentSpanId === spanId);
    expect(request).toMatchObject({
      name: 'mutation promoteNodes',
      service: 'skep-server',
      kind: 2,
      failed: null,
    });
    const acting = named(below(request), 'promoteNodes');
    expect(acting.attributes).toEqual({
      'skep.operation': operation.id,
      'skep.cluster': cluster,
      'skep.operation.state': 'SUCCEEDED',
    });
    expect(named(below(named(below(acting), 'judge')), 'command ReadCluster').service).toBe('skep-server');
    const target = named(below(acting), 'target NODE');
    const step = named(below(target), 'step update');
    expect(step.attributes).toEqual({ 'skep.target': operation.targets[0].id });
    named(below(target), 'step observe');
    const command = named(below(step), 'command UpdateNode');
    const manager = system.members[0]?.hostId;
    expect(command).toMatchObject({
      kind: 3,
      attributes: { 'skep.host': manager, 'skep.command.kind': 'UpdateNode', 'skep.command.outcome': 'DONE' },
    });
    const calls = below(command).sort((a, b) => a.start - b.start);
    expect(calls.map(({ name }) => name)).toEqual([
      'GET /nodes/{id}',
      'POST /nodes/{id}/update',
      'GET /nodes/{id}',
    ]);
    expect(readSnippets('docs/server/monitoring.md').find(({ language }) => language === 'text')?.text).toBe(
      [request, acting, target, step, command, calls[1]]
        .map((span, depth) => `${'  '.repeat(depth)}${span?.name}\n`)
        .join(''),
    );
    for (const call of calls) {
      expect(call).toMatchObject({
        service: 'skep-agent',
        kind: 3,
        failed: null,
        attributes: { 'skep.host': manager, 'http.response.status_code': 200 },
      });
      expect(call.end).toBeGreaterThan(call.start);
    }
    // Each span lies within the one above it: also those of the agent, whose clock is its own.
    for (const span of spans)
      for (const child of below(span)) {
        expect(child.start, `${child.name} in ${span.name}`).toBeGreaterThanOrEqual(span.start - 0.01);
        expect(child.end, `${child.name} in ${span.name}`).toBeLessThanOrEqual(span.end + 0.01);
      }
    // Nothing stands beside the tree.
    const known = new Set([spanId, ...spans.map((span) => span.spanId)]);
    expect(spans.filter(({ parentSpanId }) => !known.has(parentSpanId))).toEqual([]);
    expect(receiver.headers()).toMatchObject({ 'x-canary': 'for-the-collector' });
  });

  it('refusals and failures carry their code', async () => {
    const { traceId, spanId, traceparent } = begin();
    const manager = system.members[0]?.host.hostname;
    const refused = await send('removeNodes', { cluster, nodes: [manager] }, { traceparent });
    expect(refused.state).toBe('REFUSED');
    const spans = await spansOf(traceId, spanId);
    expect(refused.failure.code).toBe('NODE_IS_MANAGER');
    for (const name of ['judge', 'removeNodes'])
      expect(spans.find((span) => span.name === name)).toMatchObject({
        failed: refused.failure.code,
        attributes: { 'error.type': refused.failure.code },
      });
    const taken = begin();
    const gone = await send(
      'setNodeAvailability',
      { cluster, nodes: ['nosuch'], availability: 'DRAIN' },
      taken,
    );
    expect(gone.failure.code).toBe('NOT_FOUND');
    const [request, ...others] = await spansOf(taken.traceId, taken.spanId);
    expect({ name: request?.name, others }).toEqual({ name: 'mutation setNodeAvailability', others: [] });
  });

  it('a caller that does not sample is not traced, and an invalid trace header starts a new trace', async () => {
    const silent = begin('00');
    await send('renameHost', { id: system.members[0]?.hostId, name: 'silent' }, silent);
    const before = receiver.spans.length;
    for (const traceparent of ['nonsense', `00-${'0'.repeat(32)}-${'1'.repeat(16)}-01`, 'ff-1-1-01'])
      await send('renameHost', { id: system.members[0]?.hostId, name: 'reported' }, { traceparent });
    await until(
      () => receiver.spans.slice(before).filter(({ name }) => name === 'mutation renameHost').length === 3,
      'the others have come',
    );
    for (const span of receiver.spans.slice(before).filter(({ name }) => name === 'mutation renameHost'))
      expect(span.parentSpanId).toBe('');
    expect(receiver.spans.filter(({ traceId }) => traceId === silent.traceId)).toEqual([]);
  });

  it('unauthenticated callers and refused documents write into no trace', async () => {
    const [stranger, refused, after] = [begin(), begin(), begin()];
    const request = async (query: string, key: string, { traceparent }: { traceparent: string }) => {
      const headers = {
        'content-type': 'application/json',
        authorization: `Bearer ${key}`,
        traceparent,
      };
      const body = JSON.stringify({ query });
      await (await fetch(system.server.url, { method: 'POST', headers, body })).text();
    };
    await request('{ viewer { name } }', 'nosuch', stranger);
    await request('{ nosuch }', system.server.adminKey, refused);
    await request('{ viewer { name } }', system.server.adminKey, after);
    expect(await spansOf(after.traceId, after.spanId)).toMatchObject([{ name: 'query viewer' }]);
    for (const { traceId } of [stranger, refused])
      expect(receiver.spans.filter((span) => span.traceId === traceId)).toEqual([]);
  });

  it('over a socket a query has its own trace; subscriptions and watchers have none', async () => {
    const client = connect(system.server.socketUrl, system.server.adminKey);
    const subscriber = subscribe(client, 'subscription { hostChanged { cursor } }');
    const queryResult = subscribe(client, '{ viewer { name } }');
    await until(() => queryResult.received.length === 1, 'it is answered');
    await perform('renameHost', { id: system.members[0]?.hostId, name: 'heard' });
    await until(() => subscriber.received.length === 1, 'the subscriber has heard');
    subscriber.stop();
    await until(() => receiver.spans.some(({ name }) => name === 'query viewer'), 'the query has come');
    await client.dispose();
    expect(receiver.spans.filter(({ name }) => name.startsWith('subscription'))).toEqual([]);
    const roots = receiver.spans.filter(({ parentSpanId }) => parentSpanId === '');
    expect(roots.filter(({ name }) => !/^(query|mutation) \w+$/.test(name))).toEqual([]);
  });

  it('contain nothing from the URL of a GET but the name of its field', async () => {
    const { traceId, spanId, traceparent } = begin();
    const search = new URLSearchParams({ query: `{ __typename node(ref: "${secretValue}") { id } }` });
    const headers = { authorization: `Bearer ${system.server.adminKey}`, traceparent };
    await (await fetch(`${system.server.url}?${search}`, { headers })).text();
    expect((await spansOf(traceId, spanId)).map(({ name }) => name)).toEqual(['query node']);
    expect(receiver.text()).not.toContain(secretValue);
  });

  it('contain no argument, reason or secret', async () => {
    const value = Buffer.from(secretValue).toString('base64');
    const { traceId, spanId, traceparent } = begin();
    const created = await send(
      'createSecret',
      { cluster, name: 'named-in-a-trace', value, reason },
      { traceparent },
    );
    expect(created.state).toBe('SUCCEEDED');
    const spans = await spansOf(traceId, spanId);
    expect(spans.map(({ name }) => name)).toContain('POST /secrets/create');
    await perform('revealJoinToken', { cluster, role: 'WORKER', reason });
    await until(
      () => receiver.spans.some(({ name }) => name === 'mutation revealJoinToken'),
      'the reveal has come',
    );
    const { text } = receiver;
    for (const secret of [
      secretValue,
      value,
      'SWMTKN',
      'skep_key_',
      system.server.adminKey,
      reason,
      'named-in-a-trace',
    ])
      expect(text()).not.toContain(secret);
  });
});
