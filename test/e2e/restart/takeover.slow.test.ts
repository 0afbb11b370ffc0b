// Two servers and a PostgreSQL with a synchronous replica. During changes, the active server is frozen, or
// killed together with its database. The other one takes over, and no confirmed change is lost.
// SKEP_TAKEOVERS sets the number of rounds.
import { copyFileSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createSkepClient, type SkepClient } from '../../../client/client.ts';
import { createRequester } from '../../../lab/client.ts';
import { type Postgres, startPostgres } from '../../../lab/postgres.ts';
import { reservePort, type ServerProcess, startServer } from '../../../lab/processes.ts';
import { findCommandsStartedTwice, listJournaledCommands } from '../../support/agent-journal.ts';
import { findAuditFaults, readAudit } from '../../support/audit-log.ts';
import { listNodes } from '../../support/docker.ts';
import { engines } from '../../support/engines.ts';
import { waitForAgents } from '../../support/operations.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const rounds = Number(process.env.SKEP_TAKEOVERS ?? 1);
/** Ten seconds go by before a silent server is ended: too long for each run. */
const all = rounds !== 1;
const withinMs = 30_000;
const shutdownOf = async (server: ServerProcess | undefined): Promise<void> =>
  server?.kill9().catch(() => undefined);

describe('a second server', () => {
  let system: System;
  let client: SkepClient;
  let primary: Postgres;
  let copy: Postgres;
  let active: ServerProcess;
  /** Resolves when it has taken over. */
  let next: Promise<ServerProcess>;
  let waiting: { dir: string; port: number };
  let last: { dir: string; port: number };
  const env: NodeJS.ProcessEnv = {};
  const confirmed: string[] = [];
  const tookEachMs: number[] = [];
  const receivedSeqs: number[] = [];
  let firstSeen = 0;
  let isOver = false;
  const working: Promise<void>[] = [];

  /** From now on a change is confirmed only when the copy has it. */
  const followed = async (by: 'copy' | ''): Promise<void> => {
    await primary.query(`ALTER SYSTEM SET synchronous_standby_names = '${by}'`);
    await primary.query('SELECT pg_reload_conf()');
  };
  const isStandby = (port: number): Promise<boolean> =>
    fetch(`http://127.0.0.1:${port}/readyz`).then(
      async (response) => (await response.text()).startsWith('standby'),
      () => false,
    );
  const startWaiting = async (): Promise<void> => {
    next = startServer({ ...waiting, env });
    next.catch(() => undefined);
    await until(() => isStandby(waiting.port), 'the other server waits', 60_000);
  };

  const addKeys = async (caller: number): Promise<void> => {
    for (let n = 0; !isOver; n += 1) {
      const name = `${caller}-${n}`;
      const input = { name, role: 'VIEWER', idempotencyKey: name };
      await client
        .request(
          'mutation($input: CreateApiKeyInput!) { createApiKey(input: $input) { operation { state } } }',
          { input },
        )
        .then(({ createApiKey }: any) => {
          if (createApiKey.operation.state === 'SUCCEEDED') confirmed.push(name);
        })
        // Not confirmed: it may be there or not.
        .catch(() => delay(250));
    }
  };
  const setLabels = async (cluster: string, node: string): Promise<void> => {
    for (let n = 0; !isOver; n += 1)
      await client
        .request('mutation($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { state } }', {
          input: {
            cluster,
            nodes: [node],
            set: [{ key: 'n', value: String(n) }],
            idempotencyKey: `label-${n}`,
          },
        })
        .catch(() => delay(250));
  };
  const follow = async (after: string): Promise<void> => {
    const records = client.subscribe<{ auditRecorded: { record: { seq: number } } }>(
      'subscription($after: String) { auditRecorded(after: $after) { cursor record { seq } } }',
      { after },
    );
    for await (const { auditRecorded } of records) receivedSeqs.push(auditRecorded.record.seq);
  };

  beforeAll(async () => {
    primary = await startPostgres();
    await primary.createDatabase('skep');
    copy = await primary.startReplica();
    await followed('copy');
    env.SKEP_DATABASE = `postgres://skep@127.0.0.1:${primary.port},127.0.0.1:${copy.port}/skep`;
    system = await startSystem({
      engines,
      hosts: 1,
      processes: 'server',
      env,
      syncClocks: false,
      launch: async (options) => {
        active = await startServer(options);
        return active;
      },
      resolveAgentUrl: async (url) => `${url},${url.replace('/server.sock', '/second/server.sock')}`,
    });
    const second = join(system.dir, 'second');
    mkdirSync(join(second, 'data'), { recursive: true });
    copyFileSync(join(system.dir, 'data/server-key.pem'), join(second, 'data/server-key.pem'));
    const cluster = await system.formSwarm();
    last = { dir: system.dir, port: Number(new URL(active.url).port) };
    waiting = { dir: second, port: await reservePort() };
    await startWaiting();
    const url = [last, waiting].map(({ port }) => `http://127.0.0.1:${port}`).join(',');
    client = createSkepClient({ url, key: active.adminKey, timeoutMs: 20_000, pingMs: 2_000 });
    const [node] = await listNodes(system.machines.hosts[0] as never);
    const { eventCursor } = await system.graphql('{ eventCursor }');
    firstSeen = (await readAudit(system.graphql)).length + 1;
    working.push(...[1, 2, 3].map(addKeys), setLabels(cluster, node?.ID ?? ''));
    void follow(eventCursor).catch((error: unknown) => receivedSeqs.push(Number.NaN, String(error) as never));
  }, 240_000);
  afterAll(async () => {
    isOver = true;
    await client?.close();
    await shutdownOf(active);
    // The one that waits takes over first.
    if (!all) await shutdownOf(await next);
    await system?.stop().catch(() => undefined);
    await primary?.stop();
    await copy?.stop();
  });

  const confirmsMore = async (what: string): Promise<void> => {
    const before = confirmed.length;
    await until(() => confirmed.length >= before + 5, what, 180_000);
  };
  const takenOver = async (since: number): Promise<void> => {
    const server = await next;
    const tookMs = performance.now() - since;
    console.log(`taken over after ${Math.round(tookMs)} ms, ${confirmed.length} changes confirmed`);
    tookEachMs.push(tookMs);
    active = server;
    [waiting, last] = [last, waiting];
    await confirmsMore('changes are confirmed again');
  };

  it('takes over when the active one and its database are killed at once', {
    timeout: rounds * 120_000,
  }, async () => {
    for (let round = 0; round < rounds; round += 1) {
      await confirmsMore('changes are confirmed');
      const dead = primary.port;
      // What the copy lacks at the end must not have been confirmed.
      const [receiver] = await copy.query('SELECT pid FROM pg_stat_wal_receiver');
      process.kill(Number(receiver?.pid), 'SIGSTOP');
      const waits = `SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'`;
      await until(async () => (await primary.query(waits)).length > 0, 'a change waits for the copy', 60_000);
      await Promise.all([active.kill9(), primary.kill('SIGKILL')]);
      process.kill(Number(receiver?.pid), 'SIGCONT');
      await copy.promote();
      const promotedAt = performance.now();
      primary = copy;
      await followed('');
      await takenOver(promotedAt);
      copy = await primary.startReplica(dead);
      await followed('copy');
      await startWaiting();
    }
  });

  it.runIf(all)('takes over from one that is frozen, which ends when it wakes up', async () => {
    await confirmsMore('changes are confirmed');
    const frozen = active;
    process.kill(frozen.pid(), 'SIGSTOP');
    try {
      await takenOver(performance.now());
    } finally {
      process.kill(frozen.pid(), 'SIGCONT');
    }
    expect(await frozen.whenEnded()).toEqual({ code: 1, signal: null });
  });

  it('has all that was confirmed, did nothing twice, and its subscribers missed nothing', async () => {
    isOver = true;
    await Promise.all(working);
    const graphql = createRequester(() => active.url, system.server.adminKey);
    const { apiKeys } = await graphql('{ apiKeys { name } }');
    const names = apiKeys.map(({ name }: { name: string }) => name);
    expect(confirmed.filter((name) => !names.includes(name))).toEqual([]);
    expect(new Set(names).size).toBe(names.length);
    expect(findCommandsStartedTwice(system.members)).toEqual([]);
    // Nor was it sent again as another command.
    const labels = listJournaledCommands(system.members).flatMap(({ args }) => args?.setLabels ?? []);
    expect(new Set(labels.map(({ value }) => value)).size).toBe(labels.length);
    // Agents refuse a server of an earlier term than they know (test/agent/link.test.ts).
    await waitForAgents(graphql);
    for (const { agent } of system.members) {
      const { term } = JSON.parse(readFileSync(join(agent.stateDir, 'membership.json'), 'utf8'));
      expect(term).toBeGreaterThan(tookEachMs.length);
    }
    const open = '{ operations(filter: { open: true }, first: 1) { edges { node { id } } } }';
    await until(
      async () => (await graphql(open)).operations.edges.length === 0,
      'all operations have ended',
      60_000,
    );
    expect(await findAuditFaults(graphql)).toEqual([]);
    const records = (await readAudit(graphql)).length;
    await until(
      () => receivedSeqs.at(-1) === records || Number.isNaN(receivedSeqs[0]),
      'the subscriber has the last record',
    );
    expect(receivedSeqs).toEqual(
      Array.from({ length: records - firstSeen + 1 }, (_, index) => firstSeen + index),
    );
    expect(Math.max(...tookEachMs)).toBeLessThan(withinMs);
  });
});
