// Reading the audit log: what a record contains, how records are filtered and paged, and that tampering is
// detected.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { SqliteValue } from '../../../server/platform/database/open-sqlite.ts';
import { withDatabase } from '../../support/database.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';
import { readAuditRecords } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';

describe(`the audit log (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let node: { id: string; hostname: string };

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
    const { nodes } = await system.graphql('{ nodes { edges { node { id hostname } } } }');
    node = nodes.edges[0].node;
  });
  afterAll(() => system?.stop());

  it('starts with the first server start, and enrolment names the host', async () => {
    const records = await readAuditRecords(system.graphql);
    expect(records.map(({ action, phase }) => `${action} ${phase}`).slice(0, 4)).toEqual([
      'firstStart OBSERVED',
      'createEnrolment INTENT',
      'createEnrolment OUTCOME',
      'enrolHost OBSERVED',
    ]);
    expect(records[0]?.actor.kind).toBe('SYSTEM');
    expect(records[3]).toMatchObject({
      actor: { kind: 'AGENT' },
      targets: expect.arrayContaining([expect.objectContaining({ id: system.members[0]?.hostId })]),
    });
  });

  it('an outcome has the observed changes and the duration', async () => {
    const set = (value: string) =>
      perform('updateNodeLabels', {
        nodes: [node.id],
        set: [{ key: 'zone', value }],
        reason: `to zone ${value}`,
      });
    await set('a');
    const { id, startedAt, endedAt } = await set('b');
    const [intent, outcome] = await readAuditRecords(system.graphql, { operation: id });
    expect(intent).toMatchObject({
      phase: 'INTENT',
      outcome: null,
      durationMs: null,
      changes: [],
      input: { nodes: [node.id], set: [{ key: 'zone', value: 'b' }] },
    });
    const [change] = outcome?.changes ?? [];
    expect(outcome).toMatchObject({
      outcome: 'SUCCEEDED',
      reason: 'to zone b',
      cluster: { id: cluster },
      targets: [{ kind: 'NODE', id: node.id, name: node.hostname }],
      changes: [{ path: expect.stringMatching(/labels\.zone$/), old: 'a', new: 'b' }],
      requestId: intent?.requestId,
      sourceAddress: expect.stringContaining('127.0.0.1'),
    });
    expect(change.path).toContain(node.id);
    const took = new Date(endedAt).getTime() - new Date(startedAt).getTime();
    expect(Math.abs(outcome?.durationMs - took)).toBeLessThan(5);
  });

  it('a refusal of an unknown target names what was requested', async () => {
    for (const [mutation, input, kind, name] of [
      ['promoteNodes', { nodes: ['nosuch'], cluster }, 'NODE', 'nosuch'],
      ['leaveSwarm', { hosts: ['nosuch'] }, 'HOST', 'nosuch'],
      ['renameCluster', { cluster: 'nosuch', name: 'x' }, 'CLUSTER', 'nosuch'],
      ['revokeApiKey', { id: 'nosuch' }, 'API_KEY', 'nosuch'],
    ] as const) {
      const { id } = await perform(mutation, input);
      for (const record of await readAuditRecords(system.graphql, { operation: id }))
        expect(record.targets, `${mutation} ${record.phase}`).toEqual([{ kind, id: null, name }]);
    }
  });

  it('a refusal has the name for an id, but only if the caller may see the object', async () => {
    const listNames = async (request: ReturnType<Perform>): Promise<string[]> => {
      const [, outcome] = await readAuditRecords(system.graphql, { operation: (await request).id });
      expect(outcome?.outcome).toBe('REFUSED');
      return outcome?.targets.map(({ name }: { name: string }) => name);
    };
    expect(await listNames(perform('promoteNodes', { nodes: [node.id, 'nosuch'] }))).toEqual([
      node.hostname,
      'nosuch',
    ]);
    expect(await listNames(perform('leaveSwarm', { hosts: [system.members[0]?.hostId, 'nosuch'] }))).toEqual([
      node.hostname,
      'nosuch',
    ]);
    const created = await perform('createService', { cluster, name: 'other', image: 'bb:1', replicas: 0 });
    const id = created.targets[0]?.id;
    const input = { cluster, services: [id, 'nosuch'].map((service) => ({ service, replicas: 1 })) };
    await until(
      async () => (await listNames(perform('scaleService', input)))[0] === 'other',
      'the service is named',
    );
    const team = await perform('createApiKey', {
      name: 'team',
      grants: [{ role: 'OPERATOR', clusters: [cluster], stacks: ['shop'] }],
    });
    expect(
      await listNames(createPerform(system.server.url, team.payload.key)('scaleService', input)),
    ).toEqual([id, 'nosuch']);
  });

  it('is found by actor, action, target, cluster, operation, outcome, phase and time', async () => {
    const created = await perform('createApiKey', { name: 'somebody', role: 'OPERATOR' });
    const theirs = createPerform(system.server.url, created.payload.key);
    const before = system.now().toISOString();
    const done = await theirs('updateNodeLabels', { nodes: [node.id], set: [{ key: 'who' }] });
    await theirs('setNodeAvailability', { nodes: [node.id], availability: 'DRAIN' });
    const after = new Date(system.now().getTime() + 1).toISOString();
    const all = await readAuditRecords(system.graphql);
    const same = async (filter: Record<string, unknown>, fits: (record: Record<string, any>) => boolean) => {
      const found = await readAuditRecords(system.graphql, filter);
      expect(found.length, JSON.stringify(filter)).toBeGreaterThan(0);
      expect(found.map(({ seq }) => seq)).toEqual(all.filter(fits).map(({ seq }) => seq));
    };
    const actor = created.payload.apiKey.id;
    await same({ actor }, (record) => record.actor.id === actor);
    await same({ action: 'updateNodeLabels' }, ({ action }) => action === 'updateNodeLabels');
    await same({ target: node.id }, ({ targets }) => targets.some(({ id }: any) => id === node.id));
    await same({ cluster }, (record) => record.cluster?.id === cluster);
    await same({ operation: done.id }, ({ operationId }) => operationId === done.id);
    await same({ outcome: 'REFUSED' }, ({ outcome }) => outcome === 'REFUSED');
    await same({ phase: ['OBSERVED', 'INTENT'] }, ({ phase }) => phase === 'OBSERVED' || phase === 'INTENT');
    await same({ from: before, to: after }, ({ at }) => at >= before && at < after);
    await same(
      { actor, outcome: 'REFUSED', phase: ['OUTCOME'] },
      (record) => record.actor.id === actor && record.outcome === 'REFUSED',
    );
    expect(await readAuditRecords(system.graphql, { actor: '00000000-0000-7000-8000-000000000000' })).toEqual(
      [],
    );
    const { node: found } = await system.graphql(
      'query($ref: NodeRef!) { node(ref: $ref) { history(first: 1) { action outcome failure { code } } } }',
      {
        ref: node.id,
      },
    );
    expect(found.history).toEqual([
      { action: 'setNodeAvailability', outcome: 'REFUSED', failure: { code: 'LAST_ACTIVE_NODE' } },
    ]);
  });

  it('a record and its neighbours are reached by its number, as the console does', async () => {
    const readNeighbors = (seq: number) =>
      system.graphql(
        `query ($next: Int!) {
          older: auditLog(first: 2, filter: { toSeq: $next }) { edges { node { seq } } }
          newer: auditLog(last: 1, filter: { fromSeq: $next }) { edges { node { seq } } }
        }`,
        { next: seq + 1 },
      );
    const seqs = ({ edges }: any) => edges.map(({ node: record }: any) => record.seq);
    const all = (await readAuditRecords(system.graphql)).map(({ seq }) => seq);
    const beyond = await readNeighbors((all.at(-1) ?? 0) + 10);
    expect(seqs(beyond.older)).toEqual(all.slice(-2).reverse());
    expect(seqs(beyond.newer)).toEqual([]);
    const middle = await readNeighbors(all[2] ?? 0);
    expect(seqs(middle.older)).toEqual([all[2], all[1]]);
    expect(seqs(middle.newer)).toEqual([all[3]]);
    const first = await readNeighbors(all[0] ?? 0);
    expect(seqs(first.older)).toEqual([all[0]]);
  });

  it('is paged forwards and backwards without a gap', async () => {
    const all = (await readAuditRecords(system.graphql)).map(({ seq }) => seq).reverse();
    const page = async (args: string) =>
      (
        await system.graphql(
          `{ auditLog(${args}) { edges { node { seq } cursor } pageInfo { startCursor endCursor hasNextPage hasPreviousPage } } }`,
        )
      ).auditLog;
    const seqs = ({ edges }: any) => edges.map(({ node: record }: any) => record.seq);
    const newest = await page('first: 3');
    expect(seqs(newest)).toEqual(all.slice(0, 3));
    expect(newest.pageInfo).toMatchObject({ hasNextPage: true, hasPreviousPage: false });
    const next = await page(`first: 3, after: "${newest.pageInfo.endCursor}"`);
    expect(seqs(next)).toEqual(all.slice(3, 6));
    expect(next.pageInfo).toMatchObject({ hasPreviousPage: true });
    const back = await page(`last: 3, before: "${next.pageInfo.startCursor}"`);
    expect(seqs(back)).toEqual(all.slice(0, 3));
    const oldest = await page('last: 2');
    expect(seqs(oldest)).toEqual(all.slice(-2));
    expect(oldest.pageInfo).toMatchObject({ hasNextPage: false, hasPreviousPage: true });
  });

  it('verifies with a lone surrogate and a NUL in a reason, which databases do not preserve', async () => {
    const reason = 'cut \ud83d and \0';
    expect(await perform('updateNodeLabels', { nodes: [node.id], remove: ['none'], reason })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect((await readAuditRecords(system.graphql)).at(-1)).toMatchObject({
      reason: 'cut \ufffd and \ufffd',
    });
    expect((await system.graphql('{ operation(id: "\\u0000") { id } }')).operation).toBeNull();
    expect((await system.graphql('{ verifyAudit { ok fault { message } } }')).verifyAudit).toEqual({
      ok: true,
      fault: null,
    });
  });

  it('detects an edit, even one made with the triggers removed', async () => {
    const verify = async () =>
      (await system.graphql('{ verifyAudit { ok checked head { seq } fault { seq message } } }')).verifyAudit;
    const edit = async (sql: string, ...values: SqliteValue[]) => {
      await system.server.stop();
      await withDatabase(system.dir, (query) => query(sql, ...values), { protect: false });
      await system.server.start();
    };
    const set = 'UPDATE "AuditRecord" SET "reason" = ? WHERE "seq" = ?';
    expect(await verify()).toMatchObject({ ok: true, fault: null });
    const { seq, reason } =
      (await readAuditRecords(system.graphql)).find((record) => record.reason === 'to zone b') ?? {};
    await edit(set, 'somebody else asked', seq);
    expect(await verify()).toMatchObject({ ok: false, fault: { seq } });
    await edit(set, reason, seq);
    expect(await verify()).toMatchObject({ ok: true, fault: null });
    await edit('DELETE FROM "AuditRecord" WHERE "seq" = ?', seq);
    expect(await verify()).toMatchObject({ ok: false, fault: { seq: seq + 1 } });
  });
});
