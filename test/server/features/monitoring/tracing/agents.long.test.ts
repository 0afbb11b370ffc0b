// Agents of another version, broken ones, and a server that does not trace. The engine and its agent are
// fakes.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { FakeAgent } from '../../../../support/fake-agent.ts';
import {
  adoptFakeSwarm,
  attachManager,
  clusterId,
  createCommandReader,
  createFakeSwarm,
  managerId,
} from '../../../../support/fake-swarm.ts';
import { type OtlpReceiver, startOtlpReceiver } from '../../../../support/otlp.ts';
import { type SecureApp, startSecureApp } from '../../../../support/secure-app.ts';
import { until } from '../../../../support/until.ts';

let folder: string;
let server: SecureApp;
let receiver: OtlpReceiver;
let agent: FakeAgent;
let swarm: ReturnType<typeof createFakeSwarm>;
let commands: ReturnType<typeof createCommandReader>;
/** Whether commands asked for the calls of the engine. */
let traceFlags: Set<boolean | undefined>;

/** @param more beside the result, as an agent sends it. */
const complete = (command: string, result: unknown, more: object = {}) =>
  agent.request('complete', { command, outcome: 'DONE', result, ...more });
const answerReads = async (): Promise<void> => {
  for (const { id } of commands()) await complete(id, swarm.list());
};

const start = async (env: Record<string, string>): Promise<void> => {
  folder = mkdtempSync(join(tmpdir(), 'skep-traced-'));
  server = await startSecureApp(folder, {
    SKEP_TLS: 'self-signed',
    SKEP_WATCH_INTERVAL_MS: '60000',
    ...env,
  });
  swarm = createFakeSwarm();
  agent = await attachManager(server, managerId, 'engine-1');
  const taken = createCommandReader(agent);
  traceFlags = new Set();
  commands = () => {
    const fresh = taken();
    for (const { trace } of fresh) traceFlags.add(trace);
    return fresh;
  };
  await adoptFakeSwarm(server, answerReads);
};

/** Sets a label; the agent answers the write with `more` beside the result. */
const setLabel = async (more: object): Promise<void> => {
  const response = server.graphql(
    `mutation { updateNodeLabels(input: { cluster: "${clusterId}", nodes: ["node1"], set: [{ key: "value", value: "1" }] }) { state } }`,
  );
  const effect = await until(async () => {
    for (const { id, kind } of commands()) {
      if (kind !== 'ReadCluster') return id;
      await complete(id, swarm.list());
    }
    return null;
  }, 'the write is sent');
  swarm.write('node1');
  await complete(effect, { changed: true, version: 10, attempts: 1 }, { seen: swarm.node('node1'), ...more });
  expect((await response).updateNodeLabels.state).toBe('SUCCEEDED');
};

beforeEach(async () => {
  vi.stubEnv('OTEL_BSP_SCHEDULE_DELAY', '50');
  receiver = await startOtlpReceiver();
});
afterEach(async () => {
  agent.socket.terminate();
  await server.app.close();
  await receiver.stop();
  rmSync(folder, { recursive: true });
  vi.unstubAllEnvs();
});

const command = () =>
  until(() => receiver.spans.find(({ name }) => name === 'command UpdateNode'), 'the command has come');

describe('a server that traces', () => {
  it('announces that when an agent connects; an agent that reports no calls has a command without any', async () => {
    await start({ OTEL_EXPORTER_OTLP_ENDPOINT: `${receiver.url}/` });
    expect(agent.welcome.traces).toBe(true);
    await setLabel({});
    const { spanId, attributes } = await command();
    expect(attributes['skep.command.outcome']).toBe('DONE');
    expect(receiver.spans.filter(({ parentSpanId }) => parentSpanId === spanId)).toEqual([]);
    expect(receiver.spans.filter(({ service }) => service === 'skep-agent')).toEqual([]);
  });

  it('accepts only engine calls from an agent’s report, and nests them within the command', async () => {
    await start({ OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url });
    const call = (path: string, more: object = {}) => ({
      method: 'GET',
      path,
      status: 200,
      offsetMs: 0,
      durationMs: 1,
      ...more,
    });
    await setLabel({
      engine: {
        tookMs: 1e9,
        calls: [
          call('/nodes/{id}', { offsetMs: 1e9, durationMs: 1e9 }),
          call('/swarm', { status: null }),
          call('/nodes/SWMTKN-1-canary'),
          call('/nodes?filters=canary'),
          call('/swarm', { method: 'canary' }),
          call('/swarm', { offsetMs: -1 }),
          call(`/${'canary'.repeat(10_000)}`),
          call('/canary', { status: 123_456 }),
          ...Array.from({ length: 1_000 }, () => call('/info')),
        ],
      },
    });
    expect(traceFlags).toContain(true);
    const { spanId, start: from, end: to } = await command();
    const calls = receiver.spans.filter(({ parentSpanId }) => parentSpanId === spanId);
    expect(calls.length).toBeLessThanOrEqual(100);
    expect(calls.find(({ name }) => name === 'GET /swarm')).toMatchObject({ failed: 'no answer' });
    expect(new Set(calls.map(({ name }) => name))).toEqual(
      new Set(['GET /nodes/{id}', 'GET /swarm', 'GET /info']),
    );
    for (const { start: began, end: ended } of calls) {
      expect(began).toBeGreaterThanOrEqual(from - 0.01);
      expect(ended).toBeLessThanOrEqual(to + 0.01);
    }
    expect(receiver.text()).not.toContain('canary');
  });

  it('keeps working when no collector accepts its traces, and still shuts down', async () => {
    await start({ OTEL_EXPORTER_OTLP_ENDPOINT: 'http://127.0.0.1:1' });
    await setLabel({});
    expect(receiver.connections()).toBe(0);
  });
});

describe('a server that does not', () => {
  it('requests no calls and sends nothing', async () => {
    await start({});
    expect(agent.welcome.traces).toBeUndefined();
    await setLabel({});
    expect(traceFlags.size).toBe(1);
    expect(traceFlags).toEqual(new Set([false]));
    expect(receiver.connections()).toBe(0);
  });

  it('loads nothing of OpenTelemetry’s SDK', async () => {
    await start({});
    const run = async (env: NodeJS.ProcessEnv): Promise<string[]> => {
      const { stdout } = await promisify(execFile)(
        process.execPath,
        ['--import', 'tsx', fileURLToPath(new URL('./print-loaded-packages.ts', import.meta.url)), folder],
        { env: { ...process.env, ...env } },
      );
      return JSON.parse(stdout);
    };
    expect(await run({})).toEqual([]);
    expect(await run({ OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url })).toEqual(
      expect.arrayContaining(['exporter-trace-otlp-http', 'sdk-trace']),
    );
  });
});
