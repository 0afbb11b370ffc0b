// After an outage, lower versions mean either a lagging manager or a swarm that was restored from a copy. The
// agents are fakes, because an engine cannot be made to lag.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { queryDatabase } from '../../../support/database.ts';
import type { FakeAgent } from '../../../support/fake-agent.ts';
import {
  attachManager,
  completeCommand,
  createFakeSwarm,
  managerId,
  sendNotice,
} from '../../../support/fake-swarm.ts';
import { startSecureApp } from '../../../support/secure-app.ts';
import { until } from '../../../support/until.ts';

/** Returns what a manager responds while a node and a service have the label `value`. */
const createResponses = (value: number) => {
  const swarm = createFakeSwarm();
  for (let count = 0; count < value; count += 1) swarm.write('node2');
  const service = {
    ID: 'web',
    Version: { Index: 10 + value },
    CreatedAt: '2026-01-01T00:00:00Z',
    UpdatedAt: '2026-01-01T00:00:00Z',
    Spec: {
      Name: 'web',
      Labels: { value: String(value) },
      Mode: { Replicated: { Replicas: 0 } },
      TaskTemplate: { ContainerSpec: { Image: 'bb' } },
    },
  };
  const mark = String(value);
  return (body: { kind: string; known?: Record<string, string> }): object => {
    if (body.kind === 'ReadCluster') return swarm.list();
    const services = body.known?.web === mark ? [] : [service];
    return { services, tasks: [], upToDate: [], marks: { web: mark }, gone: [] };
  };
};

test('only the leader can take a node or service back to a lower version', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-restored-'));
  const server = await startSecureApp(dir, { SKEP_TLS: 'self-signed', SKEP_WATCH_INTERVAL_MS: '100' });
  /** The value that each manager has, or null while its engine is down. */
  const values: Record<string, number | null> = { [managerId]: 1, node1: 1 };
  let serviceReads = 0;
  const agents: FakeAgent[] = [];
  const timers: NodeJS.Timeout[] = [];
  onTestFinished(async () => {
    for (const timer of timers) clearInterval(timer);
    await server.app.close();
    rmSync(dir, { recursive: true });
  });
  for (const nodeId of Object.keys(values)) {
    const agent = await attachManager(server, nodeId, `engine-${nodeId}`, ['ReadCluster', 'ReadServices']);
    agents.push(agent);
    const commands = agent.listen();
    const respond = ({ id, body }: (typeof commands)[number]): Promise<unknown> => {
      const value = values[nodeId] ?? null;
      const failure = { code: 'ENGINE_UNREACHABLE', message: 'the engine is down' };
      if (value === null) return agent.request('complete', { command: id, outcome: 'FAILED', failure });
      if (body.kind === 'ReadServices') serviceReads += 1;
      return completeCommand(agent, id, createResponses(value)(body as { kind: string }));
    };
    timers.push(
      setInterval(() => {
        for (const command of commands.splice(0)) respond(command).catch(() => undefined);
      }, 5),
    );
  }
  const readThrough = async (leader: number | null, follower: number | null): Promise<void> => {
    Object.assign(values, { [managerId]: leader, node1: follower });
    const isDown = leader === null && follower === null;
    await until(async () => {
      const { clusters } = await server.graphql('{ clusters { watcher { stale } } }');
      return clusters[0]?.watcher.stale === isDown;
    }, 'the cluster’s state follows');
    const count = serviceReads;
    if (isDown) return;
    await until(async () => {
      // The watcher's own interval grows on a busy machine.
      await Promise.all(agents.map((agent) => sendNotice(agent, { gap: true, nodes: [] })));
      return serviceReads > count + 3;
    }, 'the services are read');
  };
  const listChanges = async (): Promise<string[]> => {
    const sql = `SELECT "topic", "afterJson" FROM "Event" WHERE "kind" = 'UPDATED' AND "subjectId" IN ('node2', 'web')`;
    const rows = await queryDatabase(dir, sql);
    return rows.map(({ topic, afterJson }) => `${topic} ${/"value":"(\d)"/.exec(afterJson)?.[1]}`).sort();
  };
  const listVersions = async (): Promise<unknown[]> => {
    const { auditLog } = await server.graphql('{ auditLog { edges { node { action input } } } }');
    return auditLog.edges.flatMap(({ node }: any) =>
      /Changed$/.test(node.action) ? node.input.versions : [],
    );
  };
  const up = { from: 11, to: 12 };

  await readThrough(1, 1);
  await readThrough(2, 2);
  await readThrough(null, null);
  await readThrough(null, 1);
  await readThrough(2, 2);
  expect(await listChanges()).toEqual(['NODE 2', 'SERVICE 2']);
  expect(await listVersions()).toEqual([up, up]);

  await readThrough(null, null);
  await readThrough(1, null);
  const down = { from: 12, to: 11 };
  expect(await listChanges()).toEqual(['NODE 1', 'NODE 2', 'SERVICE 1', 'SERVICE 2']);
  expect(await listVersions()).toEqual([down, down, up, up]);
});
